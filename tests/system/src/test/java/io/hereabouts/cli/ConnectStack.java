package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * A fixture with a stack on the {@link SampleWorld}. It starts sinks and sources as separate processes, as a user
 * would.
 */
final class ConnectStack implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Started started = new Started();
    private final Started processes = new Started();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final Path directory;
    private final EmbeddedStack stack;
    private final KafkaConnection kafka;
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;

    ConnectStack(Path directory) throws Exception {
        this.directory = directory;
        Map<String, String> settings = Map.of("data", path("data"), "kafka.port", "0", "mqtt.port", "0");
        this.stack = started.add(EmbeddedStack.launch(Settings.load(Optional.empty(), settings, Map.of()), meters));
        this.kafka = stack.wiring().kafka();
        this.admin = started.add(Admin.create(kafka.base("test")));
        Map<String, Object> oneInFlight = kafka.producer("test");
        oneInFlight.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        this.producer = started.add(new KafkaProducer<>(oneInFlight));
        SampleWorld.write(directory);
        succeed("world", "import", path("world.geojson"), "--category-property", "kind", "--allow-refused");
    }

    String path(String name) {
        return directory.resolve(name).toString();
    }

    String file(String name, String content) throws IOException {
        return Files.writeString(directory.resolve(name), content).toString();
    }

    int mqttPort() {
        return stack.mqttPort();
    }

    /** Runs a command against this stack, and waits until it ends. */
    CommandResult run(String... args) {
        return CommandResult.of(args, connection(args).toArray(String[]::new));
    }

    void succeed(String... args) {
        CommandResult result = run(args);
        assertThat(result.code()).as(result.err()).isZero();
    }

    private List<String> connection(String... args) {
        List<String> options = new ArrayList<>(List.of("--kafka", stack.kafkaServers()));
        if (args[0].equals("sink") && !List.of(args).contains("-p")) {
            options.addAll(List.of("-p", String.valueOf(mqttPort())));
        }
        return options;
    }

    /** Starts a sink or a source, and waits until it is ready. */
    ChildProcess start(String... args) throws InterruptedException {
        return processes
                .add(Launcher.command(args[0], Stream.of(args).skip(1).toArray())
                        .heap(256)
                        .arguments(connection(args).toArray())
                        .start())
                .awaitReady();
    }

    ChildProcess restart(ChildProcess ended) throws InterruptedException {
        return processes.add(ended.restart()).awaitReady();
    }

    static Http http(ChildProcess process) throws InterruptedException {
        return new Http(process.port("http"));
    }

    static void awaitMetric(ChildProcess process, String name, double value) throws InterruptedException {
        Http http = http(process);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(http.metrics()).containsEntry(name, value));
    }

    /** Kills the sinks and sources. */
    void killAll() {
        processes.close();
    }

    void create(String topic, int partitions, Map<String, String> settings) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1).configs(settings)))
                .all()
                .get();
    }

    void produce(List<ProducerRecord<byte[], byte[]>> records) throws Exception {
        for (var written : records.stream().map(producer::send).toList()) {
            written.get();
        }
    }

    /** Runs kcat against the stack's Kafka, and returns its output. */
    String kcat(String... args) {
        List<String> command = new ArrayList<>(List.of("kcat", "-q", "-b", stack.kafkaServers()));
        command.addAll(List.of(args));
        return Command.run(command).requireSuccess();
    }

    List<ConsumerRecord<byte[], byte[]>> records(String topic) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        read(topic, records::add);
        return records;
    }

    void read(String topic, Consumer<ConsumerRecord<byte[], byte[]>> each) {
        try (TopicReader reader = TopicReader.open(kafka.consumer("test"))) {
            reader.assign(topic).readToEnd(each);
        }
    }

    /** Writes publications directly to Kafka. Their payloads count from 0, and their QoS alternates between 0 and 1. */
    void publishNumbers(String topic, int count) throws Exception {
        EntityId entity = EntityId.of("d1");
        try (var publications = KafkaPublicationSink.open(kafka, stack.wiring().topics())) {
            for (int i = 0; i < count; i++) {
                String number = String.valueOf(i);
                publications.send(
                        entity,
                        new Publication(
                                topic,
                                null,
                                null,
                                number,
                                "test",
                                "",
                                i % 2,
                                false,
                                System.currentTimeMillis(),
                                null,
                                null,
                                null,
                                null,
                                null,
                                List.of(),
                                ByteBuffer.wrap(bytes(number))));
            }
            publications.flush();
        }
    }

    /** Returns the number of copies in all queues of the edge. */
    double queued() {
        return meters.get("hereabouts.edge.queued").gauge().value();
    }

    /** Deletes the edge's deliveries up to and including the one with this payload, as Kafka's retention would. */
    void deleteDeliveriesUpTo(String payload) throws Exception {
        String topic = admin.listTopics().names().get().stream()
                .filter(name -> name.contains(".deliveries."))
                .findAny()
                .orElseThrow();
        AtomicLong end = new AtomicLong();
        read(topic, record -> {
            if (text(record.value()).contains(payload)) {
                end.set(record.offset() + 1);
            }
        });
        admin.deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(end.get())))
                .all()
                .get();
    }

    /** Waits until the Kafka topic has at least {@code count} records, and returns them. */
    List<ConsumerRecord<byte[], byte[]>> awaitRecords(String topic, int count) {
        return await().atMost(TIMEOUT).until(() -> records(topic), records -> records.size() >= count);
    }

    /** Returns the dead letters that came from this Kafka topic. */
    List<ConsumerRecord<byte[], byte[]>> deadLetters(String topic) {
        return records(stack.wiring().topics().deadLetters()).stream()
                .filter(letter -> header(letter, "source-topic").equals(topic))
                .toList();
    }

    static String header(ConsumerRecord<byte[], byte[]> record, String name) {
        return text(record.headers().lastHeader(name).value());
    }

    static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        killAll();
        started.close();
    }
}
