package io.hereabouts.cli.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.hereabouts.cli.damage.KafkaDirectory;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class EmbeddedKafkaIT {

    @TempDir
    Path directory;

    @Test
    @Tag("slow")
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

    @Test
    void shouldStartAfterAPowerCutHasInterruptedTheFormatting() throws Exception {
        Files.writeString(directory.resolve("meta.properties"), "version=1\nnode.id=1\ncluster.id=interrupted\n");
        Files.createFile(directory.resolve("bootstrap.checkpoint"));
        KafkaDirectory.prepareForStart(directory, TopicCatalogue.withPartitions(1));

        EmbeddedKafka.launch(directory, 0).close();

        assertThat(directory.resolve("bootstrap.checkpoint")).isNotEmptyFile();
    }

    /** Two loads that overlap leave the members of the crashed process without a session timeout. */
    @Test
    void shouldLoadTheGroupCoordinatorOnlyOnceAfterACrash() throws Exception {
        Path running = directory.resolve("running");
        Path crashed = directory.resolve("crashed");
        try (EmbeddedKafka kafka = EmbeddedKafka.launch(running, 0)) {
            askTheGroupCoordinator(kafka);
            try (Stream<Path> files = Files.walk(running)) {
                for (Path file : files.toList()) {
                    Files.copy(file, crashed.resolve(running.relativize(file)));
                }
            }
        }
        Logger logger = (Logger) LoggerFactory.getLogger("org.apache.kafka.coordinator.common.runtime");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.INFO);

        try (EmbeddedKafka kafka = EmbeddedKafka.launch(crashed, 0)) {
            askTheGroupCoordinator(kafka);
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }

        assertThat(log.list)
                .map(ILoggingEvent::getFormattedMessage)
                .filteredOn(line -> line.contains("Scheduling loading of metadata from __consumer_offsets-0"))
                .hasSize(1);
    }

    private static void askTheGroupCoordinator(EmbeddedKafka kafka) throws Exception {
        try (Admin admin =
                Admin.create(KafkaConnection.to(kafka.bootstrapServers()).base("test"))) {
            assertThat(admin.listConsumerGroupOffsets("group")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .isEmpty();
        }
    }
}
