package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.guarantee.PublishLoop;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import io.hereabouts.testkit.oracle.Subscribed;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The main publishers and subscribers of the chaos test, spread over all edges.
 *
 * <p>The subscribers have overlapping neighborhoods and geofences, and a third of them each use QoS 0, 1 and 2. Each
 * edge has one publisher for each QoS. All sessions are persistent. Three quarters of the publications name an entity,
 * and the rest are plain messages. The current {@link FaultWindow} checks the received copies against the oracle.
 */
final class ChaosLoad implements AutoCloseable {

    /** The number of clients on each edge, including the publishers and one client of the {@link FleetCheck}. */
    static final int CLIENTS_PER_EDGE = 20;

    private static final int QOS = 3;
    private static final int PUBLISHERS = QOS * ChaosStack.EDGES;
    private static final int CLIENTS = CLIENTS_PER_EDGE * ChaosStack.EDGES - PUBLISHERS - FleetCheck.CLIENTS;
    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;

    /** The distance between neighboring subscribers, about 1 km. The subscribers are located along the equator. */
    private static final double SPACING_DEGREES = 0.009;

    /** The subscribers are far from the city, whose points locate the messages that have no location of their own. */
    private static final double FIRST_LONGITUDE = 90;

    private static final double FENCE_METRES = 2_500;

    /** If no message has arrived for this long, the QoS 0 copies that are still missing are assumed to be lost. */
    private static final Duration QUIET = Duration.ofSeconds(3);

    private static final long POLL_MILLIS = 100;

    private static final String PLAIN_PREFIX = "plain/";

    /**
     * The number of plain messages in a burst, each with another topic name. They are sent in bursts because only
     * messages that are close in time could be reordered.
     */
    private static final int PLAIN_BURST = 6;

    private static final int PUBLICATIONS_PER_BURST = 4 * PLAIN_BURST;

    private final Oracle oracle;
    private final List<String> entities;
    private final Random random;
    private final List<MqttTestClient> clients = new ArrayList<>();
    private final List<Publisher> publishers = new ArrayList<>();
    private final BitSet[] received = new BitSet[CLIENTS];
    private final AtomicLongArray lateDuplicates = new AtomicLongArray(QOS);
    private final AtomicLongArray plainCopies = new AtomicLongArray(QOS);
    private final AtomicLong late = new AtomicLong();
    private volatile long lastArrival = System.nanoTime();
    private volatile FaultWindow window;
    private int next;

    private ChaosLoad(SeededCity city, long seed, CityClients who, Map<Subscribed, String> subscriptions) {
        this.random = new Random(seed);
        this.entities = who.entities();
        this.oracle = new Oracle(
                city.entities(),
                Stream.concat(
                                subscriptions.keySet().stream(),
                                IntStream.range(0, CLIENTS).mapToObj(ChaosLoad::around))
                        .toList());
        this.window = new FaultWindow(oracle, 0);
        for (int c = 0; c < CLIENTS; c++) {
            received[c] = new BitSet();
            oracle.locate(CityClients.name(c), place(c));
        }
    }

