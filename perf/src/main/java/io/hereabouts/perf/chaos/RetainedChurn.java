package io.hereabouts.perf.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishBuilder;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.perf.harness.Limit;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Http;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;

/**
 * The part of a soak run that retains messages under names that are never used again: warnings that expire, and the
 * items of an HTTP feed whose ids keep changing. Some notices stay for the whole run. The number of live messages is
 * constant, so a process or a Kafka topic that keeps the ended ones grows. Only one thread may call the methods.
 */
final class RetainedChurn implements AutoCloseable {

    /** The prefix of all topic names, and of the entity ids of the feed's items. */
    private static final String PREFIX = "town/";

    private static final String ITEM = PREFIX + "scooter-";
    private static final String NOTICE = PREFIX + "notice-";
    private static final String MAPPING = """
            each: /scooters
            to: '%1$s{item.id}'
            entity: '%1$s{item.id}'
            location: {lon: item.lon, lat: item.lat}
            fields: {range: item.range}
            """.formatted(ITEM);

    /** The time between two rounds, each of which publishes a warning and replaces an item of the feed. */
    private static final long ROUND_MILLIS = 250;

    private static final int ITEMS = 100;
    private static final int NOTICES = 100;
    private static final Duration WARNING_EXPIRY = Duration.ofSeconds(20);
    private static final Duration NOTICE_EXPIRY = Duration.ofDays(30);
    private static final String PAYLOAD = "x".repeat(1_000);

    @FunctionalInterface
    private interface Query {
        Set<String> names() throws IOException, InterruptedException, MeasurementException;
    }

    private final ChaosStack stack;
    private final Http console;
    private final Started started = new Started();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

    /** The number of rounds so far, which is also the lowest id in the feed. */
    private final AtomicInteger rounds = new AtomicInteger();

    private final AtomicInteger acknowledged = new AtomicInteger();

    RetainedChurn(ChaosStack stack, Http console) {
        this.stack = stack;
        this.console = console;
    }

