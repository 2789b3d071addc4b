package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.DISCONNECT;
import static io.hereabouts.bridge.listener.ClientBytes.pubrel;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.connection.ClientTransport;
import io.hereabouts.bridge.connection.RateQuotas;
import io.hereabouts.bridge.connection.SimulatedPublishing;
import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.security.RateLimit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates the connections of one client id, from their sockets to Kafka's producer. The client publishes at each QoS,
 * closes its socket, and takes over from itself. Meanwhile rules, lookups, Kafka and the session's commits are slow,
 * and backpressure and a rate limit apply. The seed decides everything, and time is simulated.
 */
class RequestQueueSimulationTest {

    private static final int STEPS = 400;
    private static final int ITEMS = 3;
    private static final int TIGHT_RATE = 3;

    /** A limit that no run reaches. Its clock stands still, so the rest of its burst shows what was charged. */
    private static final int METERED_RATE = 10_000;

    private enum Kind {
        PLAIN,
        /** A rule reads the payload on the pool. */
        LARGE,
        /** A rule splits the payload on the pool. */
        LIST,
        /** The geofence is an entity, whose area is looked up. */
        TO_ENTITY
    }

    private record Message(int packetId, int qos, Kind kind) {
        int records() {
            return kind == Kind.LIST ? 1 + ITEMS : 1;
        }
    }

    /** One PUBLISH packet, which ends at this offset in the bytes of its connection. */
    private record Packet(int number, Message message, Connection connection, long end) {}

    /** @param item 0 for the message itself, or the number of a derived publication */
    private record Write(Packet packet, int item, int qos, long second, CompletableFuture<Void> stored) {}

    private final ScriptedEdge edge = new ScriptedEdge();
    private final Deque<Runnable> commits = new ArrayDeque<>();
    private final Deque<CompletableFuture<Void>> unstored = new ArrayDeque<>();
    private final ReceivedPublishes session = new ReceivedPublishes(List.of(), new SessionCommits());
    private final List<Connection> connections = new ArrayList<>();
    private final List<Packet> packets = new ArrayList<>();
    private final List<Write> writes = new ArrayList<>();
    private final List<Write> overtaken = new ArrayList<>();
    private final Set<Message> unacknowledged = new LinkedHashSet<>();
    private final Set<Integer> unreleased = new LinkedHashSet<>();

