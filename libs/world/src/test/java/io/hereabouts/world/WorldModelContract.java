package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests of storing entities and numbering world versions that every {@link WorldModel} must pass. */
public abstract class WorldModelContract extends WorldFixture {

    @Test
    void shouldCountVersions() throws Exception {
        assertThat(world.version()).isZero();
        assertThat(world.apply(ChangeSet.upsert(List.of(entity("a", "k", "POINT (1 1)")))))
                .isEqualTo(1);
        assertThat(world.apply(ChangeSet.builder().build())).isEqualTo(1);
        assertThat(world.apply(ChangeSet.delete(Set.of(EntityId.of("nobody"))))).isEqualTo(2);
        assertThat(world.version()).isEqualTo(2);
        assertThat(world.resolve(PARSER.parse(near("a", "k", 5))).worldVersion())
                .isEqualTo(2);
    }

    @Test
    void shouldReplaceAndDeleteWholeEntities() throws Exception {
        put("here", "zone", "POINT (0 0)");
        put("mover", "k/old", "POINT (0 0)");
        assertThat(resolve(near("here", "k", 1))).containsExactly("mover");
        put("mover", "k/new", "POINT (5 5)");
        assertThat(resolve(near("here", "k", 1))).isEmpty();
        put("mover", "k/new", "POINT (0 0)");
        assertThat(resolve(near("here", "k/old", 1))).isEmpty();
        assertThat(resolve(near("here", "k/new", 1))).containsExactly("mover");
        world.apply(ChangeSet.builder()
                .delete(EntityId.of("mover"))
                .upsert(entity("other", "k", "POINT (0 0)"))
                .build());
        assertThat(resolve(near("here", "k", 1))).containsExactly("other");
    }

    @Test
    void shouldGiveBackWhatWasPutIn() throws Exception {
        PhysicalEntity complex = new PhysicalEntity(
                EntityId.of("Straße/π 🚲"),
                geometry(
                        "MULTIPOLYGON (((0.1 0.2, 0.3 0.2, 0.30000000000000004 0.7, 0.1 0.2)), ((9 9, 8 9, 8 8, 9 9)))"),
                new TreeSet<>(List.of(Category.of("a/b"), Category.of("ü, {x} \"y\""))));
        world.apply(ChangeSet.upsert(List.of(complex)));
        PhysicalEntity back = world.entity(complex.id()).orElseThrow();
        assertThat(back.id()).isEqualTo(complex.id());
        assertThat(back.categories()).isEqualTo(complex.categories());
        assertThat(back.geometry().equalsExact(complex.geometry())).isTrue();
        assertThat(world.entity(EntityId.of("nobody"))).isEmpty();

        List<EntityId> scanned = new ArrayList<>();
        assertThat(world.scan(e -> scanned.add(e.id()))).isEqualTo(1);
        assertThat(scanned).containsExactly(complex.id());
        assertThatThrownBy(() -> world.scan(e -> {
                    throw new ArithmeticException("enough");
                }))
                .isInstanceOf(ArithmeticException.class);
    }

    @Test
    void shouldReportWhichEntitiesItDoesNotHave() throws Exception {
        EntityId here = EntityId.of("here");
        EntityId deleted = EntityId.of("Straße/π 🚲, 'gone'");
        EntityId never = EntityId.of("never");
        assertThat(world.missing(Set.of(never))).isEqualTo(new MissingEntities(0, Set.of(never), Set.of()));
        world.apply(ChangeSet.upsert(
                List.of(entity("here", "k", "POINT (0 0)"), entity(deleted.value(), "k", "POINT (0 0)"))));
        assertThat(world.missing(Set.of(here, deleted, never)))
                .isEqualTo(new MissingEntities(1, Set.of(never), Set.of()));
        world.apply(ChangeSet.delete(List.of(deleted)));

        assertThat(world.missing(Set.of(here, deleted, never)))
                .isEqualTo(new MissingEntities(2, Set.of(deleted, never), Set.of()));
        assertThat(world.missing(Set.of(here))).isEqualTo(new MissingEntities(2, Set.of(), Set.of()));
        assertThat(world.missing(Set.of())).isEqualTo(new MissingEntities(2, Set.of(), Set.of()));

        world.apply(ChangeSet.upsert(List.of(entity("here", "k", "GEOMETRYCOLLECTION EMPTY"))));
        assertThat(world.missing(Set.of(here, never))).isEqualTo(new MissingEntities(3, Set.of(never), Set.of(here)));
    }

    /**
     * Each version moves all kiosks from one category to the other, so a result that mixes two versions is detectable.
     */
    @Test
    void shouldAnswerFromOneVersionWhileItChanges() throws Exception {
        NeighborhoodDescriptor evenThenOdd =
                PARSER.parse("{\"stages\":[{\"references\":[{\"wkt\":\"POINT (0 0)\"}],\"categories\":[\"even\"]},"
                        + "{\"references\":[{\"wkt\":\"POINT (0 0)\"}],\"categories\":[\"odd\"]}]}");
        AtomicBoolean done = new AtomicBoolean();
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try {
            move(0);
            List<Future<?>> readers = new ArrayList<>();
            CountDownLatch answered = new CountDownLatch(20);
            for (int i = 0; i < 2; i++) {
                readers.add(threads.submit(() -> {
                    while (!done.get()) {
                        Resolution resolution = world.resolve(evenThenOdd);
                        int expected = resolution.worldVersion() % 2 == 0 ? 0 : 1;
                        assertThat(resolution.stages().get(expected)).hasSize(20);
                        assertThat(resolution.stages().get(1 - expected)).isEmpty();
                        answered.countDown();
                    }
                    return null;
                }));
            }
            for (int version = 1;
                    version < 40 || (answered.getCount() > 0 && readers.stream().noneMatch(Future::isDone));
                    version++) {
                move(version);
            }
            done.set(true);
            for (Future<?> reader : readers) {
                reader.get();
            }
        } finally {
            done.set(true);
            threads.shutdownNow();
        }
    }

    private void move(int count) throws Exception {
        ChangeSet.Builder all = ChangeSet.builder();
        for (int i = 0; i < 20; i++) {
            all.upsert(entity("k" + i, count % 2 == 0 ? "odd" : "even", "POINT (0 0)"));
        }
        world.apply(all.build());
    }

    @Test
    void shouldNumberChangeSetsOfManyWriters() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            List<Future<Long>> writers = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                ChangeSet change = ChangeSet.upsert(List.of(entity("k" + i, "kiosk", "POINT (0 0)")));
                writers.add(threads.submit(() -> world.apply(change)));
            }
            Set<Long> versions = new TreeSet<>();
            for (Future<Long> writer : writers) {
                versions.add(writer.get());
            }
            assertThat(versions).hasSize(20).contains(1L, 20L);
            assertThat(world.version()).isEqualTo(20);
        } finally {
            threads.shutdownNow();
        }
    }
}
