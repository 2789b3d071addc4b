package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TopicAdminIT {

    @AutoClose
    private final TestKafka kafka = TestKafka.shared();

    @Test
    void shouldCreateWhatIsMissingAndReportWhatIsWrong() throws Exception {
        TopicCatalogue topics = new TopicCatalogue(kafka.prefix(), 3, (short) 1, Duration.ofDays(1));
        TopicCatalogue more = new TopicCatalogue(kafka.prefix(), 4, (short) 1, Duration.ofDays(2));
        try (TopicAdmin admin = new TopicAdmin(KafkaConnection.to(kafka.bootstrapServers()), topics)) {
            assertThat(admin.check(topics.fixed()))
                    .hasSize(topics.fixed().size())
                    .allMatch(line -> line.contains("missing"));

            assertThat(admin.create(topics.fixed())).hasSize(topics.fixed().size());
            assertThat(admin.create(topics.fixed())).isEmpty();
            assertThat(admin.check(topics.fixed())).isEmpty();
            assertThat(admin.check(List.of(topics.deliveriesOf(EdgeId.of("e1")))))
                    .singleElement()
                    .asString()
                    .contains("missing");

            assertThat(admin.check(more.fixed()))
                    .contains(topics.publications() + ": has 3 partitions, expected 4")
                    .contains(topics.publications() + ": retention.ms is 86400000, expected 172800000");
        }
    }

    @Test
    void shouldShortenTheRetentionOnlyOnRequest() throws Exception {
        TopicCatalogue day = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofDays(1));
        TopicCatalogue hour = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofHours(1));
        KafkaConnection connection = KafkaConnection.to(kafka.bootstrapServers());
        List<String> warnings = new ArrayList<>();
        try (TopicAdmin topics = new TopicAdmin(connection, day, warnings::add);
                Admin admin = Admin.create(connection.base("test"))) {
            topics.create(day.ofGeneration());

            topics.applyRetention(hour.ofGeneration(), /* mayShorten= */ false);
            assertThat(topics.check(day.ofGeneration())).isEmpty();

            assertThat(warnings).noneMatch(line -> line.contains("shortened"));
            topics.applyRetention(hour.ofGeneration(), /* mayShorten= */ true);
            assertThat(warnings).anyMatch(line -> line.contains("shortened retention.ms from 86400000 to 3600000"));

            TopicSpec invalid = day.ofGeneration().get(0).with(Map.of("retention.ms", "-2"));
            topics.applyRetention(List.of(invalid), /* mayShorten= */ true);
            assertThat(warnings).last().asString().contains("Kafka refuses retention.ms=-2");
            await().untilAsserted(() -> assertThat(TopicAdmin.settingsOf(admin, day.publications()))
                    .containsEntry("retention.ms", "3600000")
                    .containsEntry("segment.ms", "900000"));
            assertThat(TopicAdmin.retentionOf(admin, day.publications(), day.retention()))
                    .isEqualTo(hour.retention());

            topics.applyRetention(day.ofGeneration(), /* mayShorten= */ false);
            assertThat(topics.check(day.ofGeneration())).isEmpty();
        }
    }

    @Test
    void shouldLimitTheCompactionLagOfExistingTopicsButKeepALowerLimit() throws Exception {
        TopicCatalogue topics = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofDays(1));
        TopicSpec changelog = topics.trackerChangelog();
        TopicSpec generations = topics.generationsTopic();
        TopicSpec filters = topics.ofGeneration().get(1);
        KafkaConnection connection = KafkaConnection.to(kafka.bootstrapServers());
        try (TopicAdmin topicAdmin = new TopicAdmin(connection, topics);
                Admin admin = Admin.create(connection.base("test"))) {
            topicAdmin.create(List.of(
                    filters.with(Map.of("max.compaction.lag.ms", "3600000")),
                    changelog.with(changelog.required()),
                    generations.with(generations.required())));

            topicAdmin.applyRetention(List.of(filters, changelog, generations), /* mayShorten= */ false);

            for (TopicSpec topic : List.of(changelog, generations)) {
                await().untilAsserted(() -> assertThat(TopicAdmin.settingsOf(admin, topic.name()))
                        .containsEntry("max.compaction.lag.ms", "86400000"));
            }
            assertThat(TopicAdmin.settingsOf(admin, filters.name())).containsEntry("max.compaction.lag.ms", "3600000");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", TopicCatalogue.CLOSED_BYTES})
    void shouldLetAProcessStartWhileAPartitionExpansionHasClosedThePublications(String limit) throws Exception {
        TopicCatalogue topics = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofDays(1));
        TopicSpec publications = topics.ofGeneration().get(0);
        Map<String, String> closed = new HashMap<>(publications.settings());
        closed.put("max.message.bytes", limit);
        KafkaConnection connection = KafkaConnection.to(kafka.bootstrapServers());
        List<String> warnings = new ArrayList<>();
        try (TopicAdmin topicAdmin = new TopicAdmin(connection, topics, warnings::add);
                Admin admin = Admin.create(connection.base("test"))) {
            admin.createTopics(List.of(new NewTopic(publications.name(), 1, (short) 1).configs(closed)))
                    .all()
                    .get();
            await().until(() -> topicAdmin.partitionsOf(publications.name()).isPresent());

            topicAdmin.require(List.of(publications));

            assertThat(warnings).singleElement().asString().contains("closed for writes by a partition expansion");
        }
    }

    /** Older brokers such as 3.5 reject these writes until they time out. The proxy makes them fail on this broker. */
    @Test
    void shouldNameTooFewReplicasAsTheCauseOfAFailedProbe() throws Exception {
        TopicCatalogue topics = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofDays(1));
        TopicSpec topic = topics.generationsTopic().with(Map.of("min.insync.replicas", "2"));
        try (KafkaProxy proxy = KafkaProxy.before(kafka, (request, connection) -> {
                    throw new IOException("rejected");
                });
                TopicAdmin admin = new TopicAdmin(
                        new KafkaConnection(proxy.bootstrapServers(), Map.of("producer.retries", "1")), topics)) {
            assertThatThrownBy(() -> admin.create(List.of(topic)))
                    .hasMessageContainingAll(
                            topic.name(),
                            "min.insync.replicas is 2, but the replication factor is 1",
                            "raise topics.replication");

            await().until(() -> admin.partitionsOf(topic.name()).isEmpty());
        }
    }

    /**
     * Simulates a process that was killed after creating a Kafka topic and before probing it. A Kafka topic must be
     * probed before any other write.
     */
    @Test
    void shouldProbeWhatAnotherCreatedAndDidNotProbe() throws Exception {
        TopicCatalogue topics = new TopicCatalogue(kafka.prefix(), 2, (short) 1, Duration.ofDays(1));
        String topic = topics.publications();
        try (TopicAdmin topicAdmin = new TopicAdmin(KafkaConnection.to(kafka.bootstrapServers()), topics);
                Admin admin = Admin.create(
                        KafkaConnection.to(kafka.bootstrapServers()).base("test"))) {
            admin.createTopics(List.of(new NewTopic(topic, 2, (short) 1))).all().get();

            topicAdmin.create(topics.fixed());
            topicAdmin.create(topics.fixed());

            Map<TopicPartition, OffsetSpec> ends = Map.of(
                    new TopicPartition(topic, 0),
                    OffsetSpec.latest(),
                    new TopicPartition(topic, 1),
                    OffsetSpec.latest());
            assertThat(admin.listOffsets(ends).all().get().values())
                    .extracting(ListOffsetsResultInfo::offset)
                    .containsExactly(1L, 1L);
        }
    }
}
