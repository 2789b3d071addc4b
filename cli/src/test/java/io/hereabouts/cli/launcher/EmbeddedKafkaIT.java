package io.hereabouts.cli.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class EmbeddedKafkaIT {

    @TempDir
    Path directory;

    @Test
    void shouldKeepItsTopicsOverARestartAndRefuseATakenPort() throws Exception {
        TopicCatalogue topics = TopicCatalogue.withPartitions(2);
        int port;
        try (EmbeddedKafka kafka = EmbeddedKafka.launch(directory, 0);
                TopicAdmin admin = new TopicAdmin(KafkaConnection.to(kafka.bootstrapServers()), topics)) {
            port = kafka.port();
            admin.create(topics.fixed());
            assertThatThrownBy(() -> EmbeddedKafka.launch(directory.resolve("other"), port))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("port " + port + " for Kafka is in use");
        }
        try (EmbeddedKafka kafka = EmbeddedKafka.launch(directory, port);
                TopicAdmin admin = new TopicAdmin(KafkaConnection.to(kafka.bootstrapServers()), topics)) {
            assertThat(admin.check(topics.fixed())).isEmpty();
        }
    }
}
