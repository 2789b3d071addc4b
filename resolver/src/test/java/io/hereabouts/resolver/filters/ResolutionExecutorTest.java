package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cluster.state.Positions;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ResolutionExecutorTest {

    @Test
    void shouldAnswerServerUnavailableUntilThePositionsAreLoaded() {
        String around = "AROUND (bus/7, 500)";
        Duration minute = Duration.ofMinutes(1);
        var meters = new SimpleMeterRegistry();
        var topics = new TopicCatalogue("test.", 1, (short) 1, Duration.ofDays(1));
        Positions positions = Positions.following(KafkaConnection.to("127.0.0.1:1"), topics, "test", minute, meters);
        // Closed positions never begin to load.
        positions.close();
        List<Refusal> refusals = new ArrayList<>();

        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                ResolutionExecutor executor = new ResolutionExecutor(
                        world,
                        new RecentPositions(positions, Duration.ZERO),
                        1,
                        1,
                        new FilterMetrics(meters),
                        new ThreadWatchdog(minute))) {
            executor.resolve(
                    new Decision.Resolve(NeighborhoodId.ofCanonical(around), around, UnknownReferences.REFUSE),
                    filter -> {},
                    refusals::add);
        }

        assertThat(refusals).extracting(Refusal::reasonCode).containsExactly(ReasonCode.SERVER_UNAVAILABLE);
    }
}
