package io.hereabouts.cli.demo;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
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
import java.util.function.Consumer;

/**
 * The scenario of {@code hereabouts demo}. The traffic detectors of a generated town publish readings, which three
 * clients receive by neighborhood and one by a plain topic filter. At the end, the deliveries are compared with the
 * readings that each subscriber expects. {@link DemoBuses} run at the same time.
 */
public final class Demo {

    private static final String PUBLISHER = "detectors";
    static final String TOPIC = "traffic/readings";
    private static final String ROW = "%-12s %9s %9s %9s";
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

    /** The descriptor that selects the detectors in the central zone. */
    static final String ONE_STAGE =
            """
            {"stages": [{"references": ["zone/1"], "categories": ["detector"], "where": {"relation": "coveredBy"}}]}""";

    /** The descriptor that selects the detectors within 40 m of the major roads that cross the central zone. */
    static final String TWO_STAGES =
            """
            {"stages": [
              {"references": ["zone/1"], "categories": ["road/major"], "where": {"relation": "crosses"}},
              {"from": [0], "categories": ["detector"], "where": {"relation": "dwithin", "distance": 40}}
            ],
            "select": [1]}""";

    /** The descriptor that selects the detectors within 400 m of the central zone, but outside it. */
    static final String BOOLEAN =
            """
            {"stages": [
              {"references": ["zone/1"],
               "categories": ["detector"],
               "where": {"and": [{"relation": "dwithin", "distance": 400}, {"not": {"relation": "coveredBy"}}]}}
            ]}""";

