package io.hereabouts.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.tracker.aggregate.AggregatorDriver;
import java.lang.reflect.Field;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.internals.InternalTopologyBuilder;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Derives from the topologies which Kafka topics Kafka Streams needs, and compares them with the catalog, from which
 * {@code topics plan} is printed. The router's topology has no internal topic, because its store refuses a changelog.
 */
class InternalTopicsTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldPlanEveryKafkaTopicOfTheTopologies(int generation) throws Exception {
        TopicCatalogue topics = TopicCatalogue.withPartitions(2).at(new Generation(generation, 2));
        TrackerConfig config = TrackerConfig.of(
                Settings.load(Optional.empty(), Map.of(), Map.of()), KafkaConnection.to("unused:1"), topics);
        Topology tracker =
                TrackerTopology.build(topics, Stores.inMemoryKeyValueStore(TrackerTopology.STORE), Idle::new);

        Set<String> needed = topicsOf(tracker, topics.trackerGroup());
        needed.addAll(topicsOf(
                AggregatorDriver.topology(topics, TrackerTopology.settings(config, topics)), topics.aggregatorGroup()));

        topics.fixed().forEach(topic -> needed.remove(topic.name()));
        assertThat(needed)
                .containsExactlyInAnyOrderElementsOf(
                        topics.changelogs().stream().map(TopicSpec::name).toList());
    }

    /** Asks the builder that Kafka Streams itself asks, because a topology's description omits the changelogs. */
    private static Set<String> topicsOf(Topology topology, String application) throws Exception {
        Field field = Topology.class.getDeclaredField("internalTopologyBuilder");
        field.setAccessible(true);
        Properties settings = new Properties();
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, application);
        settings.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, "unused:1");
        var builder = ((InternalTopologyBuilder) field.get(topology)).rewriteTopology(new StreamsConfig(settings));
        var _ = builder.buildTopology();
        Set<String> topics = new HashSet<>();
        for (var part : builder.subtopologyToTopicsInfo().values()) {
            topics.addAll(part.sourceTopics);
            topics.addAll(part.sinkTopics);
            topics.addAll(part.stateChangelogTopics.keySet());
        }
        return topics;
    }

    private static final class Idle implements Processor<byte[], byte[], byte[], byte[]> {
        @Override
        public void process(Record<byte[], byte[]> record) {}
    }
}
