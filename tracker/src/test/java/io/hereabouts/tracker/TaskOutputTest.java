package io.hereabouts.tracker;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.tracker.message.EventKind;
import io.hereabouts.tracker.message.TrackerEvent;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.streams.processor.api.MockProcessorContext;
import org.apache.kafka.streams.processor.api.MockProcessorContext.CapturedPunctuator;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TaskOutputTest {

    private final MockProcessorContext<byte[], byte[]> task = new MockProcessorContext<>();

    @ParameterizedTest
    @CsvSource({"true, false, 1, 250", "true, true, 1, 250", "false, true, 1, 1000", "false, true, 2, 250"})
    void shouldCommitAStateSoonUnlessItIsOnlyReplayedAndDelaysNoOtherTask(
            boolean isLive, boolean isReplayed, int generation, long millis, @TempDir Path directory) throws Exception {
        TaskOutput output = output(generation, /* hasAggregates= */ false);
        try (var tracker = new TrackerDriver(directory)) {
            if (isLive) {
                tracker.publish("van/7", tracker.message("fleet/door", "{}"));
            }
            if (isReplayed) {
                tracker.publish("van/7", TrackerDriver.replayed(tracker.fix(1, 1), 0));
            }
            TrackedEntity tracked =
                    Framing.decode(requireNonNull(tracker.stored().get("van/7")), TrackedEntity.class);
            EntityState state = requireNonNull(tracker.states().get("van/7"));

            output.state("van/7", tracked, state);
        }

        assertCommitAfter(millis);
    }

    @ParameterizedTest
    @CsvSource({"1, false, 250", "2, false, 45", "1, true, 45"})
    void shouldCommitAReplayedEventLikeALiveOneIfOthersWriteToItsPartition(
            int generation, boolean hasAggregates, long millis) {
        var event = TrackerEvent.ofRule(EventKind.RAISED, "van/7", "heavy", 0, 0, null);
        event.payload().put(TrackerEvent.REPLAYED, true);

        output(generation, hasAggregates).events("van/7", List.of(event), _ -> "march");

        assertCommitAfter(millis);
    }

    private TaskOutput output(int generation, boolean hasAggregates) {
        task.setCurrentSystemTimeMs(1_000_000);
        var metrics = new TrackerMetrics(new SimpleMeterRegistry());
        return new TaskOutput(
                task,
                new Generation(generation, 1),
                () -> hasAggregates,
                new Commits(),
                UserPropertyNames.DEFAULT,
                metrics);
    }

    private void assertCommitAfter(long millis) {
        assertThat(task.scheduledPunctuators())
                .extracting(CapturedPunctuator::getInterval)
                .containsExactly(Duration.ofMillis(millis));
    }
}
