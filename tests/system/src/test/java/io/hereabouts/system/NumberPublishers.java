package io.hereabouts.system;

import static io.hereabouts.system.RetainedClient.publication;
import static io.hereabouts.system.ZoneEdges.SENSORS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;

/**
 * Runs one publisher for each sensor of a zone, half of them on each edge. Each publishes the retained messages 0, 1, 2
 * and so on. The first half of the sensors publish without pause. The others publish one number for each new
 * subscriber, so that their retained message is seldom replaced during a SUBSCRIBE.
 */
final class NumberPublishers {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final int IN_FLIGHT = 20;

    private final ZoneEdges edges;
    private final String topic;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicIntegerArray sent = new AtomicIntegerArray(SENSORS);
    private final AtomicInteger subscribers = new AtomicInteger();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final List<String> failures = new CopyOnWriteArrayList<>();

    private NumberPublishers(ZoneEdges edges, String topic) {
        this.edges = edges;
        this.topic = topic;
    }

    /** Starts the publishers, which run until {@link #finish} is called. */
    static NumberPublishers start(ZoneEdges edges, String topic) {
        NumberPublishers publishers = new NumberPublishers(edges, topic);
        for (int i = 0; i < SENSORS; i++) {
            int sensor = i;
            publishers.threads.add(new Thread(() -> publishers.publish(sensor), "publisher-" + sensor));
        }
        publishers.threads.forEach(Thread::start);
        return publishers;
    }

    /** Returns the next number to be sent, for each sensor. */
    int[] next() {
        return IntStream.range(0, SENSORS).map(sent::get).toArray();
    }

    /**
     * Reports that one more subscriber has received its SUBACK, which lets the slow publishers send their next number.
     */
    void subscribed() {
        subscribers.incrementAndGet();
    }

    /** Stops the publishers, waits for all acknowledgements, and returns the last number of each sensor. */
    int[] finish() throws InterruptedException {
        stopped.set(true);
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(failures).isEmpty();
        return IntStream.of(next()).map(next -> next - 1).toArray();
    }

    private void publish(int sensor) {
        Semaphore inFlight = new Semaphore(IN_FLIGHT);
        try (RetainedClient publisher = sensor % 2 == 0 ? edges.east() : edges.west()) {
            for (int number = 0; !stopped.get(); number++) {
                inFlight.acquire();
                if (sensor >= SENSORS / 2) {
                    int turn = number;
                    await().atMost(LONG)
                            .pollInterval(Duration.ofMillis(5))
                            .until(() -> stopped.get() || subscribers.get() >= turn);
                }
                sent.incrementAndGet(sensor);
                var _ = publisher
                        .send(publication(topic, 1, String.valueOf(number), "sensor/" + sensor)
                                .retain(true)
                                .build())
                        .whenComplete((ok, failure) -> {
                            if (failure != null) {
                                failures.add(failure.toString());
                            }
                            inFlight.release();
                        });
            }
            inFlight.acquire(IN_FLIGHT);
        } catch (InterruptedException e) {
            failures.add(e.toString());
        }
    }
}
