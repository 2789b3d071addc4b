package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a publication arrives if a client of another edge sends it from the SUBACK's callback. Meanwhile, there is
 * a background load, and two router processes are killed in turn. {@code -Dhereabouts.suback.rounds=1000} runs the long
 * form.
 */
@Tag("chaos")
class SubackMeansActiveIT {

    private static final int SUBSCRIBERS = 4;
    private static final int ROUNDS = Integer.getInteger("hereabouts.suback.rounds", 300);
    private static final int KILLS = 1 + ROUNDS / 500;
    private static final int BACKGROUND_PER_SECOND = 500;
    private static final Duration ARRIVAL = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final SeededCity city = SeededCity.generate(7, 8);
    private final List<String> detectors = city.entities().stream()
            .filter(e -> e.isA(Category.of("detector")))
            .map(PhysicalEntity::id)
            .map(EntityId::value)
            .toList();
    private final Map<String, CompletableFuture<Void>> awaited = new ConcurrentHashMap<>();
    private final AtomicInteger refused = new AtomicInteger();
    private final AtomicInteger done = new AtomicInteger();
    private final List<String> missed = java.util.Collections.synchronizedList(new ArrayList<>());

    @Test
    void shouldMatchWhatIsPublishedFromTheSubacksCallback() throws Exception {
        try (SplitStack stack = SplitStack.start(
                city,
                directory,
                builder -> builder.set("edge.publish-timeout", Duration.ofSeconds(30))
                        .set("edge.subscribe-timeout", Duration.ofSeconds(15)),
                new SimpleMeterRegistry())) {
            int near = stack.eastPort();
            int far = stack.westPort();
            TwoRouters routers = stack.routers();
            try (Background background = new Background(far)) {
                run(near, far, routers);
                System.out.println("SUBACK means active: " + done.get() + " rounds, " + missed.size() + " missed, "
                        + refused.get() + " refused and repeated, " + KILLS + " routers killed, "
                        + background.sent.get() + " publications in the background");
            }
            assertThat(done.get()).isEqualTo(ROUNDS);
            assertThat(missed).isEmpty();

            routers.killAll();
            shouldNotSucceedWithoutRouters(near);
        }
    }

    private void shouldNotSucceedWithoutRouters(int port) {
        try (MqttTestClient client = MqttTestClient.connected(port, "late")) {
            Ack ack = client.subscribeAsync("late/#", 1, descriptor(-1), "late").join();
            assertThat(ack.code()).isEqualTo(0x97);
            assertThat(ack.reason()).isNotBlank();
            assertThat(client.subscribeAsync("plain/#", 1).join().code()).isEqualTo(0x97);
        }
    }

