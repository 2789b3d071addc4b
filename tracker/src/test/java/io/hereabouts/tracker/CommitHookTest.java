package io.hereabouts.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the internal behavior of Kafka Streams on which {@link CommitHook} relies. */
class CommitHookTest {

    /** The driver commits a real task after each record, and shows only the output of committed transactions. */
    @Test
    void shouldCommitTheWritesOfTheActionTogetherWithTheRecordThatCausedThem(@TempDir Path directory) {
        var store =
                Stores.keyValueStoreBuilder(Stores.persistentKeyValueStore("store"), Serdes.String(), Serdes.String());
        Topology topology = new Topology()
                .addSource("source", new StringDeserializer(), new StringDeserializer(), "input")
                .addProcessor("processor", WriteAtCommit::new, "source")
                .addStateStore(store, "processor")
                .addStateStore(CommitHook.builder(), "processor");
        Properties settings = new Properties();
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, "test");
        settings.put(StreamsConfig.STATE_DIR_CONFIG, directory.toString());
        settings.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);

        try (var driver = new TopologyTestDriver(topology, settings)) {
            var input = driver.createInputTopic("input", new StringSerializer(), new StringSerializer());
            var changelog = driver.createOutputTopic(
                    "test-store-changelog", new StringDeserializer(), new StringDeserializer());

            input.pipeInput("van/7", "first");
            assertThat(changelog.readValuesToList()).containsExactly("first");
            input.pipeInput("van/7", "second");
            assertThat(changelog.readValuesToList()).containsExactly("second");
        }
    }

    private static final class WriteAtCommit extends ContextualProcessor<String, String, Void, Void> {
        @Override
        public void process(Record<String, String> record) {
            KeyValueStore<String, String> store = context().getStateStore("store");
            CommitHook hook = context().getStateStore(CommitHook.NAME);
            hook.beforeEachCommit(() -> store.put(record.key(), record.value()));
        }
    }
}
