package io.hereabouts.perf.route;

import io.hereabouts.router.RouterConfig;
import io.hereabouts.router.StreamsSettings;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.streams.AutoOffsetReset;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;

/**
 * The baseline cost of Kafka Streams: copies each record of {@code publications} to another Kafka topic, with the
 * router's settings. No state.
 */
final class IdentityTopology {

    private IdentityTopology() {}

    static Candidate start(RouterConfig config, String output) {
        LongAdder processed = new LongAdder();
        ByteArrayDeserializer in = new ByteArrayDeserializer();
        ByteArraySerializer out = new ByteArraySerializer();
        Topology topology = new Topology()
                .addSource(
                        AutoOffsetReset.earliest(),
                        "in",
                        in,
                        in,
                        config.topics().publications())
                .addProcessor("same", () -> new Same(processed), "in")
                .addSink("out", output, out, out, "same");
        return StreamsCandidate.start(config, topology, StreamsSettings.of(config), processed, null);
    }

    private static final class Same extends ContextualProcessor<byte[], byte[], byte[], byte[]> {
        private final LongAdder processed;

        Same(LongAdder processed) {
            this.processed = processed;
        }

        @Override
        public void process(Record<byte[], byte[]> record) {
            context().forward(record);
            processed.increment();
        }
    }
}
