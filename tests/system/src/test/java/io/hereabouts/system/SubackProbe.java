package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.entity.Category;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Checks the rule "SUBACK means active" in the background, while a test injects faults. In each round, one client
 * subscribes, and another client publishes from the callback of the SUBACK. If the PUBLISH is acknowledged too, the
 * message must arrive. A round in which the edge refuses either packet proves nothing, and is not counted.
 */
final class SubackProbe implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);
    private static final int MIN_ROUNDS = 10;

    private final SeededCity city;
    private final List<String> detectors;
    private final MqttTestClient subscriber;
    private final MqttTestClient publisher;
    private final AtomicInteger checked = new AtomicInteger();
    private final CompletableFuture<Void> rounds;
    private volatile boolean stopped;

    SubackProbe(SeededCity city, int subscriberPort, int publisherPort) {
        this.city = city;
        this.detectors = city.entities().stream()
                .filter(entity -> entity.isA(Category.of("detector")))
                .map(entity -> entity.id().value())
                .toList();
        this.subscriber = connect(subscriberPort, "probe-subscriber");
        this.publisher = connect(publisherPort, "probe-publisher");
        this.rounds = Background.run(() -> {
            for (int round = 0; !stopped; round++) {
                probe(round);
            }
        });
    }

    private static MqttTestClient connect(int port, String id) {
        MqttTestClient client = MqttTestClient.builder(port, id).reconnecting().build();
        client.resumeSession(3_600);
        return client;
    }

    private void probe(int round) {
        String id = UUID.randomUUID().toString();
        String topic = "probe/" + id;
        String entity = detectors.get(round % detectors.size());
        Ack ack = subscribe(topic, round)
                .thenCompose(suback -> suback.refused()
                        ? CompletableFuture.completedFuture(suback)
                        : publisher.publishAsync(topic, 1, id, entity))
                .join();
        if (ack.refused()) {
            LockSupport.parkNanos(RETRY_PAUSE.toNanos());
        } else {
            await("the message that was published after SUBACK " + round)
                    .atMost(TIMEOUT)
                    .until(() -> subscriber.payloads().contains(id));
            checked.incrementAndGet();
        }
        subscriber
                .async()
                .unsubscribeWith()
                .topicFilter(topic)
                .send()
                .handle((unsuback, failure) -> round)
                .join();
    }

    /** Subscribes in turn to a new neighborhood, to a neighborhood that is resolved already, and without one. */
    private CompletableFuture<Ack> subscribe(String topic, int round) {
        return switch (round % 3) {
            case 0 -> subscriber.subscribeAsync(topic, 1, allDetectors(round), "new");
            case 1 -> subscriber.subscribeAsync(topic, 1, allDetectors(0), "known");
            default -> subscriber.subscribeAsync(topic, 1);
        };
    }

    /** Returns a descriptor that selects all detectors. Each number gives a different neighborhood id. */
    private String allDetectors(int number) {
        return "{\"stages\":[{\"references\":[\"" + city.centralZone()
                + "\"],\"categories\":[\"detector\"],\"where\":{\"relation\":\"dwithin\",\"distance\":"
                + (100_000 + number) + "}}]}";
    }

    /** Stops probing once enough rounds have been checked, and fails if a message was missed. */
    void verify() {
        await().atMost(TIMEOUT).until(() -> checked.get() >= MIN_ROUNDS || rounds.isDone());
        stopped = true;
        assertThat(rounds).succeedsWithin(TIMEOUT.multipliedBy(2));
    }

    @Override
    public void close() {
        stopped = true;
        subscriber.close();
        publisher.close();
    }
}
