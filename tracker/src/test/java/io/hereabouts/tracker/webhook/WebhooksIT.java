package io.hereabouts.tracker.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.hereabouts.rules.webhook.StoredWebhook;
import io.hereabouts.rules.webhook.TestEvents;
import io.hereabouts.rules.webhook.WebhookStatus;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.WebhookTestResult;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.WebhookReceiver;
import io.hereabouts.testkit.process.WebhookReceiver.Post;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests the webhooks of trackers between a real Kafka topic {@code events} and a real HTTP server. */
class WebhooksIT {

    private static final UserPropertyNames NAMES = new UserPropertyNames("");

    private final Started started = new Started();
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private KafkaConnection kafka;
    private TopicCatalogue topics;
    private Admin admin;
    private KafkaProducer<byte[], byte[]> producer;
    private WebhookReceiver receiver;
    private Webhooks webhooks;

    @BeforeEach
    void start() throws Exception {
        TestKafka shared = started.add(TestKafka.shared());
        kafka = new KafkaConnection(shared.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
        topics = new TopicCatalogue(shared.prefix(), 2, (short) 1, Duration.ofDays(1));
        try (TopicAdmin topicAdmin = new TopicAdmin(kafka, topics)) {
            List<String> used = List.of(topics.events(), topics.webhookTests(), topics.deadLetters());
            topicAdmin.create(topics.fixed().stream()
                    .filter(topic -> used.contains(topic.name()))
                    .toList());
        }
        admin = started.add(Admin.create(kafka.base("test")));
        Map<String, Object> settings = kafka.producer("test");
        settings.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, shared.prefix() + "test");
        producer = started.add(new KafkaProducer<>(settings));
        producer.initTransactions();
        receiver = started.add(new WebhookReceiver(0));
        webhooks = newTracker(metrics);

        Logger logger = (Logger) LoggerFactory.getLogger(WebhookMonitor.class);
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        started.add(() -> logger.detachAppender(log));
    }

    @AfterEach
    void stop() {
        started.close();
    }

