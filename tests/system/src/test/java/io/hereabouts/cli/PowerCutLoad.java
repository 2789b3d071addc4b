package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The clients of an {@code up} that loses power, with a record of what {@code up} has promised them. Each message,
 * subscription, entity and version of the rules has a number of its own. Only one thread may call the methods.
 */
final class PowerCutLoad {

    /** Each message belongs to a new entity, so that it raises exactly one alarm. */
    private static final String RULES = """
            publish: [{topic: 'door/{id}', entity: 'door/{id}'}]
            history: {doors: {topic: 'door/#'}}
            alarms:
              open: {topic: 'door/#', raise: payload.open}
              version: {topic: 'version/%d', raise: payload.open}
            """;

    private static final String DEPOT = """
            {"type": "Feature", "categories": ["depot"], "geometry": {"type": "Point", "coordinates": [13.4, 52.5]}}""";

    private static final Pattern DOOR = Pattern.compile("door/(\\d+)");
    private static final int PUBLISHERS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final AtomicInteger numbers = new AtomicInteger();

    private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();

    /** The messages that were acknowledged, or that a subscriber has seen, by itself or as an event. */
    private final Set<Integer> messages = ConcurrentHashMap.newKeySet();

    private final Set<Integer> eventsSeenLive = ConcurrentHashMap.newKeySet();
    private final Set<Integer> subscriptions = ConcurrentHashMap.newKeySet();
    private final Set<Integer> entities = ConcurrentHashMap.newKeySet();
    private final AtomicInteger rulesVersion = new AtomicInteger();

    /** A step of the test, or of a client. */
    interface Step {
        void run() throws Exception;
    }

