package io.hereabouts.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.feed.EntitiesFeed;
import io.hereabouts.world.feed.WorldWriter;
import io.hereabouts.world.memory.InMemoryWorld;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that the resolver answers a request from a world model that includes all earlier imports. */
class ImportedWorldIT extends ResolverFixture {

    private static final NeighborhoodDescriptor ZONE_55 = TestCity.sensorsIn("zone/55");

    @Override
    InMemoryWorld newCity() {
        return new InMemoryWorld(ResolutionLimits.DEFAULT);
    }

    @Test
    void shouldKnowWhatWasWrittenBeforeTheRequest() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed().stream()
                    .filter(t -> t.name().equals(topics.entities()))
                    .toList());
        }
        EntitiesFeed feed = open(EntitiesFeed.start(kafka, topics, city, meters));
        assertThat(feed.awaitReady(Duration.ofSeconds(30))).isTrue();
        Resolver resolver =
                open(Resolver.launch(ResolverConfig.withDefaults(kafka, topics), city, Optional.of(feed), meters));
        assertThat(resolver.awaitReady(Duration.ofSeconds(30))).isTrue();
        WorldWriter writer = open(WorldWriter.open(kafka, topics));
        InMemoryWorld expected = newCity();

        // In the second round, the neighborhood is already active with other entities.
        for (int round = 1; round <= 2; round++) {
            List<PhysicalEntity> entities = TestCity.entities(round, round * 5_000);
            expected.apply(ChangeSet.upsert(entities));
            writer.apply(ChangeSet.upsert(entities));

            Resolved answer = edge.answer(edge.join(ZONE_55, "air/" + round));

            assertThat(answer.getReasonCode()).as("%s", answer).isZero();
            assertThat(answer.getEntityCount())
                    .isEqualTo(expected.resolve(ZONE_55).selected().size());
        }
    }
}
