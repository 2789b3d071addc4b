package io.hereabouts.tracker;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.kafka.streams.processor.api.MockProcessorContext;
import org.apache.kafka.streams.processor.api.MockProcessorContext.CapturedPunctuator;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TaskOutputTest {

    @ParameterizedTest
    @CsvSource({"true, false, 250", "true, true, 250", "false, true, 1000"})
    void shouldCommitAStateSoonUnlessItIsOnlyReplayed(
            boolean isLive, boolean isReplayed, long millis, @TempDir Path directory) throws Exception {
        var task = new MockProcessorContext<byte[], byte[]>();
        task.setCurrentSystemTimeMs(1_000_000);
        var metrics = new TrackerMetrics(new SimpleMeterRegistry());
        var output = new TaskOutput(task, 1, new Commits(), UserPropertyNames.DEFAULT, metrics);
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

        assertThat(task.scheduledPunctuators())
                .extracting(CapturedPunctuator::getInterval)
                .containsExactly(Duration.ofMillis(millis));
    }
}
