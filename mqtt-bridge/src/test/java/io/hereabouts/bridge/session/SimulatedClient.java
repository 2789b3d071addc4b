package io.hereabouts.bridge.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.subscription.Subscribing;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.avro.AdmissionMethod;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated MQTT 5 client with a persistent session. It follows the protocol and records the messages that it
 * receives.
 */
final class SimulatedClient {

    static final long WILL_DELAY_SECONDS = 120;

    /**
     * A CONNACK that the client has received.
     *
     * @param offset the end offset of the partition to which wills are published, at the time when the edge sent the
     *     CONNACK
     */
    record Connack(ClientConnection.Request request, int offset) {}

    final String id;
    final List<Connack> connacks = new ArrayList<>();
    final List<ReasonCode> refusals = new ArrayList<>();

    /** For each subscribed topic name, the end offsets of {@code publications} at the time of the SUBACK. */
    final Map<String, int[]> subscribed = new LinkedHashMap<>();

    /** The payloads that the client has passed to its application. */
    final List<String> received = new ArrayList<>();

    /** The payloads of the client's own QoS 2 publications for which it has received the PUBCOMP. */
    final List<String> completed = new ArrayList<>();

    /** The topic names that an edge has sent to the client, although the edge's security file forbade them. */
    final List<String> forbidden = new ArrayList<>();

    @Nullable
    Connection connection;

    /** True while the client reads no packets. */
    boolean stalls;

    private final SimulatedKafka kafka;
    private final Random random;
    private final Set<String> wanted = new LinkedHashSet<>();
    private final Set<Integer> unreleased = new HashSet<>();
    private final Map<Integer, String> unacknowledged = new LinkedHashMap<>();
    private final Set<Integer> releasing = new HashSet<>();
    private final Supplier<ClientConnection.Request> requests;

    /** How often the client has given up each topic filter. A SUBACK from before that promises nothing. */
    private final Map<String, Integer> givenUp = new HashMap<>();

    private boolean hasSession;
    private int count;

    SimulatedClient(String id, SimulatedKafka kafka, Random random) {
        this(id, kafka, random, () -> request(id, false, 3_600, will(id, "will", WILL_DELAY_SECONDS, random)));
    }

    SimulatedClient(String id, SimulatedKafka kafka, Random random, Supplier<ClientConnection.Request> requests) {
        this.requests = requests;
        this.id = id;
        this.kafka = kafka;
        this.random = random;
    }

    static ClientConnection.Request request(String id, boolean cleanStart, long expiry, @Nullable ClientWill will) {
        return new ClientConnection.Request(id, cleanStart, expiry, new ClientConnection.Identity(null, null), will);
    }

    /** Creates a client that is authenticated as the user whose name is the client id. */
    static SimulatedClient authenticated(String id, SimulatedKafka kafka, Random random) {
        var identity = new ClientConnection.Identity(
                id, new StoredAdmission(id, AdmissionMethod.CERTIFICATE, "", List.of(), ""));
        return new SimulatedClient(
                id, kafka, random, () -> new ClientConnection.Request(id, false, 3_600, identity, null));
    }

    static ClientWill will(String id, String topic, long delaySeconds, Random random) {
        Publication will = TestPublications.publication(topic, id + "#" + random.nextLong(), 1, "")
                .setPublisher(id)
                .build();
        return new ClientWill("entity/0", will, delaySeconds, 0, null);
    }

    boolean isOnline() {
        return connection != null && connection.accepted;
    }

    boolean isIdle() {
        return isOnline() && unacknowledged.isEmpty() && subscribed.keySet().equals(wanted);
    }

    boolean isCatchingUp() {
        return connection != null && connection.edge.table.of(id).isCatchingUp();
    }

    void connect(SimulatedEdge edge) {
        leave();
        Connection opened = new Connection(edge);
        connection = opened;
        edge.loop.add(() -> edge.sessions.coordinator.connect(opened));
    }

    /** Drops the connection. In half of the cases, the edge does not notice. */
    void leave() {
        if (connection != null && random.nextBoolean()) {
            connection.close();
        }
        connection = null;
    }

    void subscribe(String topic) {
        if (wanted.add(topic) && connection != null && connection.accepted) {
            connection.subscribe(topic);
        }
    }

    /** Stops relying on a subscription that has lost its grant. Sends no UNSUBSCRIBE. */
    void giveUp(String topic) {
        wanted.remove(topic);
        subscribed.remove(topic);
        givenUp.merge(topic, 1, Integer::sum);
    }

    /**
     * Publishes at QoS 2 if the client is connected and a randomly chosen packet id is free. There are only three
     * packet ids, so that they are reused.
     */
    void publish() {
        int packetId = 1 + random.nextInt(3);
        if (connection != null
                && connection.accepted
                && unacknowledged.putIfAbsent(packetId, id + "-" + ++count) == null) {
            connection.publish(packetId);
        }
    }

    void step() {
        Connection open = connection;
        if (open == null) {
            return;
        }
        if (open.edge.dead) {
            connection = null;
            return;
        }
        for (int i = stalls ? 0 : random.nextInt(40);
                i > 0 && !open.toClient.isEmpty() && open.equals(connection);
                i--) {
            open.toClient.remove().run();
        }
    }

    /**
     * Both ends of one simulated connection. Packets that are queued for the client are lost when the connection is
     * dropped.
     */
    final class Connection implements ClientConnection {
        final SimulatedEdge edge;
        private final Request request;
        private final long number = ++count;
        private final int receiveMaximum = List.of(1, 10, 1_000).get(random.nextInt(3));
        private final Deque<Runnable> toClient = new ArrayDeque<>();
        private @Nullable ReceivedPublishes inbound;
        private boolean accepted;
        private boolean closed;