    private final Town town;
    private final Mqtt5ClientBuilder edge;
    private final int rate;
    private final MeterRegistry metrics;
    private final Consumer<String> print;
    private final Consumer<String> trace;
    private final List<DemoSubscriber> subscribers = new ArrayList<>();
    private final Semaphore arrivals = new Semaphore(0);
    private long published;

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
        this.edge = Mqtt5Client.builder().serverHost(host).serverPort(port);
        this.rate = rate;
        this.metrics = metrics;
        this.print = print;
        this.trace = trace;
    }

    /** Returns the document of rules for the town. */
    public static String rules() throws IOException {
        try (InputStream in = Objects.requireNonNull(Demo.class.getResourceAsStream("rules.yaml"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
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
        DemoBuses buses = new DemoBuses(town, edge);
        buses.start(trace);
        DemoBuses.Totals events;
        try {
            subscribe();
            publish(duration, end);
        } finally {
            events = buses.stop(IDLE_TIMEOUT);
        }
        awaitDeliveries();
        subscribers.forEach(DemoSubscriber::stop);
        return report(events);
    }

    private void subscribe() {
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT)) {
            world.apply(ChangeSet.upsert(town.entities()));
            subscribers.add(DemoSubscriber.neighborhood(edge, "one-stage", ONE_STAGE, world));
            subscribers.add(DemoSubscriber.neighborhood(edge, "two-stage", TWO_STAGES, world));
            subscribers.add(DemoSubscriber.neighborhood(edge, "boolean", BOOLEAN, world));
        }
        subscribers.add(DemoSubscriber.plain(edge, "plain"));
        for (DemoSubscriber subscriber : subscribers) {
            subscriber.start(line -> {
                trace.accept(line);
                arrivals.release();
            });
            trace.accept("subscribed " + subscriber.name());
        }
    }

    private void publish(Duration duration, CountDownLatch end) throws InterruptedException {
        Random random = new Random(Town.DEFAULT_SEED);
        List<PhysicalEntity> detectors = new ArrayList<>(town.all("detector"));
        Collections.shuffle(detectors, random);
        List<String> streets = detectors.stream().map(Demo::street).distinct().toList();
        Mqtt5AsyncClient client = edge.identifier(PUBLISHER).buildAsync();
        client.connect().join();
        List<CompletableFuture<?>> acks = new ArrayList<>();
        long start = System.nanoTime();
        long interval = TimeUnit.SECONDS.toNanos(1) / rate;
        for (long n = 1; n * interval < duration.toNanos(); n++) {
            long wait = start + n * interval - System.nanoTime();
            if (end.await(Math.max(0, wait), TimeUnit.NANOSECONDS)) {
                break;
            }
            PhysicalEntity entity = detectors.get((int) (n % detectors.size()));
            // Traffic density follows a sine wave of about four minutes, with a different phase on each street. Dense
            // traffic is slow, so there is always a jam somewhere.
            double phase = 2 * Math.PI * streets.indexOf(street(entity)) / streets.size();
            double density = 0.5 + 0.4 * Math.sin(phase + n / (40.0 * rate)) + random.nextDouble(-0.1, 0.1);
            DetectorReading reading =
                    new DetectorReading(String.valueOf(n), (int) (40 * density), (int) (60 - 55 * density));
            acks.removeIf(CompletableFuture::isDone);
            acks.add(send(client, reading, entity));
        }
        CompletableFuture.allOf(acks.toArray(CompletableFuture[]::new))
                .exceptionally(e -> null)
                .join();
        client.disconnect().exceptionally(e -> null).join();
    }

    private static String street(PhysicalEntity detector) {
        return detector.properties().values().getOrDefault("street", "");
    }

    private CompletableFuture<?> send(Mqtt5AsyncClient client, DetectorReading reading, PhysicalEntity detector) {
        subscribers.forEach(subscriber -> subscriber.publishing(detector.id(), reading));
        published++;
        // A detector sends no location, because its position is in the world model and it never enters a geofence.
        return client.publishWith()
                .topic(TOPIC)
                .qos(MqttQos.AT_LEAST_ONCE)
                .payload(reading.payload())
                .userProperties()
                .add(UserPropertyNames.DEFAULT.entity(), detector.id().value())
                .applyUserProperties()
                .send();
    }

    /** Waits until all expected deliveries have arrived, or until none has arrived for 10 s. */
    private void awaitDeliveries() throws InterruptedException {
        boolean coming = true;
        while (coming && missing() > 0) {
            coming = arrivals.tryAcquire(IDLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private long missing() {
        return subscribers.stream()
                .map(DemoSubscriber::check)
                .mapToLong(check -> check.expected() - check.delivered())
                .sum();
    }

    private Map<String, Long> dropsByReason() {
        Map<String, Long> drops = new TreeMap<>();
        for (Counter counter :
                metrics.find("hereabouts.edge.dropped").tag("qos", "1").counters()) {
            if (counter.count() > 0) {
                drops.merge(String.valueOf(counter.getId().getTag("reason")), (long) counter.count(), Long::sum);
            }
        }
        return drops;
    }

    private boolean report(DemoBuses.Totals events) {
        List<String> violations = new ArrayList<>();
        print.accept("");
        print.accept(String.format(ROW, "subscriber", "published", "expected", "delivered"));
        for (DemoSubscriber subscriber : subscribers) {
            ReadingCheck check = subscriber.check();
            print.accept(String.format(ROW, subscriber.name(), published, check.expected(), check.delivered()));
            check.violations().forEach(violation -> violations.add(subscriber.name() + ": " + violation));
        }
        print.accept(
                String.format(ROW, DemoBuses.SUBSCRIBER, events.published(), events.expected(), events.delivered()));
        Map<String, Long> drops = dropsByReason();
        print.accept("dropped by reason: " + (drops.isEmpty() ? "none" : drops));
        long dropped = drops.values().stream().mapToLong(Long::longValue).sum();
        if (missing() != dropped) {
            violations.add(missing() + " readings are missing, but the edge has counted " + dropped + " drops");
        }
        if (!events.isExact()) {
            violations.add("the depot's events differ from where the buses drove");
        }
        violations.forEach(print);
        print.accept(violations.isEmpty() ? "all invariants hold" : "invariants are VIOLATED");
        return violations.isEmpty();
    }
}
