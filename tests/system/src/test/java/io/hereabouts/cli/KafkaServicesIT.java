package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.kafka.Changelogs;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaDisks;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Ports;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Imitates with a proxy how managed services and other implementations differ from Apache Kafka. */
class KafkaServicesIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final TestKafka kafka = TestKafka.shared();
    private final TopicCatalogue topics = new TopicCatalogue(kafka.prefix(), 1, (short) 1, Duration.ofDays(1));
    private KafkaProxy proxy;
    private KafkaConnection connection;

    @BeforeEach
    void startProxy() throws Exception {
        proxy = KafkaProxy.before(kafka, (request, client) -> client.forward(request));
        connection = KafkaConnection.to(proxy.bootstrapServers());
    }

    @AfterEach
    void stopProxy() throws Exception {
        proxy.close();
        kafka.close();
    }

    @Test
    void shouldChangeTheWorldWithoutTheRequestsThatDescribeTransactions() {
        proxy.hide(ApiKeys.DESCRIBE_TRANSACTIONS, ApiKeys.LIST_TRANSACTIONS, ApiKeys.DESCRIBE_PRODUCERS);
        succeed("topics init --partitions 1");

        succeed("world generate");

        assertThat(doctor()).containsPattern("hint +transactions +this Kafka does not describe");
    }

    @Test
    void shouldWarnWhenKafkaReportsNoSizesOfItsDisks() throws Exception {
        proxy.rewrite(
                DescribeLogDirsResponseData.class,
                answer ->
                        answer.results().forEach(disk -> disk.setTotalBytes(-1).setUsableBytes(-1)));

        assertThat(diskWarnings()).singleElement().asString().contains("does not report their sizes");
        assertThat(doctor()).containsPattern("hint +disk .*does not report their sizes");
    }

    @Test
    void shouldWarnWhenKafkaDoesNotDescribeItsDisks() throws Exception {
        proxy.hide(ApiKeys.DESCRIBE_LOG_DIRS);

        assertThat(diskWarnings()).singleElement().asString().contains("does not report their sizes");
    }

    @Test
    void shouldFindMissingAclsAndARefusedExpansionBeforeTheyAreNeeded() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(connection, topics)) {
            admin.create(topics.fixed());
        }
        proxy.rewrite(
                DescribeTransactionsResponseData.class,
                answer -> answer.transactionStates()
                        .forEach(state -> state.setErrorCode(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code())));
        proxy.rewrite(
                CreateTopicsResponseData.class,
                answer -> answer.topics().stream()
                        .filter(topic -> topic.configs().stream()
                                .anyMatch(setting -> setting.name().equals("max.message.bytes")
                                        && TopicCatalogue.CLOSED_BYTES.equals(setting.value())))
                        .forEach(topic ->
                                topic.setErrorCode(Errors.INVALID_CONFIG.code()).setErrorMessage("too low")));

        assertThat(doctor())
                .containsPattern("WARNING +acls .*WRITE on the transactional id " + topics.prefix() + "world;")
                .containsPattern("hint +expansion .*max.message.bytes=1 .*too low");
    }

    @Test
    void shouldNotBlameTheSettingOfAnExpansionIfKafkaRefusesEveryNewTopic() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(connection, topics)) {
            admin.create(topics.fixed());
        }
        proxy.rewrite(
                CreateTopicsResponseData.class,
                answer -> answer.topics()
                        .forEach(topic -> topic.setErrorCode(Errors.POLICY_VIOLATION.code())
                                .setErrorMessage("bad name")));

        assertThat(doctor()).containsPattern("expansion +not checked, .*bad name");
    }

    @Test
    void shouldFindAMissingChangelogOnlyIfTheTrackerMayNotCreateIt() throws Exception {
        String missing = topics.aggregatorChangelog().name();
        try (TopicAdmin admin = new TopicAdmin(connection, topics)) {
            admin.create(topics.fixed());
            admin.create(List.of(topics.trackerChangelog()));
        }
        succeed("topics check");

        proxy.rewrite(
                CreateTopicsResponseData.class,
                answer ->
                        answer.topics().forEach(topic -> topic.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())));

        assertThat(run("topics check").out()).startsWith(missing + ": missing");
        assertThat(doctor()).containsPattern("FAILED +topics +" + missing + ": missing");
        assertThat(succeed("topics plan")).contains("--topic " + missing + " --partitions 1 ");
    }

    /** Otherwise every tracker would run the application that computes aggregates. */
    @Test
    void shouldNotTakeANewChangelogForOneWithResults() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(connection, topics)) {
            assertThat(Changelogs.isUsed(
                            connection, topics.aggregatorChangelog().name()))
                    .isFalse();
            admin.create(List.of(topics.aggregatorChangelog()));
        }

        assertThat(Changelogs.isUsed(connection, topics.aggregatorChangelog().name()))
                .isFalse();
    }

    @Test
    void shouldNameTheClassWhoseJarIsMissing() {
        String settings = " --set=kafka.settings.security.protocol=SASL_SSL"
                + " --set=kafka.settings.sasl.client.callback.handler.class=org.example.Handler";

        assertThat(run("doctor -p " + Ports.free() + settings).out())
                .containsPattern("FAILED +kafka .*needs the class org.example.Handler.*HEREABOUTS_PLUGINS");
    }

    @Test
    @Tag("slow")
    void shouldDeliverAgainWhenTheBrokerHasANewAddress(@TempDir Path data) throws Exception {
        Map<String, String> settings = Map.of(
                "kafka.bootstrap-servers", proxy.bootstrapServers(),
                "topics.prefix", kafka.prefix(),
                "topics.partitions", "1",
                "data", data.toString(),
                "mqtt.port", "0");
        proxy.moveBroker();
        try (EmbeddedStack stack = EmbeddedStack.launch(
                        Settings.load(Optional.empty(), settings, Map.of()), new SimpleMeterRegistry());
                MqttTestClient client = MqttTestClient.connected(stack.mqttPort(), "before")) {
            client.subscribe("a", MqttQos.EXACTLY_ONCE);

            proxy.moveBroker();

            client.publish("a", MqttQos.EXACTLY_ONCE, "1");
            try (MqttTestClient later = MqttTestClient.connected(stack.mqttPort(), "after")) {
                later.subscribe("b", MqttQos.AT_LEAST_ONCE);
                later.publish("a", MqttQos.AT_LEAST_ONCE, "2");
            }
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(client.payloads()).containsExactlyInAnyOrder("1", "2"));
        }
    }

    private List<String> diskWarnings() throws InterruptedException {
        List<String> warnings = new CopyOnWriteArrayList<>();
        try (KafkaDisks disks = KafkaDisks.watch(connection, "test", topics, warnings::add)) {
            await().atMost(TIMEOUT).until(() -> disks.unwatched().isPresent() && !warnings.isEmpty());
        }
        return warnings;
    }

    private String doctor() {
        return run("doctor -p " + Ports.free()).out();
    }

    private String succeed(String command) {
        CommandResult result = run(command);
        assertThat(result.code()).as(result.out() + result.err()).isZero();
        return result.out();
    }

    private CommandResult run(String command) {
        List<String> arguments = new ArrayList<>(List.of(command.split(" ", -1)));
        arguments.addAll(List.of("--kafka=" + proxy.bootstrapServers(), "--set=topics.prefix=" + kafka.prefix()));
        return CommandResult.of(arguments.toArray(String[]::new));
    }
}
