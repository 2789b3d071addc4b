package io.hereabouts.console.world;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.WorldModel;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.locationtech.jts.geom.Envelope;

/** Compares an index that follows the changes of a world model with one that is built from all entities. */
class IndexedWorldTest {

    private int scans;
    private Runnable beforeReadingEntities = () -> {};

    @ParameterizedTest
    @CsvSource({"1, 100", "2, 400"})
    void shouldAnswerAfterRandomEditsLikeANewIndex(long seed, int size) throws Exception {
        EditedWorld edited = new EditedWorld(seed, size);
        IndexedWorld indexed = new IndexedWorld(observed(edited.model()), Long.MAX_VALUE);
        indexed.recent();
        Random random = new Random(seed);

        for (int step = 0; step < 100; step++) {
            edited.edit();
            edited.edit();
            indexed.changed();
            WorldIndex actual = indexed.recent();

            WorldIndex expected = edited.newIndex();
            assertThat(actual.version()).isEqualTo(expected.version());
            assertThat(actual.entities().toList()).isEqualTo(expected.entities().toList());
            assertThat(actual.statistics()).isEqualTo(expected.statistics());
            EntityId id = EntityId.of("e/" + random.nextInt(size));
            assertThat(actual.entity(id)).isEqualTo(expected.entity(id));
            Envelope box = new Envelope(random.nextDouble(), random.nextDouble(), 0.2, 0.6);
            assertThat(near(actual, box)).isEqualTo(near(expected, box));
            for (String text : List.of(id.value(), "muehle " + random.nextInt(10), "sTRASSE", "e", "nothing")) {
                assertThat(actual.search(text)).isEqualTo(expected.search(text));
            }
        }
        assertThat(scans).isEqualTo(1);
    }

    @Test
    void shouldFindEveryEntityWithTheTextAmongManyBlocks() {
        WorldIndex index = new EditedWorld(3, 1_000).newIndex();

        for (String text : List.of("e/123", "/99", "hle 17", "strasse 4", "7")) {
            Predicate<String> matcher = EntitySearch.matcher(text);
            assertThat(index.search(text).stream()
                            .map(EntitySearch.Result::entity)
                            .sorted(Comparator.comparing(PhysicalEntity::id))
                            .toList())
                    .isNotEmpty()
                    .isEqualTo(index.entities()
                            .filter(each -> matcher.test(
                                    each.id() + "\n" + each.categories().first().path() + "\n"
                                            + each.properties().values().get("name")))
                            .toList());
        }
    }

    @Test
    void shouldShowOneVersionIfTheWorldChangesDuringAnUpdate() throws Exception {
        EditedWorld edited = new EditedWorld(4, 100);
        IndexedWorld indexed = new IndexedWorld(observed(edited.model()), Long.MAX_VALUE);
        indexed.recent();
        edited.apply(ChangeSet.upsert(List.of(edited.entity(1))));
        beforeReadingEntities = () -> {
            beforeReadingEntities = () -> {};
            edited.apply(ChangeSet.delete(List.of(EntityId.of("e/1"), EntityId.of("e/2"))));
        };
        indexed.changed();

        WorldIndex actual = indexed.recent();

        assertThat(actual.version()).isEqualTo(3);
        assertThat(actual.entities().toList())
                .isEqualTo(edited.newIndex().entities().toList());
        assertThat(scans).isEqualTo(1);
    }

    @Test
    void shouldKeepToTheMemoryLimitWhenEntitiesAreAddedOneByOne() throws Exception {
        EditedWorld edited = new EditedWorld(5, 100);
        List<PhysicalEntity> more = List.of(edited.entity(100), edited.entity(101));
        long limit = Stream.concat(edited.newIndex().entities(), more.stream())
                        .mapToLong(IndexedWorld::bytes)
                        .sum()
                - 1;
        IndexedWorld indexed = new IndexedWorld(observed(edited.model()), limit);
        indexed.recent();

        edited.apply(ChangeSet.upsert(more.subList(0, 1)));
        indexed.changed();
        assertThat(indexed.recent().size()).isEqualTo(101);

        edited.apply(ChangeSet.upsert(more.subList(1, 2)));
        indexed.changed();
        assertThatThrownBy(indexed::recent)
                .isInstanceOf(HttpStatusException.class)
                .hasMessageContaining("larger heap");
    }

    private static List<EntityId> near(WorldIndex index, Envelope box) {
        List<EntityId> found = new ArrayList<>();
        index.near(box, entity -> found.add(entity.id()));
        found.sort(null);
        return found;
    }

    /** Returns a view that counts the scans, and to which the memory limit applies as it does to a database. */
    private WorldModel observed(WorldModel world) {
        return (WorldModel) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WorldModel.class}, (_, method, arguments) -> {
                    if (method.getName().equals("scan")) {
                        scans++;
                    } else if (method.getName().equals("entities")) {
                        beforeReadingEntities.run();
                    }
                    try {
                        return method.invoke(world, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}
