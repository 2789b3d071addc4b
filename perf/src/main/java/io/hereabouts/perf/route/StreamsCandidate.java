package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.router.RouterConfig;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.Topology;
import org.jspecify.annotations.Nullable;

/** A topology of Kafka Streams that is no router, from its start until it is closed. */
final class StreamsCandidate implements Candidate {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final RouterConfig config;
    private final LongAdder processed;
    private final KafkaStreams streams;

    private final @Nullable TempDirectory state;

    private StreamsCandidate(
            RouterConfig config, LongAdder processed, KafkaStreams streams, @Nullable TempDirectory state) {
        this.config = config;
        this.processed = processed;
        this.streams = streams;
        this.state = state;
    }

    /**
     * Starts it.
     *
     * @param processed counts the records that the topology has processed
     * @param state where its stores are, removed with it; null if it has none
     */
    static StreamsCandidate start(
            RouterConfig config,
            Topology topology,
            Properties settings,
            LongAdder processed,
            @Nullable TempDirectory state) {
        StreamsCandidate candidate =
                new StreamsCandidate(config, processed, new KafkaStreams(topology, settings), state);
        candidate.streams.start();
        return candidate;
    }

    @Override
    public String applicationId() {
        return config.applicationId();
    }

    @Override
    public long processed() {
        return processed.sum();
    }

    @Override
    public String problem() {
        KafkaStreams.State now = streams.state();
        return now.hasStartedOrFinishedShuttingDown() ? "Kafka Streams is " + now : "";
    }

    @Override
    public void close() {
        streams.close(CloseOptions.timeout(CLOSE_TIMEOUT)
                .withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
        if (state != null) {
            state.close();
        }
    }
}