    /** Connects all subscribers and publishers through {@code roaming}, and creates the subscriptions. */
    static ChaosLoad open(SeededCity city, long seed, RoamingClients roaming)
            throws MeasurementException, InterruptedException {
        CityClients who = new CityClients(city, CLIENTS, c -> c / ChaosStack.EDGES % QOS, CityClients.Weight.FULL);
        Map<Subscribed, String> subscriptions = new LinkedHashMap<>(who.subscriptions(ChaosLoad::parsed));
        // Each edge has one subscriber of plain messages at QoS 1 and one at QoS 2.
        for (int c = ChaosStack.EDGES; c < QOS * ChaosStack.EDGES; c++) {
            subscriptions.put(
                    Subscribed.plain(
                            CityClients.name(c), PLAIN_PREFIX + "#", who.qos().applyAsInt(c)),
                    "");
        }
        ChaosLoad load = new ChaosLoad(city, seed, who, subscriptions);
        try {
            for (int c = 0; c < CLIENTS; c++) {
                int number = c;
                load.clients.add(roaming.connect(CityClients.name(c), m -> load.received(number, m), () -> {}));
            }
            for (Map.Entry<Subscribed, String> entry : subscriptions.entrySet()) {
                load.subscribe(entry.getKey(), entry.getValue());
            }
            for (int c = 0; c < CLIENTS; c++) {
                load.locate(c);
            }
            for (int p = 0; p < PUBLISHERS; p++) {
                load.publishers.add(Publisher.connect(roaming, "publisher-" + p, p / ChaosStack.EDGES));
            }
            return load;
        } catch (MeasurementException | RuntimeException | InterruptedException e) {
            load.close();
            throw e;
        }
    }

    private void subscribe(Subscribed s, String descriptor) throws MeasurementException, InterruptedException {
        MqttTestClient client = clients.get(CityClients.number(s.client()));
        if (descriptor.isEmpty()) {
            MqttClients.subscribe(client, s.topicFilter(), s.qos());
        } else {
            MqttClients.subscribe(
                    client,
                    s.topicFilter(),
                    s.qos(),
                    NAMES.neighborhood(),
                    descriptor,
                    NAMES.neighborhoodId(),
                    s.neighborhoodId());
        }
    }

    private static Location place(double number) {
        return new Location(FIRST_LONGITUDE + number * SPACING_DEGREES, 0);
    }

    private static Subscribed around(int client) {
        return Subscribed.fenced(
                CityClients.name(client),
                "#",
                "around",
                new Circle(place(client), FENCE_METRES),
                client / ChaosStack.EDGES % QOS);
    }

    /**
     * Publishes a subscriber's location and subscribes to a geofence around it. This is done only once, because the
     * session must keep both through all faults.
     */
    private void locate(int client) throws MeasurementException, InterruptedException {
        Subscribed wanted = around(client);
        MqttClients.await(
                "publish the location of " + wanted.client(),
                clients.get(client)
                        .async()
                        .publish(MqttPackets.message(
                                "hereabouts/location",
                                MqttQos.AT_LEAST_ONCE,
                                place(client).toString())));
        MqttClients.subscribe(
                clients.get(client),
                wanted.topicFilter(),
                wanted.qos(),
                NAMES.geofence(),
                "AROUND (" + FENCE_METRES + ")",
                NAMES.neighborhoodId(),
                wanted.neighborhoodId());
    }

    private static NeighborhoodDescriptor parsed(String descriptor) {
        try {
            return new DescriptorParser(DescriptorLimits.DEFAULT).parse(descriptor);
        } catch (InvalidDescriptorException e) {
            throw new IllegalStateException(descriptor, e);
        }
    }

    /** Starts and returns a new fault window. No message of the previous window may still be in flight. */
    FaultWindow nextWindow() {
        window = new FaultWindow(oracle, next);
        return window;
    }

    /** Starts publishing on a new thread, until the caller finishes or closes the returned loop. */
    PublishLoop startPublishing(int perSecond) {
        return PublishLoop.start(perSecond, this::publish, window.pending());
    }

    private int publish() {
        settleQos0();
        if (next % PUBLICATIONS_PER_BURST == 0) {
            publishPlainBurst();
            return PLAIN_BURST;
        }
        publishAboutEntity();
        return 1;
    }

    private void publishPlainBurst() {
        Publisher by = publishers.get(next / PUBLICATIONS_PER_BURST % publishers.size());
        for (int topic = 0; topic < PLAIN_BURST; topic++) {
            int number = next++;
            Published publication =
                    new Published(String.valueOf(number), by.name(), PLAIN_PREFIX + topic, null, by.qos());
            window.publishing(publication);
            by.publish(window, number, publication);
        }
    }

