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
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ResolutionExecutorTest {

    private static final String AROUND = "AROUND (bus/7, 500)";
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
    private ResolutionExecutor executor;

    @BeforeEach
    void startTwoThreads() {
        var meters = new SimpleMeterRegistry();
        var topics = new TopicCatalogue("test.", 1, (short) 1, Duration.ofDays(1));
        Positions positions = Positions.following(KafkaConnection.to("127.0.0.1:1"), topics, "test", MINUTE, meters);
        // Closed positions never begin to load.
        positions.close();
        executor = new ResolutionExecutor(
                world,
                new RecentPositions(positions, Duration.ZERO),
                1,
                2,
                new FilterMetrics(meters),
                new ThreadWatchdog(MINUTE));
    }

    @AfterEach
    void stop() {
        executor.close();
        world.close();
    }

    @Test
    void shouldKeepThreadsForRequestsWhileSeveralEpochsRefresh() throws InterruptedException {
        Semaphore end = new Semaphore(0);
        CountDownLatch requests = new CountDownLatch(2);
        CountDownLatch refreshes = new CountDownLatch(4);
        try {
            for (int epoch = 0; epoch < 4; epoch++) {
                executor.execute("anyone", order(true), () -> countAndWait(refreshes, end));
            }
            executor.execute("anyone", order(false), () -> countAndWait(requests, end));
            executor.execute("anyone", order(false), () -> countAndWait(requests, end));

            assertThat(requests.await(1, TimeUnit.MINUTES)).isTrue();
            assertThat(refreshes.getCount()).isGreaterThanOrEqualTo(3);
        } finally {
            end.release(6);
        }
        assertThat(refreshes.await(1, TimeUnit.MINUTES)).isTrue();
    }

    @Test
    void shouldAnswerServerUnavailableUntilThePositionsAreLoaded() {
        List<Refusal> refusals = new ArrayList<>();

        executor.resolve(order(false), filter -> {}, refusals::add);

        assertThat(refusals).extracting(Refusal::reasonCode).containsExactly(ReasonCode.SERVER_UNAVAILABLE);
    }

    private static void countAndWait(CountDownLatch started, Semaphore end) {
        started.countDown();
        end.acquireUninterruptibly();
    }

    private static Decision.Resolve order(boolean isRefresh) {
        return new Decision.Resolve(NeighborhoodId.ofCanonical(AROUND), AROUND, UnknownReferences.REFUSE, isRefresh);
    }
}
