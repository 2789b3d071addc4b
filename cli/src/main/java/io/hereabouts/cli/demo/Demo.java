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
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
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
    static final String ONE_STAGE = """
            {"stages": [{"references": ["zone/1"], "categories": ["detector"], "where": {"relation": "coveredBy"}}]}""";

    /** The descriptor that selects the detectors within 40 m of the major roads that cross the central zone. */
    static final String TWO_STAGES = """
            {"stages": [
              {"references": ["zone/1"], "categories": ["road/major"], "where": {"relation": "crosses"}},
              {"from": [0], "categories": ["detector"], "where": {"relation": "dwithin", "distance": 40}}
            ],
            "select": [1]}""";

    /** The descriptor that selects the detectors within 400 m of the central zone, but outside it. */
    static final String BOOLEAN = """
            {"stages": [
              {"references": ["zone/1"],
               "categories": ["detector"],
               "where": {"and": [{"relation": "dwithin", "distance": 400}, {"not": {"relation": "coveredBy"}}]}}
            ]}""";

    private final Town town;
    private final Mqtt5ClientBuilder edge;
    private final int rate;
    private final Consumer<String> trace;
    private final List<DemoSubscriber> subscribers = new ArrayList<>();
    private final Semaphore arrivals = new Semaphore(0);
    private long published;

    /**
     * Prepares a demo against a running edge whose world model contains this town.
     *
     * @param rate the readings per second of all detectors together, at least 1
     * @param trace receives a line for each subscription and each delivery, from several threads
     */
    public Demo(Town town, String host, int port, int rate, Consumer<String> trace) {
        this.town = town;
        this.edge = Mqtt5Client.builder().serverHost(host).serverPort(port);
        this.rate = rate;
        this.trace = trace;
    }

    /** Returns the document of rules for the town. */
    public static String rules() throws IOException {
        try (InputStream in = Objects.requireNonNull(Demo.class.getResourceAsStream("rules.yaml"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /**
     * What the demo's own subscribers have received. Other clients of the edge have no part in it.
     *
     * @param table the lines for the user
     * @param isExact whether every expected message arrived exactly once, and no other message arrived
     */
    public record Report(List<String> table, boolean isExact) {}

    /** Runs the demo until the duration has elapsed or {@code end} is counted down. */
    public Report run(Duration duration, CountDownLatch end) throws InterruptedException {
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

    private Report report(DemoBuses.Totals events) {
        List<String> table = new ArrayList<>();
        List<String> violations = new ArrayList<>();
        table.add("");
        table.add(String.format(ROW, "subscriber", "published", "expected", "delivered"));
        for (DemoSubscriber subscriber : subscribers) {
            ReadingCheck check = subscriber.check();
            table.add(String.format(ROW, subscriber.name(), published, check.expected(), check.delivered()));
            check.violations().forEach(violation -> violations.add(subscriber.name() + ": " + violation));
        }
        table.add(String.format(ROW, DemoBuses.SUBSCRIBER, events.published(), events.expected(), events.delivered()));
        if (missing() > 0) {
            violations.add(missing() + " readings are missing");
        }
        if (!events.isExact()) {
            violations.add("the depot's events differ from where the buses drove");
        }
        table.addAll(violations);
        table.add(violations.isEmpty() ? "all invariants hold" : "invariants are VIOLATED");
        return new Report(table, violations.isEmpty());
    }
}