    /** Adds a source to the stack, publishes the notices, and begins the rounds. */
    void start() throws MeasurementException, InterruptedException {
        try {
            HttpServer feed = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            feed.createContext("/", this::answerPoll);
            feed.start();
            AutoCloseable stop = () -> feed.stop(0);
            started.add(stop);
            stack.startSource("http://127.0.0.1:" + feed.getAddress().getPort(), MAPPING);
        } catch (IOException e) {
            throw new MeasurementException("cannot serve the feed", e);
        }
        MqttTestClient client =
                started.add(BenchmarkUser.connect(stack.addresses().get(0), "town", message -> {}));
        for (int number = 0; number < NOTICES; number++) {
            var notice = retained(NOTICE + number);
            if (number % 2 == 0) {
                notice = notice.messageExpiryInterval(NOTICE_EXPIRY.toSeconds());
            }
            MqttClients.await("publish a notice", client.async().publish(notice.build()));
        }
        var _ = thread.scheduleAtFixedRate(() -> round(client), 0, ROUND_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void round(MqttTestClient client) {
        var warning = retained(PREFIX + "warning-" + rounds.getAndIncrement())
                .messageExpiryInterval(WARNING_EXPIRY.toSeconds());
        var _ = client.publishAsync(warning.build())
                .thenAccept(ack -> acknowledged.addAndGet(ack.code() < 0x80 ? 1 : 0));
    }

    private static Mqtt5PublishBuilder.Complete retained(String topic) {
        return MqttPackets.message(topic, MqttQos.AT_LEAST_ONCE, PAYLOAD)
                .extend()
                .retain(true);
    }

    private void answerPoll(HttpExchange exchange) throws IOException {
        byte[] body = itemIds()
                .mapToObj(id -> "{\"id\":" + id + ",\"lon\":" + (13 + id % 997 / 1e3) + ",\"lat\":52.5,\"range\":9}")
                .collect(Collectors.joining(",", "{\"scooters\":[", "]}"))
                .getBytes(UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private IntStream itemIds() {
        int lowest = rounds.get();
        return IntStream.range(lowest, lowest + ITEMS);
    }

    /** Ends the rounds, and adds their figures to the result. The feed keeps its last items. */
    void finish(Result.Builder result) throws InterruptedException {
        thread.shutdown();
        var _ = thread.awaitTermination(1, TimeUnit.MINUTES);
        double failed = 100.0 * (rounds.get() - acknowledged.get()) / Math.max(1, rounds.get());
        result.figure(Measurement.single("expiring messages, and ids in the feed", "", rounds.get()))
                .limit(new Limit("expiring messages without acknowledgement", "%", 1, failed));
    }

    /** Makes a source remove items that its predecessor has published, while the other half must stay. */
    void replaceHalfOfTheFeed() {
        rounds.addAndGet(ITEMS / 2);
    }

    /**
     * Adds the invariants that Kafka and each edge retain exactly the notices and the feed's items, and that the latest
     * state has exactly these items. Waits for the last warnings to expire. Must follow {@link #finish}.
     */
    void verify(String when, Result.Builder result) throws MeasurementException, InterruptedException {
        long deadline = System.nanoTime() + ChaosTest.TIMEOUT.toNanos();
        Set<String> items = itemIds().mapToObj(id -> ITEM + id).collect(Collectors.toSet());
        Set<String> live = Stream.concat(
                        items.stream(), IntStream.range(0, NOTICES).mapToObj(number -> NOTICE + number))
                .collect(Collectors.toSet());
        compare(when + ": retained in Kafka", live, this::retainedInKafka, deadline, result);
        for (int edge = 0; edge < ChaosStack.EDGES; edge++) {
            int index = edge;
            compare(when + ": retained by edge-" + edge, live, () -> retainedBy(index), deadline, result);
        }
        compare(when + ": items in the state", items, this::itemsInState, deadline, result);
    }

    private static void compare(String name, Set<String> expected, Query query, long deadline, Result.Builder result)
            throws MeasurementException, InterruptedException {
        try {
            Set<String> found = query.names();
            while (!found.equals(expected) && System.nanoTime() - deadline < 0) {
                TimeUnit.SECONDS.sleep(2);
                found = query.names();
            }
            long present = found.stream().filter(expected::contains).count();
            result.invariant(name + ", live", expected.size(), present)
                    .invariant(name + ", ended", 0, found.size() - present);
        } catch (IOException | KafkaException e) {
            throw new MeasurementException("cannot check " + name, e);
        }
    }

    /** Returns the topic names that compaction would leave in the Kafka topic {@code retained}. */
    private Set<String> retainedInKafka() {
        Wiring wiring = stack.wiring();
        Set<String> names = new HashSet<>();
        TopicReader.readAll(wiring.kafka(), wiring.topics().retained(), record -> {
            String name = new String(record.key(), UTF_8).split("\0", -1)[0];
            if (record.value() == null) {
                names.remove(name);
            } else if (name.startsWith(PREFIX)) {
                names.add(name);
            }
        });
        return names;
    }

    private Set<String> retainedBy(int edge) throws MeasurementException, InterruptedException {
        Set<String> names = ConcurrentHashMap.newKeySet();
        var end = new CompletableFuture<Void>();
        try (MqttTestClient client = BenchmarkUser.connect(stack.addresses().get(edge), "inspector", message -> {
            if (message.isRetain()) {
                names.add(message.getTopic().toString());
            } else if (message.getTopic().toString().equals(PREFIX + "end")) {
                end.complete(null);
            }
        })) {
            MqttClients.subscribe(client, PREFIX + "#", 1);
            // A live message follows all retained messages of the subscription.
            var _ = client.publishAsync(PREFIX + "end", 1, "end");
            MqttClients.await("receive the retained messages of edge-" + edge, end);
        }
        return names;
    }

    private Set<String> itemsInState() throws IOException, InterruptedException {
        Set<String> ids = new HashSet<>();
        JsonMappers.PLAIN
                .readTree(console.get("/api/state?limit=1000&prefix=" + ITEM).body())
                .path("features")
                .forEach(feature -> ids.add(feature.path("id").asText()));
        return ids;
    }

    @Override
    public void close() {
        thread.shutdownNow();
        started.close();
    }
}
