package io.hereabouts.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cluster.state.Positions;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.resolver.filters.FilterMetrics;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a resolver restores its state as soon as it can despite obstacles, and reports if it cannot. */
@Tag("slow")
class StateRestoreIT extends ResolverFixture {

    private static final NeighborhoodDescriptor ZONE = TestCity.sensorsIn("zone/55");

    @Override
    InMemoryWorld newCity() {
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        world.apply(ChangeSet.upsert(TestCity.entities(7, 500)));
        return world;
    }

    /** The world model can be locked for minutes, for example by a transaction that replaces all entities. */
    @Test
    void shouldRestoreThoughTheWorldIsLocked() throws Exception {
        Resolver first = launch(Duration.ofMinutes(1));
        edge.answer(edge.join(ZONE, "air/#"));
        first.close();
        world.unlocked = new CountDownLatch(1);

        launch(Duration.ofMinutes(1));

        Interest shared =
                new Interest(NeighborhoodId.EVERYWHERE, TopicFilter.parse("air/#"), new ShareName("g"), edge.id);
        assertThat(edge.answer(edge.send(shared, "")).getPositions()).hasSize(PARTITIONS);
        world.unlocked.countDown();
        assertThat(edge.answer(edge.join(ZONE, "water/#")).getReasonCode()).isZero();
    }

    @Test
    void shouldRestoreWhenThereIsMemoryAgain() throws Exception {
        world.tooMuch = true;
        Resolver resolver = open(Resolver.launch(ResolverConfig.withDefaults(kafka, topics), world, meters));
        await().until(() -> world.versions.get() > 0);

        world.tooMuch = false;

        assertThat(resolver.awaitReady(Duration.ofSeconds(30))).isTrue();
        assertThat(resolver.dead()).isEmpty();
    }

    @Test
    void shouldNotFillFiltersThatHaveOtherPartitions() throws Exception {
        ResolverConfig other = ResolverConfig.withDefaults(kafka, topics.at(Generation.first(PARTITIONS - 1)));
        edge.join(ZONE, "air/#");
        ResolverLoop loop = new ResolverLoop(
                other,
                world,
                new RecentPositions(new Positions(Duration.ofMinutes(5), Clock.systemUTC()), Duration.ZERO),
                Optional.empty(),
                meters,
                new FilterMetrics(meters),
                TestEdge.INTEREST_PARTITIONS);
        loop.start();

        assertThat(loop.awaitReady(Duration.ofSeconds(3))).isFalse();

        loop.close();
        assertThat(view().compacted()).isEmpty();
        assertThat(loop.awaitReady(Duration.ofDays(1)))
                .as("nobody waits for a thread that has ended")
                .isFalse();
    }

    @Test
    void shouldRefuseStoredInterestsThatAreTooComplexAndServeTheOthers() throws Exception {
        city.apply(ChangeSet.upsert(List.of(new PhysicalEntity(
                EntityId.of("square"),
                GeometryCodec.readWkt(HostileGeometries.ZONE),
                new TreeSet<>(List.of(Category.of("zone")))))));
        List<Long> stored = Stream.of(HostileGeometries.zigzag(2_200), HostileGeometries.star(2_200))
                .map(wkt -> "{\"stages\":[{\"references\":[{\"wkt\":\"" + wkt
                        + "\"}],\"categories\":[\"zone\"],\"where\":{\"relation\":\"crosses\"}}],\"select\":[0]}")
                .map(text -> edge.send(
                        new Interest(NeighborhoodId.ofCanonical(text), TopicFilter.parse("#"), edge.id), text))
                .toList();

        launch(Duration.ofMinutes(1));

        assertThat(edge.answer(edge.join(ZONE, "air/#")).getReasonCode()).isZero();
        stored.forEach(
                request -> assertThat(edge.answer(request).getReasonString()).contains("geometry is too complex"));
    }

    @Test
    void shouldFailLivenessWhenAWorkerIsStuckButNotWhenItWaits() throws Exception {
        Duration stuckAfter = Duration.ofMillis(500);
        Resolver resolver = open(
                Resolver.launch(ResolverConfig.withDefaults(kafka, topics).withStuckAfter(stuckAfter), world, meters));
        edge.answer(edge.join(TestCity.sensorsIn("zone/1"), "air/#"));
        world.hold(ZONE.id());
        edge.join(ZONE, "air/#");
        await().during(stuckAfter.multipliedBy(2)).until(() -> resolver.dead().isEmpty());

        world.spinning = true;
        try {
            edge.join(TestCity.sensorsIn("zone/2"), "air/#");
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> resolver.dead().orElse("").matches("Thread .*worker-. is stuck.*"));
        } finally {
            world.spinning = false;
        }
        await().until(() -> resolver.dead().isEmpty());
    }
}
