package io.hereabouts.tracker.aggregate;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.state.Stores;

/** Runs the aggregator's topology beside a {@link TrackerDriver}, and passes the records between the two. */
public final class AggregatorDriver implements AutoCloseable {

    private static final TopicCatalogue TOPICS = TopicCatalogue.withPartitions(1);

    private final TrackerDriver tracker;
    private final TopologyTestDriver driver;

    public AggregatorDriver(TrackerDriver tracker, Path directory) throws Exception {
        this.tracker = tracker;
        Properties settings = new Properties();
        settings.put(StreamsConfig.STATE_DIR_CONFIG, directory.toString());
        Aggregator application = new Aggregator(
                KafkaConnection.to("unused:1"),
                TOPICS,
                UserPropertyNames.DEFAULT,
                settings,
                () -> tracker.resolver.rules().aggregates());
        this.driver = new TopologyTestDriver(
                application.topology(1, Stores.inMemoryKeyValueStore(ResultProcessor.CONTRIBUTIONS)),
                settings,
                Instant.ofEpochMilli(tracker.now()));
    }

    /** Returns the topology that a tracker with these Kafka Streams properties runs. */
    public static Topology topology(TopicCatalogue topics, Properties settings) {
        Aggregator application =
                new Aggregator(KafkaConnection.to("unused:1"), topics, UserPropertyNames.DEFAULT, settings, () -> {
                    throw new IllegalStateException("the topology does not run");
                });
        return application.topology(1, Stores.inMemoryKeyValueStore(ResultProcessor.CONTRIBUTIONS));
    }

    /** Advances the time of both topologies, and returns the new results with the ids of their places. */
    public List<KeyValue<String, Publication>> pass(Duration time) throws Exception {
        tracker.pass(time);
        var input = driver.createInputTopic(TOPICS.contributions(), new StringSerializer(), new ByteArraySerializer());
        tracker.contributions().forEach(input::pipeInput);
        driver.advanceWallClockTime(time);
        List<KeyValue<String, Publication>> results = new ArrayList<>();
        for (var record : driver.createOutputTopic(
                        TOPICS.events(), new StringDeserializer(), new ByteArrayDeserializer())
                .readKeyValuesToList()) {
            results.add(KeyValue.pair(record.key, Framing.decode(record.value, Publication.class)));
            tracker.write(record.key, record.value);
        }
        return results;
    }

    @Override
    public void close() {
        driver.close();
    }
}
