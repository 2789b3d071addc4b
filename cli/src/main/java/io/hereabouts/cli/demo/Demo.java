package io.hereabouts.cli.demo;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.guarantee.DeliveryAccounting;
import io.hereabouts.testkit.guarantee.Guarantees;
import io.hereabouts.testkit.guarantee.NoDeliveryOutsideFilter;
import io.hereabouts.testkit.guarantee.NoDuplicateDelivery;
import io.hereabouts.testkit.guarantee.PerEntityOrder;
import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import io.hereabouts.testkit.oracle.Subscribed;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * The scenario of {@code hereabouts demo}. The traffic detectors of a generated town publish readings, which three
 * clients receive by neighborhood and one by a plain topic filter. At the end, the deliveries are compared with those
 * that a brute-force oracle expects. {@link DemoBuses} run at the same time.
 */
public final class Demo {

    private static final String PUBLISHER = "detectors";
    static final String TOPIC = "traffic/readings";
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

    /** The descriptor that selects the detectors in the central zone. */
    private static final String ONE_STAGE =
            """
            {"stages": [{"references": ["zone/1"], "categories": ["detector"], "where": {"relation": "coveredBy"}}]}""";

    /** The descriptor that selects the detectors within 40 m of the major roads that cross the central zone. */
    private static final String TWO_STAGES =
            """
            {"stages": [
              {"references": ["zone/1"], "categories": ["road/major"], "where": {"relation": "crosses"}},
              {"from": [0], "categories": ["detector"], "where": {"relation": "dwithin", "distance": 40}}
            ],
            "select": [1]}""";

    /** The descriptor that selects the detectors within 400 m of the central zone, but outside it. */
    private static final String BOOLEAN =
            """
            {"stages": [
              {"references": ["zone/1"],
               "categories": ["detector"],
               "where": {"and": [{"relation": "dwithin", "distance": 400}, {"not": {"relation": "coveredBy"}}]}}
            ]}""";

    private final Town town;
    private final String host;
    private final int port;
    private final int rate;
    private final MeterRegistry metrics;
    private final Consumer<String> print;
    private final Consumer<String> trace;
    private final List<DemoSubscriber> subscribers = new ArrayList<>();
    private final DeliveryAccounting accounting = new DeliveryAccounting();
    private final Semaphore arrivals = new Semaphore(0);
    private final AtomicLong published = new AtomicLong();
    private final Map<String, Long> expected = new TreeMap<>();

    /**
     * Prepares a demo against a running edge whose world model contains this town.
     *
     * @param rate the readings per second of all detectors together, at least 1
     * @param metrics the edge's registry, from which the counts of dropped messages are read
     * @param print receives each line of the final table
     * @param trace receives a line for each subscription and each delivery, from several threads
     */
    public Demo(
            Town town,
            String host,
            int port,
            int rate,
            MeterRegistry metrics,
            Consumer<String> print,
            Consumer<String> trace) {
        this.town = town;
        this.host = host;
        this.port = port;
        this.rate = rate;
        this.metrics = metrics;
        this.print = print;
        this.trace = trace;
    }

    /**
     * Writes the tracker file for the town: collections of the stops and of the depot, and a rule for silent buses.
     *
     * @return the new file, {@code tracker.yaml} in the directory
     */
    public static Path writeTrackerFile(Path directory) throws IOException {
        try (InputStream in = Objects.requireNonNull(Demo.class.getResourceAsStream("tracker.yaml"))) {
            return Files.write(directory.resolve("tracker.yaml"), in.readAllBytes());
        }
    }

    /**
     * Runs the demo until the duration has elapsed or {@code end} is counted down, and then prints a table of the
     * results.
     *
     * @return true if every expected message arrived exactly once or was counted as dropped, and no other message
     *     arrived
     */
    public boolean run(Duration duration, CountDownLatch end) throws InterruptedException {
        // The buses start first, so that the map shows them as early as possible.
        DemoBuses buses = new DemoBuses(town, host, port);
        buses.start(trace);
        DemoBuses.Totals events;
        Guarantees guarantees;
        try {
            guarantees = runDetectors(duration, end);
        } finally {
            events = buses.stop(IDLE_TIMEOUT);
        }
        awaitDeliveries();
        subscribers.forEach(DemoSubscriber::stop);
        return report(guarantees, events);
    }

    private Guarantees runDetectors(Duration duration, CountDownLatch end) throws InterruptedException {
        subscribers.add(neighborhood("one-stage", ONE_STAGE));
        subscribers.add(neighborhood("two-stage", TWO_STAGES));
        subscribers.add(neighborhood("boolean", BOOLEAN));
        subscribers.add(new DemoSubscriber(Subscribed.plain("plain", "traffic/#", 1), null, host, port));
        List<Subscribed> subscriptions =
                subscribers.stream().map(DemoSubscriber::subscription).toList();
        Oracle oracle = new Oracle(town.entities(), subscriptions);
        Guarantees guarantees = Guarantees.watching(
                oracle, accounting, NoDuplicateDelivery.strict(), new PerEntityOrder(), new NoDeliveryOutsideFilter());
        for (DemoSubscriber subscriber : subscribers) {
            subscriber.start(guarantees, line -> {
                trace.accept(line);
                arrivals.release();
            });
            trace.accept("subscribed " + subscriber.subscription().client());
        }
        publish(duration, end, oracle, guarantees);
        return guarantees;
    }