    private Webhooks newTracker(SimpleMeterRegistry registry) {
        InMemoryWorld world = started.add(new InMemoryWorld(ResolutionLimits.DEFAULT));
        return started.add(new Webhooks(new WebhookSettings(kafka, topics, NAMES, Optional.empty()), world, registry));
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(30));
    }

    private static StoredWebhook webhook(String name, long since, String url) throws Exception {
        return new StoredWebhook(Hooks.rule(name, "events: 'sites/enter/#', url: '" + url + "'"), since);
    }

    /** Writes an event in the current transaction. Its publication id says what it is. */
    private Future<RecordMetadata> write(int partition, String id) {
        String topic = TrackerTopics.EVENTS + (id.startsWith("exit") ? "sites/exit/1" : "sites/enter/1");
        Publication event = new Publication(
                topic,
                null,
                null,
                id,
                "test",
                "",
                1,
                false,
                0L,
                null,
                1,
                null,
                null,
                null,
                id.startsWith("replayed") ? List.of(ReplayedProperty.mark(NAMES)) : List.of(),
                UTF_8.encode("{\"padding\":\"" + "x".repeat(20_000) + "\"}"));
        byte[] entity = (id.contains("@") ? entityIn(id) : "van/" + partition).getBytes(UTF_8);
        return producer.send(new ProducerRecord<>(topics.events(), partition, entity, Framing.encode(event)));
    }

    private static String entityIn(String id) {
        return id.substring(id.indexOf('@'));
    }

    /** Writes events in one transaction, and returns the metadata of the last one. */
    private RecordMetadata commit(int partition, List<String> ids) throws Exception {
        producer.beginTransaction();
        List<Future<RecordMetadata>> written =
                ids.stream().map(id -> write(partition, id)).toList();
        producer.commitTransaction();
        return written.getLast().get();
    }

    /** Returns the ids of events that need more memory than a partition has. */
    private static List<String> many(String prefix) {
        return IntStream.range(0, 40).mapToObj(n -> prefix + n).toList();
    }

    private List<String> idsAt(String path) {
        return receiver.posts().stream()
                .filter(post -> post.uri().getPath().equals(path))
                .map(Post::id)
                .toList();
    }

    private WebhookStatus awaitStatus(StoredWebhook webhook, Predicate<WebhookStatus> condition) {
        return await().until(
                        () -> WebhookStatus.read(admin, topics, Map.of(webhook.name(), webhook.since()))
                                .get(0),
                        condition);
    }

    private List<String> logLines() {
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    @Test
    void shouldSendTheSelectedEventsSinceItsCreationAndMakeARefusedOneADeadLetter() throws Exception {
        long since = commit(0, List.of("old")).timestamp() + 1;
        await().until(() -> System.currentTimeMillis() > since);
        producer.beginTransaction();
        write(0, "aborted").get();
        producer.abortTransaction();
        commit(0, List.of("first", "exit", "replayed", "bad", "last"));
        receiver.answerWith(
                (post, exchange) -> exchange.sendResponseHeaders(post.id().equals("bad") ? 422 : 204, -1));
        StoredWebhook webhook = webhook("dispatch", since, receiver.url("/SECRET"));

        webhooks.update(List.of(webhook));

        WebhookStatus status = awaitStatus(webhook, now -> now.refused() == 1 && now.backlog() == 0);
        assertThat(idsAt("/SECRET")).containsExactly("first", "bad", "last");
        assertThat(status.state()).isEqualTo(WebhookStatus.OK);
        assertThat(status.lastError()).startsWith("HTTP 422");
        List<String> deadLetters = new ArrayList<>();
        TopicReader.readAll(kafka, topics.deadLetters(), letter -> {
            assertThat(letter.headers().lastHeader(DeadLetters.REASON).value())
                    .asString()
                    .isEqualTo("webhook_refused");
            deadLetters.add(
                    new String(letter.headers().lastHeader(DeadLetters.DETAIL).value(), UTF_8));
        });
        assertThat(deadLetters).containsExactly("webhook dispatch: " + status.lastError());

        webhooks.update(List.of());

        await().until(() ->
                new ConsumerGroups(admin).members(webhook.group(topics)).orElse(0) == 0);
        assertThat(metrics.getMeters()).isEmpty();
    }

    @Test
    void shouldCountAndKeepTheBacklogUntilTheUrlIsCorrectedAndSkipAnEventOnRequest() throws Exception {
        commit(0, many("exit-"));
        commit(0, many("a-"));
        commit(1, many("b-"));
        StoredWebhook wrong = webhook("dispatch", 0, "http://127.0.0.1:" + Ports.free() + "/SECRET");

        webhooks.update(List.of(wrong));

        WebhookStatus status =
                awaitStatus(wrong, now -> now.state().equals(WebhookStatus.FAILING) && now.backlog() == 80);
        assertThat(status.lastError()).matches("cannot connect: Connection refused \\(event [ab]-0\\)");
        assertThat(TestEvents.send(kafka, topics, "dispatch"))
                .contains(new WebhookTestResult(false, null, "cannot connect: Connection refused"));
        await().until(() ->
                metrics.get("hereabouts.tracker.webhook.backlog").gauge().value() == 80);
        assertThat(metrics.get("hereabouts.tracker.webhook.delay.seconds")
                        .gauge()
                        .value())
                .isPositive();

        String corrected = "events: 'sites/enter/#', url: '" + receiver.url("/right") + "', skip: [a-0]";
        webhooks.update(List.of(new StoredWebhook(Hooks.rule("dispatch", corrected), 0)));

        await().until(() -> receiver.posts().size() >= 79 && logLines().size() > 2);
        assertThat(idsAt("/right"))
                .filteredOn(id -> id.startsWith("a-"))
                .isEqualTo(many("a-").subList(1, 40));
        assertThat(idsAt("/right")).filteredOn(id -> id.startsWith("b-")).isEqualTo(many("b-"));
        assertThat(logLines())
                .map(line -> line.replaceFirst(" \\(event .*", ""))
                .containsExactlyInAnyOrder(
                        "Webhook dispatch cannot send, so its events wait in Kafka: cannot connect: Connection refused",
                        "Webhook dispatch has written an event to the Kafka topic dead-letters: the rule skips event"
                                + " a-0; logged at most once a minute",
                        "Webhook dispatch no longer fails");
    }

    @Test
    void shouldSendTheEventsOfOtherEntitiesWhileARequestIsOpenAndKeepEachEntitysOrder() throws Exception {
        // Each entity has two events in a row.
        List<String> ids =
                IntStream.range(0, 80).mapToObj(n -> n + "@" + n / 2 % 5).toList();
        commit(0, ids);
        CompletableFuture<List<String>> whileOpen = new CompletableFuture<>();
        receiver.answerWith((post, exchange) -> {
            if (post.id().equals("60@0")) {
                whileOpen.complete(await().until(() -> idsAt("/"), arrived -> arrived.contains("62@1")));
            }
            exchange.sendResponseHeaders(204, -1);
        });
        StoredWebhook webhook = webhook("dispatch", 0, receiver.url("/"));

        webhooks.update(List.of(webhook));

        assertThat(whileOpen.get(2, TimeUnit.MINUTES)).doesNotContain("61@0");
        awaitStatus(webhook, now -> now.backlog() == 0 && idsAt("/").size() >= ids.size());
        assertThat(idsAt("/").stream().distinct().collect(Collectors.groupingBy(WebhooksIT::entityIn)))
                .isEqualTo(ids.stream().collect(Collectors.groupingBy(WebhooksIT::entityIn)));
    }

    @Test
    void shouldReportEventsThatKafkaHasDeletedAndSendTheOthers() throws Exception {
        long end = commit(0, many("deleted-")).offset() + 1;
        commit(0, List.of("kept"));
        receiver.answerWith(WebhookReceiver.status(503));
        StoredWebhook webhook = webhook("dispatch", 0, receiver.url("/"));
        webhooks.update(List.of(webhook));
        awaitStatus(webhook, now -> now.backlog() == 41);

        admin.deleteRecords(Map.of(new TopicPartition(topics.events(), 0), RecordsToDelete.beforeOffset(end)))
                .all()
                .get();
        awaitStatus(webhook, now -> now.lost() > 0);
        receiver.answerWith(WebhookReceiver.status(204));

        WebhookStatus status = awaitStatus(webhook, now -> now.backlog() == 0 && now.lost() > 0);
        List<String> received = idsAt("/").stream().distinct().toList();
        assertThat(received).endsWith("kept");
        assertThat(status.lost()).isEqualTo(41 - received.size());
        assertThat(logLines()).anyMatch(line -> line.contains("Kafka has deleted up to " + status.lost() + " unsent"));
    }

    @Test
    @Tag("slow")
    void shouldWaitAsLongAsTheReceiverAsks() throws Exception {
        List<Long> arrivals = new CopyOnWriteArrayList<>();
        receiver.answerWith((post, exchange) -> {
            arrivals.add(System.nanoTime());
            exchange.getResponseHeaders().add("Retry-After", "3");
            exchange.sendResponseHeaders(429, -1);
        });
        commit(0, List.of("first"));

        webhooks.update(List.of(webhook("dispatch", 0, receiver.url("/"))));

        await().until(() -> arrivals.size() >= 2);
        assertThat(Duration.ofNanos(arrivals.get(1) - arrivals.get(0))).isGreaterThanOrEqualTo(Duration.ofSeconds(3));
    }

    @Test
    @Tag("slow")
    void shouldShareAWebhookBetweenTrackersAndHandItOverWithoutDuplicates() throws Exception {
        List<StoredWebhook> both =
                List.of(webhook("dispatch", 0, receiver.url("/dispatch")), webhook("audit", 0, receiver.url("/audit")));
        String group = both.get(0).group(topics);
        webhooks.update(both);
        newTracker(new SimpleMeterRegistry()).update(both);
        ConsumerGroups groups = new ConsumerGroups(admin);
        await().until(() -> groups.members(group).orElse(0) == 2 && groups.isStable(group));

        assertThat(TestEvents.send(kafka, topics, "dispatch"))
                .contains(new WebhookTestResult(true, 204, "HTTP 204 No Content"));
        commit(0, List.of("a-1"));
        commit(1, List.of("b-1"));
        await().until(() -> idsAt("/dispatch").size() >= 3);
        webhooks.close();
        commit(0, List.of("a-2"));
        commit(1, List.of("b-2"));

        await().untilAsserted(() -> assertThat(idsAt("/audit")).containsOnly("a-1", "b-1", "a-2", "b-2"));
        await().untilAsserted(() ->
                assertThat(idsAt("/dispatch")).contains("a-2", "b-2").hasSize(5));
    }
}
