package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.cli.ConnectStack.TIMEOUT;
import static io.hereabouts.cli.ConnectStack.bytes;
import static io.hereabouts.cli.ConnectStack.header;
import static io.hereabouts.cli.ConnectStack.http;
import static io.hereabouts.cli.ConnectStack.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.OrderedProducer;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.kafka.KafkaSecurity;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a source and a sink whose Kafka topics are in a company's cluster with SASL, TLS and ACLs. The records travel
 * from its topic {@code readings} through Hereabouts to its topic {@code copies}.
 */
@SuppressWarnings("NullAway.Init")
class OtherClusterIT {

    private static final String PASSWORD = "the-guests-secret";
    private static final String WRONG_PASSWORD = "a-mistyped-secret";
    private static final Duration ACCEPTED_AGE = Duration.ofHours(1);

    /** The payloads with old event times. The sink's login cannot read the topic's limit for their age. */
    private static final Map<String, Duration> AGES = Map.of(
            "direct 0", Duration.ofDays(400),
            "direct 1", Duration.ofDays(40),
            "direct 2", Duration.ofDays(40),
            "direct 20", Duration.ofMinutes(30),
            "direct 31", Duration.ofHours(2));

    @TempDir
    Path directory;

    private final Started started = new Started();
    private final List<ChildProcess> connectors = new ArrayList<>();
    private final List<String> readings = new ArrayList<>();
    private KafkaSecurity security;
    private Broker own;
    private Broker company;
    private KafkaConnection companyAdmin;

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldLoseNothingThroughKillsAndAnOutageOfEachCluster() throws Exception {
        String clusterId = startCompanyCluster();
        own = started.add(new Broker("own", Map.of()));
        Map<String, String> settings = Map.of(
                "data",
                directory.resolve("data").toString(),
                "topics.partitions",
                "2",
                "mqtt.port",
                "0",
                "kafka.bootstrap-servers",
                own.address());
        EmbeddedStack stack = started.add(
                EmbeddedStack.launch(Settings.load(Optional.empty(), settings, Map.of()), new SimpleMeterRegistry()));
        Path mapping = Files.writeString(directory.resolve("mapping.yaml"), "{entity: van/1, to: readings/kafka}");
        ChildProcess source =
                start(PASSWORD, "source", "--from=readings", "--id=guests", "--rate=100", "--mapping=" + mapping);
        ChildProcess sink =
                start(PASSWORD, "sink", "--to=copies", "--id=copies", "-t", "readings/#", "-p", stack.mqttPort());
        ChildProcess refused = start(WRONG_PASSWORD, "source", "--from=readings", "--mapping=" + mapping);
        ChildProcess nameless = start(PASSWORD, "sink", "--to=copies", "-t", "readings/#");
        String other = "the other Kafka cluster at " + company.address();
        assertThat(refused.awaitExit(TIMEOUT)).isNotZero();
        awaitOutput("cannot connect to " + other, refused);
        assertThat(refused.output()).contains("Invalid username or password");
        assertThat(nameless.awaitExit(TIMEOUT)).isNotZero();
        awaitOutput("with --cluster, name the sink's session with --id", nameless);
        source.awaitReady();
        assertThat(sink.awaitReady().output())
                .contains("acks is ignored", "session sink-copies-", "copies: cannot check flush.messages");

        Instant now = Instant.now();
        List<String> direct =
                IntStream.range(0, 50).mapToObj(i -> "direct " + i).toList();
        try (MqttTestClient publisher = MqttTestClient.connected(stack.mqttPort(), "publisher")) {
            publisher.publish("readings/long", AT_LEAST_ONCE, "x".repeat(150_000));
            write(List.of("{oops"));
            writeReadingsUntilSomeAreCopied();

            company.close();
            for (String payload : direct) {
                String time =
                        now.minus(AGES.getOrDefault(payload, Duration.ZERO)).toString();
                publisher.publish("readings/mqtt", AT_LEAST_ONCE, payload, "entity", "van/2", "event-time", time);
            }
        }
        Path lateMapping = Files.writeString(directory.resolve("late.yaml"), "{entity: van/3, to: late/kafka}");
        ChildProcess lateSource = start(PASSWORD, "source", "--from=readings", "--mapping=" + lateMapping);
        ChildProcess lateSink =
                start(PASSWORD, "sink", "--to=copies", "--id=late", "-t", "late/mqtt", "-p", stack.mqttPort());
        MqttTestClient late = started.add(MqttTestClient.connected(stack.mqttPort(), "late"));
        late.subscribe("late/kafka", AT_LEAST_ONCE);
        awaitOutput("Waiting, because " + other + " does not answer", lateSource, lateSink);
        awaitOutput("Lost " + other, source, sink);
        assertThat(http(sink).get("/health/ready").body()
                        + http(source).get("/health/ready").body())
                .doesNotContain(PASSWORD);
        assertThat(http(source).get("/health/ready").statusCode()).isEqualTo(503);
        company.start();
        awaitOutput(other + " is back", source, sink);
        awaitOutput("Connected to " + other, lateSource, lateSink);
        lateSink.awaitReady();
        late.publish("late/mqtt", AT_LEAST_ONCE, "late", "entity", "van/4");
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(copied("van/4")).containsExactly("late");
            assertThat(copied("van/2"))
                    .as("in order, although Kafka refuses old events")
                    .isEqualTo(direct);
            assertThat(late.payloads())
                    .as("read with the file's group.id, not with --id")
                    .isEqualTo(readings);
        });
        lateSource.kill();
        lateSink.kill();

        own.close();
        writeReadings();
        awaitOutput("Lost Kafka at " + own.address(), source, sink);
        own.start();
        awaitOutput("Kafka at " + own.address() + " is back", source, sink);

        writeReadingsUntilSomeAreCopied();
        sink.kill();
        source.kill();
        ChildProcess newSource = started.add(source.restart());
        ChildProcess newSink = started.add(sink.restart());
        connectors.addAll(List.of(newSource, newSink));

        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(copied("van/1")).isEqualTo(readings);
            assertThat(copied("van/2")).isEqualTo(direct);
        });
        List<ConsumerRecord<byte[], byte[]>> copies = read(companyAdmin, "copies");
        assertThat(copies.stream().map(copy -> header(copy, "publication-id")).distinct())
                .as("a duplicate has the id of its original")
                .hasSize(readings.size() + direct.size() + 1);
        assertThat(copies).filteredOn(copy -> text(copy.key()).equals("van/2")).allSatisfy(copy -> {
            Duration age = AGES.getOrDefault(text(copy.value()), Duration.ZERO);
            if (age.compareTo(ACCEPTED_AGE) > 0) {
                assertThat(copy.timestamp()).isGreaterThan(now.toEpochMilli());
            } else {
                assertThat(copy.timestamp()).isEqualTo(now.minus(age).toEpochMilli());
            }
        });
        assertThat(read(stack.wiring().kafka(), stack.wiring().topics().deadLetters()))
                .filteredOn(letter -> letter.headers().lastHeader("reason") != null)
                .map(letter -> header(letter, "source-topic") + " " + header(letter, "reason"))
                .containsOnly("readings@" + clusterId + " json", "copies@" + clusterId + " too_long");
        try (Admin admin = Admin.create(companyAdmin.base("test"))) {
            admin.deleteTopics(List.of("readings", "copies")).all().get();
        }
        awaitOutput("Lost Kafka topic readings of " + other + ": the topic does not exist", newSource);
        awaitOutput("Lost Kafka topic copies of " + other + ": the topic does not exist", newSink);
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(http(newSource).get("/health/ready").body()).contains("the topic does not exist"));
        assertThat(connectors)
                .allSatisfy(connector -> assertThat(connector.output()).doesNotContain(PASSWORD, WRONG_PASSWORD));
    }

    /** Starts the cluster, in which the user {@code guest} has only the ACLs of the guide, and returns its id. */
    private String startCompanyCluster() throws Exception {
        security = KafkaSecurity.make(directory);
        Map<String, String> settings = new HashMap<>(security.brokerSettings());
        settings.computeIfPresent(
                "listener.name.broker.plain.sasl.jaas.config",
                (key, users) -> users.replace(";", " user_guest=\"" + PASSWORD + "\";"));
        settings.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        settings.put("super.users", "User:hereabouts");
        settings.put("group.min.session.timeout.ms", "1000");
        company = started.add(new Broker("company", settings));
        companyAdmin = new KafkaConnection(company.address(), security.brokerSettings());
        try (Admin admin = Admin.create(companyAdmin.base("test"))) {
            admin.createAcls(List.of(
                            allow(AclOperation.READ, ResourceType.TOPIC, "readings"),
                            allow(AclOperation.READ, ResourceType.GROUP, "guests"),
                            allow(AclOperation.READ, ResourceType.GROUP, "from-the-file"),
                            allow(AclOperation.WRITE, ResourceType.TOPIC, "copies")))
                    .all()
                    .get();
            NewTopic copies = new NewTopic("copies", 2, (short) 1)
                    .configs(Map.of("message.timestamp.before.max.ms", String.valueOf(ACCEPTED_AGE.toMillis())));
            admin.createTopics(List.of(new NewTopic("readings", 2, (short) 1), copies))
                    .all()
                    .get();
            return admin.describeCluster().clusterId().get();
        }
    }

    private static AclBinding allow(AclOperation operation, ResourceType type, String name) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:guest", "*", operation, AclPermissionType.ALLOW));
    }

    /** Starts a sink or source with client properties of which some would lose messages if they were obeyed. */
    private ChildProcess start(String password, String command, Object... arguments) throws IOException {
        String login = Files.readString(security.clientFile())
                .replace("username=\"hereabouts\"", "username=\"guest\"")
                .replace(KafkaSecurity.PASSWORD, password);
        Path file = Files.writeString(
                Files.createTempFile(directory, command, ".properties"), login + """
                        bootstrap.servers=%s
                        group.id=from-the-file
                        session.timeout.ms=4000
                        max.request.size=140000
                        batch.size=2000
                        acks=0
                        enable.auto.commit=true
                        auto.offset.reset=latest
                        """.formatted(company.address()));
        ChildProcess connector = started.add(Launcher.command(command, arguments)
                .arguments("--cluster", file, "--kafka", own.address())
                .environment(Map.of("HEREABOUTS_LOG", "DEBUG"))
                .heap(256)
                .start());
        connectors.add(connector);
        return connector;
    }

    /** Returns while the source, which needs 3 s for these readings, is still publishing them. */
    private void writeReadingsUntilSomeAreCopied() {
        int before = readings.size();
        writeReadings();
        await().atMost(TIMEOUT).until(() -> copied("van/1").size() > before);
    }

    private void writeReadings() {
        List<String> values = IntStream.range(readings.size(), readings.size() + 300)
                .mapToObj(n -> "{\"n\": " + n + "}")
                .toList();
        write(values);
        readings.addAll(values);
    }

    private void write(List<String> values) {
        try (OrderedProducer producer = new OrderedProducer(companyAdmin.producer("test"))) {
            for (String value : values) {
                var _ = producer.send(new ProducerRecord<>("readings", bytes("1"), bytes(value)));
            }
            producer.flush();
        }
    }

    /** Returns the payloads of an entity that the sink has written, in the order of their first copies. */
    private List<String> copied(String entity) {
        return read(companyAdmin, "copies").stream()
                .filter(copy -> text(copy.key()).equals(entity))
                .map(copy -> text(copy.value()))
                .distinct()
                .toList();
    }

    private static List<ConsumerRecord<byte[], byte[]>> read(KafkaConnection kafka, String topic) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        try (TopicReader reader = TopicReader.openUnfiltered(kafka.consumer("test"))) {
            reader.assign(topic).readToEnd(records::add);
        }
        return records;
    }

    private static void awaitOutput(String text, ChildProcess... processes) {
        for (ChildProcess process : processes) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(process.output()).contains(text));
        }
    }

    /** A cluster of one broker, which keeps its port and its data when it is closed and started again. */
    private final class Broker implements AutoCloseable {
        private final int port = Ports.free();
        private final Path data;
        private final Map<String, String> settings;
        private EmbeddedKafka kafka;

        Broker(String name, Map<String, String> settings) throws IOException, InterruptedException {
            this.data = directory.resolve(name);
            this.settings = settings;
            start();
        }

        void start() throws IOException, InterruptedException {
            kafka = EmbeddedKafka.launch(data, port, defaults -> defaults.putAll(settings));
        }

        String address() {
            return kafka.bootstrapServers();
        }

        @Override
        public void close() {
            kafka.close();
        }
    }
}