    /** Keeps all clients busy, and cuts the power at a random moment after each of them has had an answer. */
    void runUntilCut(ChildProcess up, Random random, Step cut) throws Exception {
        int port = up.port("mqtt");
        Http console = new Http(up.port("console"));
        if (rulesVersion.get() == 0) {
            prepare(port, console);
        }
        assertTheConsoleHasAllSaves(console);
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        ExecutorService clients = Executors.newCachedThreadPool();
        try (MqttTestClient live = MqttTestClient.connected(port, "live", this::seeLive);
                MqttTestClient planner = MqttTestClient.create(port, "planner");
                MqttTestClient doors = MqttTestClient.connected(port, "doors")) {
            subscribeToDoors(live);
            assertThat(planner.resumeSession(86_400)).isTrue();
            int firstNumber = numbers.get();
            IntStream.range(0, PUBLISHERS).forEach(_ -> clients.execute(repeat(() -> publish(doors), failures)));
            clients.execute(repeat(() -> subscribe(planner), failures));
            clients.execute(repeat(() -> saveEntity(console), failures));
            clients.execute(repeat(() -> saveRules(console), failures));

            await().atMost(TIMEOUT)
                    .failFast(() -> assertThat(failures).isEmpty())
                    .until(() -> rulesVersion.get() > firstNumber
                            && List.of(eventsSeenLive, subscriptions, entities).stream()
                                    .allMatch(done -> done.stream().anyMatch(number -> number > firstNumber)));
            int lastNumber = numbers.get() + random.nextInt(300);
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(TIMEOUT)
                    .failFast(() -> assertThat(failures).isEmpty())
                    .until(() -> numbers.get() >= lastNumber);
            cut.run();
        } finally {
            clients.shutdownNow();
            assertThat(clients.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        }
    }

    /** Asserts that {@code up} has kept each promise, and has not noticed a log truncation. */
    void assertNothingIsLost(ChildProcess up) throws Exception {
        int port = up.port("mqtt");
        Http console = new Http(up.port("console"));
        assertTheConsoleHasAllSaves(console);
        Set<Integer> queued = ConcurrentHashMap.newKeySet();
        Set<Integer> events = ConcurrentHashMap.newKeySet();
        Set<Integer> retained = ConcurrentHashMap.newKeySet();
        Consumer<Mqtt5Publish> sort = message -> (isEvent(message) ? events : queued).add(doorOf(message));
        try (MqttTestClient archive =
                        MqttTestClient.builder(port, "archive").listener(sort).build();
                MqttTestClient planner = MqttTestClient.create(port, "planner");
                MqttTestClient newcomer =
                        MqttTestClient.connected(port, "newcomer", message -> retained.add(doorOf(message)))) {
            assertThat(archive.resumeSession(86_400)).isTrue();
            assertThat(planner.resumeSession(86_400)).isTrue();
            newcomer.subscribe("door/#", AT_LEAST_ONCE);
            subscriptions.forEach(number -> newcomer.publish("plan/" + number, AT_LEAST_ONCE, number.toString()));
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(lost(queued)).as("lost queued messages").isEmpty();
                assertThat(lost(events)).as("lost events").isEmpty();
                assertThat(planner.payloads().stream().map(Integer::valueOf)).containsAll(subscriptions);
            });
            // A message that was only seen may lack its retained copy, which the edge writes second.
            await().untilAsserted(() -> assertThat(retained).containsAll(acknowledged));
        }
        for (int number : messages) {
            await().pollDelay(Duration.ZERO)
                    .pollInSameThread()
                    .atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(console.get("/api/history/series?field=n&step=86400&entity=door/" + number)
                                            .body())
                                    .as("history of door/" + number)
                                    .containsPattern("\"count\": ?1\\b"));
        }
        assertThat(up.output()).doesNotContainIgnoringCase("truncat");
        System.out.printf(
                "kept %d messages with their events, %d subscriptions and %d entities%n",
                messages.size(), subscriptions.size(), entities.size());
    }

    private void prepare(int port, Http console) throws Exception {
        saveRules(console);
        await().atMost(TIMEOUT).until(() -> {
            try (MqttTestClient live = MqttTestClient.connected(port, "live");
                    MqttTestClient door = MqttTestClient.connected(port, "doors")) {
                live.subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
                door.publish("door/" + numbers.incrementAndGet(), AT_LEAST_ONCE, "{\"open\": true}");
                return live.received().poll(5, TimeUnit.SECONDS) != null;
            }
        });
        try (MqttTestClient archive = MqttTestClient.create(port, "archive").startSession(86_400);
                MqttTestClient planner = MqttTestClient.create(port, "planner").startSession(86_400)) {
            subscribeToDoors(archive);
            subscribe(planner);
        }
    }

    private static void subscribeToDoors(MqttTestClient client) {
        client.subscribe("door/#", AT_LEAST_ONCE);
        client.subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
    }

    private void assertTheConsoleHasAllSaves(Http console) throws Exception {
        var version = Pattern.compile("version/(\\d+)")
                .matcher(console.get("/api/rules").body());
        assertThat(version.find()).as("the rules exist").isTrue();
        assertThat(Integer.parseInt(version.group(1)))
                .as("version of the rules")
                .isGreaterThanOrEqualTo(rulesVersion.get());
        // Readers see a transaction only after Kafka has ended the earlier ones that the power cut has interrupted.
        await().atMost(TIMEOUT).untilAsserted(() -> {
            for (int number : entities) {
                assertThat(console.status("/api/entities/depot/" + number))
                        .as("status of depot/" + number)
                        .isEqualTo(200);
            }
        });
    }

    private void publish(MqttTestClient doors) throws Exception {
        int number = numbers.incrementAndGet();
        Mqtt5Publish open = MqttPackets.message("door/" + number, AT_LEAST_ONCE, "{\"open\": true, \"n\": 1}")
                .extend()
                .retain(true)
                .build();
        assertThat(doors.publishAsync(open).get()).isEqualTo(Ack.SUCCESS);
        acknowledged.add(number);
        messages.add(number);
    }

    private void subscribe(MqttTestClient planner) throws Exception {
        int number = numbers.incrementAndGet();
        assertThat(planner.subscribeAsync("plan/" + number, 1).get().refused()).isFalse();
        subscriptions.add(number);
    }

    private void saveEntity(Http console) throws IOException, InterruptedException {
        int number = numbers.incrementAndGet();
        var answer = console.put("/api/entities/depot/" + number, "application/json", DEPOT);
        assertThat(answer.statusCode()).as(answer.body()).isBetween(200, 204);
        entities.add(number);
    }

    private void saveRules(Http console) throws IOException, InterruptedException {
        int number = numbers.incrementAndGet();
        var answer = console.put("/api/rules", "application/yaml", RULES.formatted(number));
        assertThat(answer.statusCode()).as(answer.body()).isBetween(200, 204);
        rulesVersion.set(number);
    }

    private void seeLive(Mqtt5Publish message) {
        if (!message.isRetain()) {
            messages.add(doorOf(message));
        }
        if (isEvent(message)) {
            eventsSeenLive.add(doorOf(message));
        }
    }

    private List<Integer> lost(Set<Integer> found) {
        return messages.stream().filter(number -> !found.contains(number)).toList();
    }

    private static boolean isEvent(Mqtt5Publish message) {
        return message.getTopic().toString().startsWith("$hereabouts/events/");
    }

    private static int doorOf(Mqtt5Publish message) {
        return DOOR.matcher(message.getTopic() + " " + MqttPackets.payload(message))
                .results()
                .mapToInt(door -> Integer.parseInt(door.group(1)))
                .findFirst()
                .orElseThrow();
    }

    /** Repeats a step until it fails, as each step does after the power cut. */
    private static Runnable repeat(Step step, List<Throwable> failures) {
        return () -> {
            try {
                while (!Thread.currentThread().isInterrupted()) {
                    step.run();
                }
            } catch (Exception | AssertionError e) {
                failures.add(e);
            }
        };
    }
}