    private SimulatedPublishing publishing;
    private Random random = new Random(0);
    private RateQuotas.Quota rate;
    private CompletableFuture<Void> backpressure = ScriptedConnection.STORED;
    private long second;
    private int messages;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        publishing = new SimulatedPublishing(directory, edge.backpressure, this::write);
        session.persistent(true);
        rate = Objects.requireNonNull(new RateQuotas(() -> 0).of("u", new RateLimit(METERED_RATE, 0)));
    }

    @AfterEach
    void stop() {
        publishing.close();
        edge.close();
    }

    static LongStream seeds() {
        return LongStream.range(0, 6);
    }

    static LongStream furtherSeeds() {
        return LongStream.concat(
                LongStream.range(6, Long.getLong("hereabouts.requests.seeds", 30)),
                LongStream.of(new Random().nextLong()));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldKeepOrderAcknowledgementsAndCharges(long seed) {
        random = new Random(seed);
        boolean isLimited = seed % 2 != 0;
        if (isLimited) {
            rate = Objects.requireNonNull(
                    new RateQuotas(() -> TimeUnit.SECONDS.toNanos(second)).of("u", new RateLimit(TIGHT_RATE, 0)));
        }
        reconnect();

        for (int i = 0; i < STEPS; i++) {
            act();
            runEventLoops();
        }
        settle();

        assertOrder();
        assertNothingIsLostUncounted();
        if (isLimited) {
            assertRateIsLimited();
        } else {
            assertEachRecordIsChargedOnce();
        }
    }

    @Tag("extended")
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("furtherSeeds")
    void shouldKeepOrderAcknowledgementsAndChargesWithFurtherSeeds(long seed) {
        shouldKeepOrderAcknowledgementsAndCharges(seed);
    }

    @Test
    void shouldReadALargePayloadOnThePoolAlthoughItsClientHasClosedTheSocket() {
        reconnect();
        publish(0, Kind.LARGE);
        current().closeSocket();
        assertThat(writes).isEmpty();

        publishing.pool.remove().run();
        runEventLoops();

        assertThat(writes).hasSize(1);
    }

    @Test
    void shouldDropAndCountWhatTheNextConnectionWouldOvertake() {
        reconnect();
        publish(0, Kind.LIST);
        publish(0, Kind.PLAIN);
        current().closeSocket();
        reconnect();
        publish(0, Kind.PLAIN);

        pass(ScriptedEdge.PUBLISH_TIMEOUT.toSeconds());
        settle();

        assertThat(writes).map(write -> write.packet().number()).containsExactly(2);
        assertThat(publishing.dropped()).isEqualTo(2);
    }

    @Test
    void shouldWriteAnOrdinaryMessageWhileItsPacketIsRead() {
        reconnect();

        current().send(new Message(1, 1, Kind.PLAIN));

        assertThat(writes).hasSize(1);
        assertThat(publishing.pool).isEmpty();
    }

    private void act() {
        int choice = random.nextInt(100);
        if (choice < 30) {
            publish(random.nextInt(3), Kind.values()[random.nextInt(Kind.values().length)]);
        } else if (choice < 50) {
            runOne(publishing.pool);
        } else if (choice < 60) {
            publishing.endLookup(/* succeeds= */ random.nextInt(5) > 0);
        } else if (choice < 70) {
            runOne(commits);
            storeAll();
        } else if (choice < 82) {
            pass(1);
        } else if (choice < 84) {
            pass(ScriptedEdge.PUBLISH_TIMEOUT.toSeconds() + 1);
        } else if (choice < 87) {
            backpressure = backpressure.isDone() ? edge.fillWriteBuffer() : backpressure;
        } else if (choice < 93) {
            backpressure.complete(null);
        } else if (choice < 97) {
            if (random.nextBoolean()) {
                current().disconnect();
            }
            current().closeSocket();
            reconnect();
        } else {
            reconnect();
        }
    }

    /** Ends all faults, and runs until the client has nothing left to send and its connection has ended. */
    private void settle() {
        backpressure.complete(null);
        for (int round = 0; !current().hasEnded || !unacknowledged.isEmpty(); round++) {
            assertThat(round).as("rounds until the client has all its answers").isLessThan(5_000);
            if (unacknowledged.isEmpty() && unreleased.isEmpty()) {
                current().disconnect();
            } else if (!current().ends.socket.isOpen()) {
                reconnect();
            }
            runOne(publishing.pool);
            publishing.endLookup(/* succeeds= */ true);
            runOne(commits);
            storeAll();
            pass(1);
        }
        // Work that was abandoned must not write anything when it ends after all.
        while (!publishing.pool.isEmpty() || !commits.isEmpty()) {
            runOne(publishing.pool);
            runOne(commits);
            runEventLoops();
        }
    }

    private static void runOne(Deque<Runnable> tasks) {
        if (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private void storeAll() {
        while (!unstored.isEmpty()) {
            unstored.remove().complete(null);
        }
    }

    private void pass(long seconds) {
        for (long i = 0; i < seconds; i++) {
            second++;
            for (Connection connection : connections) {
                connection.ends.socket.advance(Duration.ofSeconds(1));
            }
            runEventLoops();
        }
    }

    private void runEventLoops() {
        connections.forEach(connection -> connection.ends.socket.runEventLoop());
        current().readAnswers();
    }

    private Connection current() {
        return connections.getLast();
    }

    /** Opens a new connection, and sends again what the edge has not answered (MQTT 5.0 §4.4). */
    private void reconnect() {
        connections.add(new Connection());
        runEventLoops();
        unreleased.forEach(packetId -> current().send(pubrel(packetId)));
        unacknowledged.forEach(current()::send);
    }

    private void publish(int qos, Kind kind) {
        var message = new Message(++messages, qos, kind);
        if (qos > 0) {
            unacknowledged.add(message);
        }
        current().send(message);
    }

    private CompletableFuture<Void> write(Publication publication) {
        String number = publication.getUserProperties().get(0).getValue();
        String payload = StandardCharsets.UTF_8
                .decode(publication.getPayload().duplicate())
                .toString();
        int item = publication.getTopic().equals("item") ? Integer.parseInt(payload.replaceAll("\\D", "")) : 0;
        var write = new Write(
                packets.get(Integer.parseInt(number)), item, publication.getQos(), second, new CompletableFuture<>());
        // A publication of QoS 2 is written after the next commit of its session. A will waits for that only briefly.
        if (write.qos() < 2 && write.packet().connection().hasEnded) {
            overtaken.add(write);
        }
        writes.add(write);
        unstored.add(write.stored());
        return write.stored();
    }

    private List<Write> writesOf(Message message) {
        return writes.stream()
                .filter(write -> write.packet().message().equals(message))
                .toList();
    }

    private void assertOrder() {
        assertThat(overtaken)
                .as("records that follow the will or the next connection")
                .isEmpty();
        Comparator<Write> asSent = Comparator.comparingInt(
                        (Write write) -> write.packet().number())
                .thenComparingInt(Write::item);
        assertThat(writes).filteredOn(write -> write.qos() < 2).isSortedAccordingTo(asSent);
        assertThat(writes).filteredOn(write -> write.qos() == 2).isSortedAccordingTo(asSent);
        assertThat(writes.stream().map(write -> List.of(write.packet().number(), write.item())))
                .doesNotHaveDuplicates();
        assertThat(writes.stream()
                        .filter(write -> write.qos() == 2)
                        .map(write -> write.packet().message()))
                .doesNotHaveDuplicates();
        // A message that the edge has refused, such as one without a resolver, may be overtaken before it comes again.
        for (int qos = 1; qos <= 2; qos++) {
            int level = qos;
            assertThat(writes.stream()
                            .filter(write -> write.item() == 0 && write.qos() == level)
                            .map(write -> write.packet().message())
                            .filter(message -> message.kind() != Kind.TO_ENTITY)
                            .map(Message::packetId)
                            .distinct()
                            .toList())
                    .as("the first copies of the messages of QoS %d", qos)
                    .isSorted();
        }
    }

    private List<Packet> arrived() {
        return packets.stream()
                .filter(packet -> packet.end() <= packet.connection().bytesRead())
                .toList();
    }

    private void assertNothingIsLostUncounted() {
        int[] missingRecords = arrived().stream()
                .map(Packet::message)
                .filter(message -> message.qos() == 0)
                .mapToInt(message -> message.records() - writesOf(message).size())
                .filter(missing -> missing > 0)
                .toArray();
        // A list that is dropped before it was split counts as one message.
        assertThat(publishing.dropped())
                .isBetween(missingRecords.length, IntStream.of(missingRecords).sum());
    }

    private void assertRateIsLimited() {
        List<Write> admitted = writes.stream().filter(write -> write.qos() < 2).toList();
        for (int first = 0; first < admitted.size(); first++) {
            for (int last = first; last < admitted.size(); last++) {
                long seconds = admitted.get(last).second() - admitted.get(first).second();
                // The burst has one second's records and one more. The first record may have been charged earlier.
                if (last - first + 1 > TIGHT_RATE * (seconds + 1) + 2) {
                    throw new AssertionError((last - first + 1) + " records were written in " + seconds + " s");
                }
            }
        }
    }

    private void assertEachRecordIsChargedOnce() {
        int left = 0;
        while (rate.reserve(0) <= 0) {
            left++;
        }
        // A refused message and a duplicate of QoS 2 are charged too, and so is a record that waits when it is dropped.
        Set<Packet> written = new HashSet<>();
        writes.stream().filter(write -> write.item() == 0).forEach(write -> written.add(write.packet()));
        long unwritten =
                arrived().stream().filter(each -> !written.contains(each)).count();
        assertThat(METERED_RATE + 1L - left)
                .isBetween((long) writes.size(), writes.size() + unwritten + connections.size());
    }

    private final class SessionCommits implements ReceivedPublishes.Owner {
        @Override
        public void whenStored(Runnable task) {
            commits.add(task);
        }

        @Override
        public long kafkaTime() {
            return 0;
        }

        @Override
        public boolean hasMemory() {
            return true;
        }
    }

    /** One connection, with the part of the client that uses it. */
    private final class Connection implements ClientTransport.Listener {
        final ScriptedConnection ends = edge.open(bytes("CONNECT { 'MQTT' 05 04 0000 {} 'c' {} 'will' '' }"));
        private final ClientTransport transport = ends.transport();
        private final Deque<Message> awaitingAnswer = new ArrayDeque<>();
        private long bytesSent;
        private boolean hasLeft;
        private boolean wasOpened;

        /** Whether the edge has been told of the end, which publishes the will. */
        boolean hasEnded;

        Connection() {
            transport.admit(this);
        }

        @Override
        public void opened() {
            assertThat(connections.subList(0, connections.indexOf(this)))
                    .noneMatch(earlier -> earlier.wasOpened && !earlier.hasEnded);
            wasOpened = true;
            transport.limitRate(rate);
            transport.accept(
                    /* sessionPresent= */ true,
                    /* maxExpirySeconds= */ Long.MAX_VALUE,
                    ends.publisher,
                    publishing.open(transport, session),
                    ends);
        }

        @Override
        public void acknowledged(List<Acknowledgement> acknowledgements) {
            throw new AssertionError("Nothing was delivered");
        }

        @Override
        public void closed(boolean normal, long expirySeconds) {
            assertThat(hasEnded).isFalse();
            hasEnded = true;
        }

        void send(Message message) {
            String topic = switch (message.kind()) {
                case LARGE -> "read";
                case LIST -> "list";
                default -> "t";
            };
            String payload = switch (message.kind()) {
                case LARGE -> "{%22id%22: %22a%22}" + " ".repeat(17_000);
                case LIST -> "[{%22id%22: %221%22}, {%22id%22: %222%22}, {%22id%22: %223%22}]";
                default -> "";
            };
            byte[] packet = bytes("%s { '%s' %s { user-property 'n' '%d' %s } \"%s\" }"
                    .formatted(
                            message.qos() == 0 ? "PUBLISH" : "PUBLISH-QOS" + message.qos(),
                            topic,
                            message.qos() == 0 ? "" : "%04X".formatted(message.packetId()),
                            packets.size(),
                            message.kind() == Kind.TO_ENTITY ? "user-property 'geofence' 'ENTITY (a)'" : "",
                            payload));
            if (hasLeft) {
                return;
            }
            packets.add(new Packet(packets.size(), message, this, bytesSent + packet.length));
            if (message.qos() > 0) {
                awaitingAnswer.add(message);
            }
            send(packet);
        }

        void send(byte[] packet) {
            if (!hasLeft) {
                bytesSent += packet.length;
                ends.send(packet);
            }
        }

        long bytesRead() {
            return bytesSent - ends.socket.unreadBytes();
        }

        void disconnect() {
            send(DISCONNECT);
            hasLeft = true;
        }

        void closeSocket() {
            hasLeft = true;
            ends.socket.closeByClient();
        }

        void readAnswers() {
            for (String answer : ends.written()) {
                String[] words = answer.split(" ", -1);
                if (words[0].equals("PUBCOMP")) {
                    unreleased.remove(Integer.valueOf(words[1]));
                } else if (words[0].equals("PUBACK") || words[0].equals("PUBREC")) {
                    answered(Integer.parseInt(words[1]), /* isRefused= */ words.length > 2);
                }
            }
        }

        private void answered(int packetId, boolean isRefused) {
            Message message = Objects.requireNonNull(awaitingAnswer.poll());
            assertThat(packetId).as("the packet id of the next answer").isEqualTo(message.packetId());
            unacknowledged.remove(message);
            if (isRefused) {
                assertThat(message.kind()).isEqualTo(Kind.TO_ENTITY);
                return;
            }
            assertThat(writesOf(message).stream()
                            .filter(write -> write.stored().isDone())
                            .map(Write::item)
                            .distinct())
                    .as("the stored records of acknowledged %s", message)
                    .hasSize(message.records());
            if (message.qos() == 2) {
                unreleased.add(packetId);
                send(pubrel(packetId));
            }
        }
    }
}