    private void run(int near, int far, TwoRouters routers) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(SUBSCRIBERS);
        try (MqttTestClient publisher = MqttTestClient.connected(far, "publisher");
                MqttTestClient holder = MqttTestClient.connected(far, "holder")) {
            for (int i = 0; i < 10; i++) {
                subscribe(holder, "known/#", descriptor(i), "known-" + i);
            }
            List<Future<?>> running = new ArrayList<>();
            for (int s = 0; s < SUBSCRIBERS; s++) {
                int subscriber = s;
                running.add(threads.submit(() -> {
                    rounds(subscriber, near, publisher);
                    return null;
                }));
            }
            for (int kill = 1; kill <= KILLS; kill++) {
                int due = kill * ROUNDS / (KILLS + 1);
                await().forever()
                        .until(() -> done.get() >= due || running.stream().anyMatch(Future::isDone));
                routers.killOne();
            }
            for (Future<?> future : running) {
                future.get(10, TimeUnit.MINUTES);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private void rounds(int subscriber, int port, MqttTestClient publisher) throws Exception {
        Random random = new Random(subscriber);
        try (MqttTestClient client = MqttTestClient.connected(port, "subscriber-" + subscriber, this::received)) {
            for (int round = subscriber; round < ROUNDS; round += SUBSCRIBERS) {
                String id = "n" + round;
                String topic = "probe/" + round;
                // Every second round uses a neighborhood to which a client of the other edge has already subscribed.
                String descriptor = descriptor(round % 2 == 0 ? 100 + round : round % 10);
                String entity = detectors.get(random.nextInt(detectors.size()));
                CompletableFuture<Void> arrival = new CompletableFuture<>();
                awaited.put(topic, arrival);
                subscribeAndPublish(client, publisher, topic, descriptor, id, entity);
                try {
                    arrival.get(ARRIVAL.toSeconds(), TimeUnit.SECONDS);
                } catch (TimeoutException e) {
                    missed.add(topic + " about " + entity);
                }
                awaited.remove(topic);
                client.unsubscribeAsync(topic, id).join();
                done.incrementAndGet();
            }
        }
    }

    /**
     * Subscribes, and publishes from the thread that receives the SUBACK. Retries if the SUBSCRIBE is refused with
     * 0x97.
     */
    private void subscribeAndPublish(
            MqttTestClient client,
            MqttTestClient publisher,
            String topic,
            String descriptor,
            String id,
            String entity) {
        Optional<Ack> published = Optional.empty();
        while (published.isEmpty()) {
            published = client.subscribeAsync(topic, 1, descriptor, id)
                    .thenCompose(ack -> {
                        if (ack.code() == 0x97) {
                            refused.incrementAndGet();
                            return CompletableFuture.completedFuture(Optional.<Ack>empty());
                        }
                        assertThat(ack).isEqualTo(Ack.granted(1));
                        return publisher.publishAsync(topic, 1, "x", entity).thenApply(Optional::of);
                    })
                    .join();
        }
        assertThat(published).contains(Ack.SUCCESS);
    }

    private void subscribe(MqttTestClient client, String filter, String descriptor, String id) {
        Ack ack = client.subscribeAsync(filter, 1, descriptor, id).join();
        while (ack.code() == 0x97) {
            refused.incrementAndGet();
            ack = client.subscribeAsync(filter, 1, descriptor, id).join();
        }
        assertThat(ack).isEqualTo(Ack.granted(1));
    }

    private void received(Mqtt5Publish publish) {
        CompletableFuture<Void> arrival = awaited.get(publish.getTopic().toString());
        if (arrival != null) {
            arrival.complete(null);
        }
    }

    /** Returns a descriptor that selects all detectors. Each number gives a different neighborhood id. */
    private String descriptor(int number) {
        Set<Integer> partitions = detectors.stream()
                .map(id -> Partitions.partitionOf(EntityId.of(id), SplitStack.TOPICS.partitions()))
                .collect(Collectors.toSet());
        assertThat(partitions).hasSizeGreaterThanOrEqualTo(SplitStack.TOPICS.partitions() / 2);
        return "{\"stages\":[{\"references\":[\"" + city.centralZone()
                + "\"],\"categories\":[\"detector\"],\"where\":{\"relation\":\"dwithin\",\"distance\":"
                + (1_000_000 + number) + "}}]}";
    }

    /** Publishes about all detectors at a steady rate, to one subscriber of a neighborhood. */
    private final class Background implements AutoCloseable {
        private final AtomicLong sent = new AtomicLong();
        private final MqttTestClient client;
        private final MqttTestClient subscriber;
        private final Thread thread;
        private volatile boolean stopped;

        Background(int port) {
            client = MqttTestClient.connected(port, "background");
            subscriber = MqttTestClient.connected(port, "background-subscriber");
            subscribe(subscriber, "background/#", descriptor(-2), "background");
            thread = new Thread(this::run, "background");
            thread.start();
        }

        private void run() {
            long interval = TimeUnit.SECONDS.toNanos(1) / BACKGROUND_PER_SECOND;
            long start = System.nanoTime();
            for (long n = 0; !stopped; n++) {
                LockSupport.parkNanos(start + n * interval - System.nanoTime());
                var unused = client.publishAsync("background/x", 0, "x", detectors.get((int) (n % detectors.size())));
                sent.incrementAndGet();
            }
        }

        @Override
        public void close() {
            stopped = true;
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            client.close();
            subscriber.close();
        }
    }
}