    private DemoSubscriber neighborhood(String name, String descriptor) {
        try {
            Subscribed subscription = Subscribed.neighborhood(
                    name, "traffic/#", name, new DescriptorParser(DescriptorLimits.DEFAULT).parse(descriptor), 1);
            return new DemoSubscriber(subscription, descriptor, host, port);
        } catch (InvalidDescriptorException e) {
            throw new IllegalStateException("Invalid built-in descriptor of the demo: " + name, e);
        }
    }

    private void publish(Duration duration, CountDownLatch end, Oracle oracle, Guarantees guarantees)
            throws InterruptedException {
        Random random = new Random(Town.DEFAULT_SEED);
        List<PhysicalEntity> detectors = new ArrayList<>(town.all("detector"));
        Collections.shuffle(detectors, random);
        Mqtt5AsyncClient client = Mqtt5Client.builder()
                .identifier(PUBLISHER)
                .serverHost(host)
                .serverPort(port)
                .buildAsync();
        client.connect().join();
        List<CompletableFuture<?>> acks = new ArrayList<>();
        long start = System.nanoTime();
        long interval = TimeUnit.SECONDS.toNanos(1) / rate;
        for (long n = 1; n * interval < duration.toNanos(); n++) {
            long wait = start + n * interval - System.nanoTime();
            if (end.await(Math.max(0, wait), TimeUnit.NANOSECONDS)) {
                break;
            }
            int turn = (int) (n % detectors.size());
            PhysicalEntity entity = detectors.get(turn);
            // Traffic density follows a sine wave of about four minutes, with a different phase at each detector. Dense
            // traffic is slow.
            double density = 0.5 + 0.4 * Math.sin(turn + n / (40.0 * rate)) + random.nextDouble(-0.1, 0.1);
            Reading reading = new Reading(String.valueOf(n), (int) (40 * density), (int) (60 - 45 * density));
            acks.removeIf(CompletableFuture::isDone);
            acks.add(send(client, reading, entity, oracle, guarantees));
        }
        CompletableFuture.allOf(acks.toArray(CompletableFuture[]::new))
                .exceptionally(e -> null)
                .join();
        client.disconnect().exceptionally(e -> null).join();
    }

    private CompletableFuture<?> send(
            Mqtt5AsyncClient client, Reading reading, PhysicalEntity detector, Oracle oracle, Guarantees guarantees) {
        String entity = detector.id().value();
        Published publication = new Published(reading.id(), PUBLISHER, TOPIC, entity, 1);
        for (Expected copy : oracle.expect(publication)) {
            expected.merge(copy.client(), 1L, Long::sum);
        }
        guarantees.publishing(publication);
        published.incrementAndGet();
        // A detector sends no location, because its position is in the world model and it never enters a geofence.
        return client.publish(Mqtt5Publish.builder()
                        .topic(TOPIC)
                        .qos(MqttQos.AT_LEAST_ONCE)
                        .payload(reading.payload())
                        .userProperties(Mqtt5UserProperties.builder()
                                .add(UserPropertyNames.DEFAULT.entity(), entity)
                                .build())
                        .build())
                .thenAccept(result -> guarantees.acknowledged(reading.id()));
    }

    /** Waits until all expected deliveries have arrived, or until none has arrived for 10 s. */
    private void awaitDeliveries() throws InterruptedException {
        long total = expected.values().stream().mapToLong(Long::longValue).sum();
        boolean coming = true;
        while (coming && delivered() < total) {
            coming = arrivals.tryAcquire(IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
        arrivals.drainPermits();
    }

    private long delivered() {
        return subscribers.stream().mapToLong(DemoSubscriber::delivered).sum();
    }

    private boolean report(Guarantees guarantees, DemoBuses.Totals events) {
        for (Counter counter :
                metrics.find("hereabouts.edge.dropped").tag("qos", "1").counters()) {
            if (counter.count() > 0) {
                accounting.droppedByCount(String.valueOf(counter.getId().getTag("reason")), 1, (long) counter.count());
            }
        }
        DeliveryAccounting.Totals totals = accounting.totals(1);
        print.accept("");
        print.accept(String.format("%-12s %9s %9s %9s", "subscriber", "published", "expected", "delivered"));
        for (DemoSubscriber s : subscribers) {
            print.accept(String.format(
                    "%-12s %9d %9d %9d",
                    s.subscription().client(),
                    published.get(),
                    expected.getOrDefault(s.subscription().client(), 0L),
                    s.delivered()));
        }
        print.accept(String.format(
                "%-12s %9d %9d %9d", DemoBuses.SUBSCRIBER, events.published(), events.expected(), events.delivered()));
        print.accept("dropped by reason: " + (totals.droppedTotal() == 0 ? "none" : totals));
        List<String> violations = new ArrayList<>(guarantees.violations());
        if (!events.isExact()) {
            violations.add("the depot's events differ from where the buses drove");
        }
        violations.forEach(print);
        print.accept(violations.isEmpty() ? "all invariants hold" : "invariants are VIOLATED");
        return violations.isEmpty();
    }
}
