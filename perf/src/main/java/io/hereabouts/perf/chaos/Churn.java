package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.Limit;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.writing.WorldTarget;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.GeometryFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a soak run that keeps replacing clients and entities, one of each per round, on its own thread.
 *
 * <p>The number of clients and entities stays constant, but client ids, descriptors, geofences, shared subscription
 * groups and the ids in the world model are not reused. A process that keeps data about past ones therefore grows,
 * which reveals the leak. No message of the churn is delivered to the clients of a {@link ChaosLoad} or a
 * {@link FleetCheck}. Thread-safe.
 */
final class Churn implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Churn.class);
    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final GeometryFactory GEOMETRY = new GeometryFactory();

    /**
     * The time between the starts of two rounds. The rate is fixed, because what routers and Kafka keep of the last ten
     * minutes is proportional to it. In that time, the resolver's log of 1,000 world versions also fills.
     */
    private static final long ROUND_MILLIS = 600;

    private static final int CLIENTS = 30;
    private static final int KIOSKS = 100;
    private static final long SESSION_SECONDS = 20;
    private static final double MAX_FAILED_PERCENT = 1;

    /**
     * The number of different topic names and entity ids that the clients publish with. These names are reused, because
     * the latest state keeps each entity for 30 days, so new names would look like a leak.
     */
    private static final int PUBLISHED_NAMES = 200;

    /** The ways in which a client of the churn ends its connection and its session. */
    private enum Departure {
        UNSUBSCRIBES,
        LETS_ITS_SESSION_EXPIRE,
        LEAVES_ITS_WILL,
        IS_TAKEN_OVER_ON_THE_OTHER_EDGE
    }

    private record Visitor(int number, MqttTestClient client) {}

    private final SeededCity city;
    private final Envelope streets = new Envelope();
    private final List<MqttAddress> edges;
    private final WorldTarget world;
    private final Random random;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Deque<Visitor> visitors = new ArrayDeque<>();
    private final AtomicLong rounds = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();
    private final AtomicLong received = new AtomicLong();
    private int next;

    /** Opens the stack's world model for writing. The rounds begin with {@link #start}. */
    Churn(ChaosStack stack, SeededCity city, long seed) throws MeasurementException {
        this.city = city;
        this.edges = stack.addresses();
        this.random = new Random(seed);
        city.entities()
                .forEach(entity -> streets.expandToInclude(entity.geometry().getEnvelopeInternal()));
        Wiring wiring = stack.wiring();
        try {
            this.world = wiring.worldTarget();
        } catch (WorldUnavailableException e) {
            throw new MeasurementException("cannot open the world", e);
        }
    }

    void start() {
        var _ = thread.scheduleAtFixedRate(this::round, 0, ROUND_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns the number of rounds that have succeeded so far. */
    long rounds() {
        return rounds.get();
    }

    /**
     * Changes the world model and replaces one client. A failed round is only counted, because an edge on a busy
     * machine may refuse a packet.
     */
    private void round() {
        int number = next++;
        try {
            changeWorld(number);
            while (visitors.size() >= CLIENTS) {
                leave(visitors.removeFirst());
            }
            arrive(number);
            rounds.incrementAndGet();
        } catch (WorldUnavailableException | RuntimeException e) {
            if (!thread.isShutdown()) {
                failures.incrementAndGet();
                LOG.warn("Round {} of the churn failed: {}", number, e.toString());
            }
        }
    }

    /** Adds one entity, a kiosk, to the world model. Once there are enough kiosks, also moves one and deletes one. */
    private void changeWorld(int number) throws WorldUnavailableException {
        world.upsert(kiosk(number));
        if (number >= KIOSKS) {
            world.upsert(kiosk(number - KIOSKS / 2));
            world.delete(kioskId(number - KIOSKS));
        }
        world.finish();
    }

    private PhysicalEntity kiosk(int number) {
        Location at = anywhere();
        return new PhysicalEntity(
                kioskId(number),
                GEOMETRY.createPoint(new Coordinate(at.lon(), at.lat())),
                new TreeSet<>(Set.of(Category.of("kiosk"))));
    }

    private static EntityId kioskId(int number) {
        return EntityId.of("kiosk/" + number);
    }

    private void arrive(int number) {
        MqttTestClient client = client(number, number % edges.size());
        visitors.add(new Visitor(number, client));
        MqttQos qos = MqttPackets.qos(random.nextInt(3));
        client.blocking()
                .connectWith()
                .sessionExpiryInterval(SESSION_SECONDS)
                .userProperties(
                        MqttPackets.userProperties(NAMES.location(), anywhere().toString()))
                .willPublish(about(number, "wills/", "gone"))
                .send();
        String descriptor = "{\"stages\":[{\"references\":[\"zone/" + (1 + random.nextInt(city.size() * city.size()))
                + "\"],\"categories\":[\"detector\",\"kiosk\"],\"where\":{\"relation\":\"dwithin\",\"distance\":"
                + random.nextDouble(100, 500) + "}}]}";
        client.subscribe("traffic/#", qos, NAMES.neighborhood(), descriptor);
        String circle = GeofenceCodec.write(new Circle(anywhere(), random.nextDouble(500, 2_000)));
        client.subscribe("fleet/#", qos, NAMES.geofence(), circle, NAMES.detect(), "enter,exit");
        client.subscribe(
                "visitors/#",
                qos,
                NAMES.geofence(),
                "AROUND (" + random.nextInt(500, 2_000) + ")",
                NAMES.contentFilter(),
                "payload != " + number);
        client.subscribe("$share/group-" + number / 3 + "/wills/#", MqttQos.AT_LEAST_ONCE);
        client.publish("hereabouts/location", MqttQos.AT_LEAST_ONCE, anywhere().toString());
        retain(client, number, String.valueOf(number));
    }

    private void leave(Visitor visitor) {
        int number = visitor.number();
        try (MqttTestClient client = visitor.client()) {
            if (!client.isConnected()) {
                throw new IllegalStateException(
                        "the leaving client was already disconnected: " + client.disconnectCause());
            }
            retain(client, number, "");
            switch (Departure.values()[random.nextInt(Departure.values().length)]) {
                case UNSUBSCRIBES -> {
                    for (String filter : List.of("traffic/#", "fleet/#", "visitors/#")) {
                        client.blocking().unsubscribeWith().topicFilter(filter).send();
                    }
                    client.endSession();
                }
                case LETS_ITS_SESSION_EXPIRE -> client.disconnect();
                case LEAVES_ITS_WILL ->
                    client.blocking()
                            .disconnectWith()
                            .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                            .send();
                case IS_TAKEN_OVER_ON_THE_OTHER_EDGE -> {
                    try (MqttTestClient successor = client(number, (number + 1) % edges.size())) {
                        if (!successor.resumeSession(SESSION_SECONDS)) {
                            throw new IllegalStateException("the client that took over got Session Present 0");
                        }
                    }
                }
            }
        }
    }

    private MqttTestClient client(int number, int edge) {
        return BenchmarkUser.builder(edges.get(edge), "visitor-" + number, message -> received.incrementAndGet())
                .build();
    }

    private void retain(MqttTestClient client, int number, String payload) {
        client.blocking()
                .publish(about(number, "visitors/", payload)
                        .extend()
                        .retain(true)
                        .build());
    }

    private Mqtt5Publish about(int number, String topicPrefix, String payload) {
        return MqttPackets.message(
                topicPrefix + number % PUBLISHED_NAMES,
                MqttQos.AT_LEAST_ONCE,
                payload,
                NAMES.entity(),
                "visitor/" + number % PUBLISHED_NAMES,
                NAMES.location(),
                anywhere().toString());
    }

    private Location anywhere() {
        return new Location(
                random.nextDouble(streets.getMinX(), streets.getMaxX()),
                random.nextDouble(streets.getMinY(), streets.getMaxY()));
    }

    void report(Result.Builder result) {
        result.figure(Measurement.single("churn, clients and world versions", "", (double) rounds.get()))
                .figure(Measurement.single("churn, received", "copies", (double) received.get()))
                .limit(failedRounds(failures.get(), rounds.get()));
    }

    /**
     * Returns the limit of 1 % for the rounds that fail. The limit is also exceeded if there was no round at all.
     */
    static Limit failedRounds(long failed, long succeeded) {
        double percent = failed + succeeded == 0 ? 100 : 100.0 * failed / (failed + succeeded);
        return new Limit("churn, failed rounds", "%", MAX_FAILED_PERCENT, percent);
    }

    @Override
    public void close() {
        thread.shutdown();
        try {
            if (thread.awaitTermination(1, TimeUnit.MINUTES)) {
                visitors.forEach(visitor -> visitor.client().close());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            thread.shutdownNow();
            world.close();
        }
    }
}