        Connection(SimulatedEdge edge) {
            this.edge = edge;
            this.request = requests.get();
        }

        void close() {
            if (!closed) {
                closed = true;
                edge.loop.add(() -> edge.sessions.coordinator.closed(this, false, request.expirySeconds()));
            }
        }

        private void toEdge(Runnable packet) {
            if (!closed) {
                edge.loop.add(packet);
            }
        }

        @Override
        public Request request() {
            return request;
        }

        @Override
        public Remote remote() {
            return new Remote("", "", "5.0");
        }

        @Override
        public long number() {
            return number;
        }

        @Override
        public void accept(boolean sessionPresent, ReceivedPublishes publishes) {
            inbound = publishes;
            var connack = new Connack(request, kafka.ends()[0]);
            toClient.add(() -> {
                assertThat(sessionPresent || !hasSession || wanted.isEmpty())
                        .as("%s has its session at %s", id, edge.id)
                        .isTrue();
                hasSession = true;
                connacks.add(connack);
                accepted = true;
                List.copyOf(unacknowledged.keySet()).forEach(this::publish);
                wanted.stream().filter(topic -> !subscribed.containsKey(topic)).forEach(this::subscribe);
            });
        }

        private void subscribe(String topic) {
            Subscription plain = Subscription.plain(
                    id, SubscribedFilter.parse(topic), new Subscription.Options(2, false, false, 0, null));
            int attempt = givenUp.getOrDefault(topic, 0);
            toEdge(() -> {
                if (edge.table.of(id).isCurrent(number)) {
                    var pending = new CompletableFuture<Runnable>();
                    pending.complete(Subscribing.begin(
                            edge.activations,
                            plain,
                            kafka.now,
                            () -> edge.loop.add(() -> pending.join().run()),
                            () -> {
                                edge.authorizer.ifPresent(each -> each.subscribed(plain, null, Runnable::run));
                                suback(topic, attempt);
                            }));
                }
            });
        }

        private void suback(String topic, int attempt) {
            edge.sessions.writer.whenStored(Objects.requireNonNull(edge.sessions.claims.get(id)), () -> {
                if (edge.table.of(id).isCurrent(number)) {
                    toClient.add(() -> {
                        if (attempt == givenUp.getOrDefault(topic, 0)) {
                            subscribed.putIfAbsent(topic, kafka.ends());
                        }
                    });
                }
            });
        }

        private void publish(int packetId) {
            String payload = Objects.requireNonNull(unacknowledged.get(packetId));
            ReceivedPublishes session = Objects.requireNonNull(inbound);
            if (releasing.contains(packetId)) {
                toEdge(() -> answer(session.release(packetId), () -> {
                    releasing.remove(packetId);
                    completed.add(unacknowledged.remove(packetId));
                }));
                return;
            }
            String freshId = id + "#" + ++count;
            toEdge(() -> answer(
                    session.duplicate(packetId)
                            .orElseGet(() -> session.accept(
                                    packetId,
                                    0,
                                    "key",
                                    freshId,
                                    publicationId -> edge.write("up", 2, publicationId, payload))),
                    () -> {
                        releasing.add(packetId);
                        publish(packetId);
                    }));
        }

        private void answer(CompletableFuture<Void> ready, Runnable packet) {
            var _ = ready.thenRun(() -> {
                if (!closed) {
                    toClient.add(packet);
                }
            });
        }

        @Override
        public void send(List<Outbound> packets, @Nullable Runnable written) {
            for (Outbound packet : packets) {
                if (packet instanceof Outbound.Publish publish) {
                    String topic = publish.message().publication().getTopic();
                    edge.securityFile.filter(file -> !file.allows(id, topic)).ifPresent(file -> forbidden.add(topic));
                }
            }
            packets.forEach(packet -> toClient.add(() -> receive(packet)));
            if (written != null) {
                edge.loop.add(written);
            }
        }

        private void receive(Outbound packet) {
            Acknowledgement.Kind answer = Acknowledgement.Kind.COMPLETED;
            if (packet instanceof Outbound.Publish publish) {
                boolean isQos2 = publish.recipient().qos() == 2;
                if (!isQos2 || unreleased.add(packet.packetId())) {
                    received.add(StandardCharsets.UTF_8
                            .decode(publish.message().publication().getPayload().duplicate())
                            .toString());
                }
                answer = isQos2 ? Acknowledgement.Kind.RECEIVED : answer;
            } else {
                unreleased.remove(packet.packetId());
            }
            List<Acknowledgement> acknowledgement = List.of(new Acknowledgement(answer, packet.packetId()));
            toEdge(() -> edge.sessions.coordinator.acknowledged(this, acknowledgement, kafka.now));
        }

        @Override
        public void disconnect(ReasonCode code, String reason) {
            close();
            toClient.add(() -> connection = null);
        }

        @Override
        public void refuse(String tag, ReasonCode code, String reason) {
            refusals.add(code);
            disconnect(code, reason);
        }

        @Override
        public void dropLastMessagesAfter(Duration timeout) {
            assertThat(closed).isTrue();
        }

        @Override
        public void takenOver(String reason, Duration timeout) {
            if (!closed) {
                disconnect(ReasonCode.SESSION_TAKEN_OVER, reason);
            }
        }

        @Override
        public void drain() {
            disconnect(ReasonCode.SERVER_SHUTTING_DOWN, "");
        }

        @Override
        public Options options() {
            return new Options(receiveMaximum, Long.MAX_VALUE, false, false);
        }
    }
}