    private void publishAboutEntity() {
        int number = next++;
        Publisher by = publishers.get(number % publishers.size());
        Published publication;
        do {
            // An entity sends a location always or never. Otherwise its last fix would locate its other messages, and
            // the oracle cannot know which fix an edge has seen.
            int entity = random.nextInt(entities.size());
            publication = new Published(
                    String.valueOf(number),
                    by.name(),
                    CityClients.topic(random),
                    entities.get(entity),
                    by.qos(),
                    entity % 3 == 0 ? place(random.nextDouble(CLIENTS)) : null,
                    random.nextInt(5) == 0 ? new Circle(place(random.nextDouble(CLIENTS)), 5 * FENCE_METRES) : null);
            // Every QoS 0 publication must have a subscriber. Edges also count a dropped publication that has none, and
            // that count would match no missing copy.
        } while (by.qos() == 0 && oracle.expect(publication).isEmpty());
        FaultWindow current = window;
        current.publishing(publication);
        by.publish(current, number, publication);
    }

    /** Classifies each QoS 0 publication that is older than a second as accepted or in doubt. Thread-safe. */
    private void settleQos0() {
        long now = System.nanoTime();
        publishers.forEach(p -> p.settleQos0(now));
    }

    /**
     * Waits until the outcome of every publication is known, all QoS 1 and 2 copies have arrived, and no message has
     * arrived for 3 s. Publishing must have stopped.
     *
     * @return false if the timeout elapsed first
     */
    boolean awaitSettled(Duration timeout) throws InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        while (System.nanoTime() - end < 0) {
            settleQos0();
            if (publishers.stream().allMatch(Publisher::isDone)
                    && window.isComplete()
                    && System.nanoTime() - lastArrival > QUIET.toNanos()) {
                return true;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        return false;
    }

    private void received(int client, Mqtt5Publish message) {
        lastArrival = System.nanoTime();
        int number = Integer.parseInt(new String(message.getPayloadAsBytes(), StandardCharsets.UTF_8));
        int qos = message.getQos().getCode();
        FaultWindow current = window;
        if (!MqttPackets.propertyValues(message, NAMES.messagesLost()).isEmpty()) {
            current.lossReported(CityClients.name(client));
        }
        if (number < current.first()) {
            if (isNew(client, number)) {
                late.incrementAndGet();
            } else {
                lateDuplicates.incrementAndGet(qos);
            }
            return;
        }
        if (current.delivered(
                number,
                Delivered.of(
                        String.valueOf(number),
                        CityClients.name(client),
                        MqttPackets.propertyValues(message, NAMES.neighborhoodId()),
                        qos),
                String.join(",", MqttPackets.propertyValues(message, NAMES.publicationId())))) {
            isNew(client, number);
            if (message.getTopic().toString().startsWith(PLAIN_PREFIX)) {
                plainCopies.incrementAndGet(qos);
            }
        }
    }

    private boolean isNew(int client, int number) {
        synchronized (received[client]) {
            boolean isNew = !received[client].get(number);
            received[client].set(number);
            return isNew;
        }
    }

    /** Returns the number of copies of plain messages that have arrived with this QoS, without duplicates. */
    long plainCopies(int qos) {
        return plainCopies.get(qos);
    }

    /** Returns the number of publications so far, in all fault windows. */
    int published() {
        return next;
    }

    /**
     * Returns the number of copies that first arrived after their fault window was closed. These copies were counted as
     * dropped, or belong to publications that were never acknowledged.
     */
    long lateCopies() {
        return late.get();
    }

    /** Returns the number of duplicates with this QoS that arrived after their fault window was closed. */
    long lateDuplicates(int qos) {
        return lateDuplicates.get(qos);
    }

    @Override
    public void close() {
        publishers.forEach(Publisher::close);
        clients.forEach(MqttTestClient::close);
    }
}
