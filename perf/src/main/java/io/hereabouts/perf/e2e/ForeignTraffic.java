package io.hereabouts.perf.e2e;

import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.KafkaException;

/** Detects other publishers on a running stack, because their load would distort a benchmark. */
final class ForeignTraffic {

    private static final Duration WATCHED = Duration.ofSeconds(1);

    private ForeignTraffic() {}

    /**
     * Watches the Kafka topic {@code publications} for one second. Call it before the benchmark publishes anything.
     *
     * @throws MeasurementException if any publication arrives in that time, or the Kafka topic cannot be read
     */
    static void requireNone(Wiring wiring) throws MeasurementException, InterruptedException {
        try (TopicAdmin admin = new TopicAdmin(wiring.kafka(), wiring.topics());
                TopicReader reader = TopicReader.open(wiring.kafka().consumer("perf-traffic"))) {
            String topic = admin.currentCatalogue().publications();
            long before = end(reader.assign(topic));
            TimeUnit.MILLISECONDS.sleep(WATCHED.toMillis());
            long published = end(reader) - before;
            if (published > 0) {
                throw new MeasurementException("others use this stack: " + published + " publications came to " + topic
                        + " in " + WATCHED.toSeconds()
                        + " s; stop the other publishers, or omit --kafka and --mqtt to start a new stack");
            }
        } catch (KafkaException | ExecutionException | TimeoutException e) {
            throw new MeasurementException("cannot read the end offsets of the publications topic", e);
        }
    }

    private static long end(TopicReader reader) {
        return reader.endOffsets().values().stream().mapToLong(Long::longValue).sum();
    }
}
