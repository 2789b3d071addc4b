package io.hereabouts.bridge.retained;

import static io.hereabouts.bridge.retained.SimulatedCluster.EDGES;
import static io.hereabouts.bridge.retained.SimulatedCluster.ZONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.PacketSize;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.outbox.Link;
import io.hereabouts.bridge.outbox.Outbox;
import io.hereabouts.bridge.outbox.StoredOutbox;
import io.hereabouts.bridge.retained.SimulatedCluster.Version;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares two edges with the {@link ReferenceBroker}. Clients subscribe, move and roam, entities enter and leave a
 * neighborhood, and messages are replaced, are cleared and expire. Meanwhile edges crash, routers fail over, and Kafka
 * stalls. The properties {@code hereabouts.retained.first} and {@code hereabouts.retained.seeds} select the seeds.
 */
class RetainedSimulationTest {
    private static final List<String> ENTITIES = List.of("e0", "e1", "e2");
    private static final List<String> PUBLISHERS = List.of("\u00010", "\u00011");
    private static final double WARNING_METRES = 300;
    private static final double AROUND_METRES = 400;
    private static final int STEPS_PER_PHASE = 250;
    private static final int PHASES = 5;

    private enum Kind {
        PLAIN("state/#", "state/+", "+/0", "+/1"),
        NEIGHBORHOOD("state/#", "state/+"),
        ADDRESSED("warning", "warning/#"),
        AROUND("warning", "warning/#");

        @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
        final List<String> filters;

        Kind(String... filters) {
            this.filters = List.of(filters);
        }
    }

    /** A session as it is stored in Kafka. */
    private record Stored(
            EdgeId edge,
            StoredOutbox outbox,
            boolean isSubscribed,
            @Nullable Location location,
            long at) {}

    private SimulatedCluster cluster = new SimulatedCluster(0);
    private final ReferenceBroker reference = new ReferenceBroker();
    private final List<SimulatedRun> edges = new ArrayList<>();
    private final Map<EdgeId, LogPosition> checkpoints = new HashMap<>();
    private final Map<EdgeId, Long> checkpointTimes = new HashMap<>();
    private final List<Client> clients = new ArrayList<>();

    /** The entities that have left the neighborhood since the last check. */
    private final Set<String> left = new HashSet<>();

    /** The client that has subscribed or moved last, and therefore has most to lose when it roams. */
    private @Nullable Client lastActive;

    /** When Kafka last stalled for longer than a grace period. */
    private long stalledAt;

    static LongStream seeds() {
        LongStream selected = LongStream.range(
                Long.getLong("hereabouts.retained.first", 0), Long.getLong("hereabouts.retained.seeds", 100));
        // With these two, a move sends a new version while a SUBSCRIBE still has to send the version before it.
        return LongStream.concat(selected, LongStream.of(5495, 7263)).distinct();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldLeaveNoSubscriberWithAnOutdatedMessage(long seed) throws UndecodableException {
        cluster = new SimulatedCluster(seed);
        cluster.trace("seed " + seed);
        if (seed % 10 == 1) {
            crowdOnePlace();
        }
        startEdges();
        for (int phase = 0; phase < PHASES; phase++) {
            for (int step = 0; step < STEPS_PER_PHASE; step++) {
                step(/* hasFaults= */ seed % 4 != 0);
                clients.forEach(Client::acknowledge);
            }
            settle();
            cluster.trace("settled");
            clients.forEach(Client::assertUpToDate);
            left.clear();
            edges.forEach(this::checkpoint);
        }
        assertThatNewSubscribersAgreeWithTheReference();
    }

    @Test
    void shouldRepeatNothingAfterARestartThatAPromptClientGotLongAfterItsCursor() throws UndecodableException {
        startEdges();
        SimulatedRun edge = edges.getFirst();
        var client = new Client(Kind.NEIGHBORHOOD, "state/#", edge);
        client.subscribe();
        settle();
        client.store(/* isPrompt= */ true);
        cluster.partitions.get(SimulatedCluster.partitionOf("e0")).slices.add(new SimulatedCluster.Slice(Set.of("e0")));
        settle();
        publish(
                edge,
                "e0",
                TestPublications.publication("state/0", "", 1, "x")
                        .setRetain(true)
                        .setEventTime(cluster.now)
                        .build());
        settle();
        assertThat(client.packets).isEqualTo(1);

        checkpointWithoutCursors(edge);
        crash(edge);
        settle();

        assertThat(client.packets).isEqualTo(1);
    }

    /** Retains so many messages of another topic name at one end of the road that a search there leaves the loop. */
    private void crowdOnePlace() {
        Publication other = Publication.newBuilder(RetainedRecord.publication("other", "x", null))
                .setLocation(new LonLat(10.0, 0.0, 0f, false, null))
                .setGeofence("AROUND (300)")
                .build();
        for (int i = 0; i < 1_100; i++) {
            var position = new SourcePosition(1, SimulatedCluster.PARTITIONS, i);
            cluster.store(new RetainedKey("other", "e" + i), other, position.headers());
        }
    }

    private void startEdges() {
        for (EdgeId id : EDGES) {
            var start = new LogPosition(id, 0, new Watermarks());
            checkpoints.put(id, start);
            edges.add(new SimulatedRun(id, cluster, start));
        }
    }

    private void step(boolean hasFaults) throws UndecodableException {
        int choice = cluster.random.nextInt(200);
        if (choice < 110) {
            cluster.pick(edges).step();
        } else if (choice < 150) {
            cluster.pick(cluster.partitions).step();
        } else if (choice < 156) {
            cluster.logs.answerWaiting();
        } else if (choice < 162) {
            tick(hasFaults && cluster.random.nextInt(20) == 0 ? 15_000 : 100);
        } else if (choice < 174) {
            publish();
        } else if (choice < 177) {
            changeZone();
        } else if (choice < 180 || clients.isEmpty()) {
            var client = new Client(cluster.pick(List.of(Kind.values())), cluster.pick(edges));
            client.subscribe();
        } else if (choice < 192) {
            cluster.pick(clients).move();
        } else if (choice < 193) {
            cluster.pick(clients).subscribe();
        } else if (choice < 195) {
            checkpoint(cluster.pick(edges));
        } else if (hasFaults) {
            fault();
        }
    }

    private void fault() throws UndecodableException {
        switch (cluster.random.nextInt(8)) {
            case 0 -> crash(cluster.pick(edges));
            case 1, 2 -> cluster.pick(cluster.partitions).failOver();
            case 3, 4 ->
                Objects.requireNonNullElse(lastActive, clients.getLast()).roam();
            default -> cluster.pick(clients).roam();
        }
    }

    private void tick(long millis) {
        if (millis > 1_000) {
            stalledAt = cluster.now;
            // A write to Kafka ends within edge.publish-timeout, and the edge loop does not wait for Kafka.
            edges.forEach(RetainedSimulationTest::finishWrites);
            edges.forEach(edge -> SimulatedRun.runAll(edge.loop));
            // The known race of a router that keeps routing while it cannot read "filters" is not simulated.
            cluster.partitions.forEach(SimulatedCluster.Partition::applySlices);
        }
        cluster.now += millis;
        edges.forEach(SimulatedRun::tick);
    }

    /** Returns one of eight points on the equator, which are 222 m apart. */
    private Location somewhere() {
        return new Location(10 + 0.002 * cluster.random.nextInt(8), 0);
    }

    private void publish() throws UndecodableException {
        SimulatedRun edge = cluster.pick(edges);
        String topic = cluster.pick(List.of("state/0", "state/1", "warning"));
        boolean isWarning = topic.equals("warning");
        String key = topic.equals("state/1") ? PUBLISHERS.get(edges.indexOf(edge)) : cluster.pick(ENTITIES);
        var builder = TestPublications.publication(topic, "", 1, cluster.random.nextInt(5) == 0 ? "" : "x")
                .setPublisher("publisher")
                .setEdge(edge.id.value())
                .setRetain(true)
                .setEventTime(cluster.now)
                .setMessageExpiryInterval(cluster.random.nextInt(5) == 0 ? (Long) 20L : null);
        if (isWarning) {
            Location at = somewhere();
            builder.setLocation(new LonLat(at.lon(), at.lat(), 0f, false, null))
                    .setGeofence(cluster.random.nextInt(4) == 0 ? null : "AROUND (" + WARNING_METRES + ")");
        }
        publish(edge, key, builder.build());
    }

    /** Does what {@code Publishing} and {@link RetainedWriter} do. */
    private void publish(SimulatedRun edge, String key, Publication publication) throws UndecodableException {
        for (Version last : reference.possiblyLast(new RetainedKey(publication.getTopic(), key))) {
            if (!last.clears() && last.message().geofence() != null) {
                append(
                        key,
                        Publication.newBuilder(last.message().publication())
                                .setRetain(false)
                                .setMessageExpiryInterval(null)
                                .setPayload(ByteBuffer.allocate(0))
                                .setUserProperties(NewPlace.of(publication).toProperties()));
            }
        }
        Version version = append(key, Publication.newBuilder(publication));
        edge.unacknowledged.add(version);
        edge.writes.add(() -> {
            edge.unacknowledged.remove(version);
            cluster.store(
                    version.key(),
                    version.message().publication(),
                    version.position().headers());
            reference.acknowledge(version);
            cluster.trace("stored " + version + " as record " + (cluster.retained.size() - 1));
        });
    }

    private Version append(String key, Publication.Builder publication) throws UndecodableException {
        int number = reference.nextNumber();
        int partition = SimulatedCluster.partitionOf(key);
        List<Version> log = cluster.partitions.get(partition).publications;
        Message message = Message.of(
                key,
                publication
                        .setPublicationId(String.valueOf(number))
                        .setContentType(String.valueOf(number))
                        .build(),
                0);
        var version = new Version(number, message, new SourcePosition(1, partition, log.size()));
        log.add(version);
        reference.publish(version);
        cluster.trace("published " + version + " at " + message.location() + " in " + message.geofence() + " as "
                + version.position());
        return version;
    }

    private void changeZone() {
        String entity = cluster.pick(ENTITIES);
        List<SimulatedCluster.Slice> slices = cluster.partitions.get(SimulatedCluster.partitionOf(entity)).slices;
        Set<String> members = new TreeSet<>(slices.getLast().members());
        if (!members.remove(entity)) {
            members.add(entity);
        } else {
            left.add(entity);
        }
        slices.add(new SimulatedCluster.Slice(members));
        cluster.trace("slice " + members + " for " + entity);
    }

    private List<Client> clientsOf(SimulatedRun edge) {
        return clients.stream().filter(each -> each.edge.equals(edge)).toList();
    }

    /** A write that is in flight takes less time than a checkpoint or a restart. */
    private static void finishWrites(SimulatedRun edge) {
        edge.writes.forEach(Runnable::run);
        edge.writes.clear();
    }

    private void checkpoint(SimulatedRun edge) {
        finishWrites(edge);
        clientsOf(edge).forEach(Client::store);
        checkpointWithoutCursors(edge);
    }

    private void checkpointWithoutCursors(SimulatedRun edge) {
        checkpoints.put(edge.id, edge.dispatcher.position());
        checkpointTimes.put(edge.id, cluster.now);
    }

    /** Restarts an edge. Its publishers repeat the messages that it has not acknowledged. */
    private void crash(SimulatedRun edge) throws UndecodableException {
        cluster.trace(edge.id + " crashes");
        var next = new SimulatedRun(edge.id, cluster, Objects.requireNonNull(checkpoints.get(edge.id)));
        edges.set(edges.indexOf(edge), next);
        for (Client client : clientsOf(edge)) {
            client.recover(cluster.pick(edges));
        }
        for (Version lost : edge.unacknowledged) {
            publish(next, lost.message().key(), lost.message().publication());
        }
    }

    /** Runs everything until no work is left, including the work that waits for a timeout. */
    private void settle() {
        for (int round = 0; round < 24; round++) {
            cluster.drain();
            cluster.logs.answer();
            edges.forEach(SimulatedRun::drain);
            clients.forEach(Client::acknowledge);
            tick(round == 12 ? 15_000 : 100);
        }
    }

    private void assertThatNewSubscribersAgreeWithTheReference() {
        List<Client> fresh = edges.stream()
                .map(edge -> new Client(Kind.PLAIN, "state/#", edge))
                .toList();
        long subscribedAt = cluster.now;
        fresh.forEach(Client::subscribe);
        settle();
        assertThat(fresh.getFirst().received).as("what both edges retain").isEqualTo(fresh.getLast().received);
        for (RetainedKey key : reference.keys()) {
            Version got = fresh.getFirst().received.get(key);
            if (got != null) {
                assertThat(reference.possiblyLast(key)).as("the last versions").contains(got);
                assertThat(ReferenceBroker.isMessage(got, subscribedAt))
                        .as("%s is valid", got)
                        .isTrue();
            } else if (key.topic().startsWith("state")) {
                assertThat(reference.possiblyLast(key))
                        .as("the last versions of a key that has no message")
                        .anyMatch(each -> !ReferenceBroker.isMessage(each, cluster.now));
            }
        }
    }

    /** A client with a persistent session and one subscription, which checks every message that it receives. */
    private final class Client implements Link {
        private final String id = "c" + clients.size();
        private final Kind kind;
        private final Subscription subscription;
        private final Map<RetainedKey, Version> received = new HashMap<>();
        private final Set<Version> everReceived = new HashSet<>();
        private final Queue<Integer> unacknowledged = new ArrayDeque<>();

        /** The versions that must have arrived with RETAIN, unless they are replaced, cleared or expire first. */
        private final Set<Version> owedBySubscribe = new HashSet<>();

        /** The versions at whose places the client has been, which must arrive under the same conditions. */
        private final Set<Version> owedByMoves = new HashSet<>();

        /** The versions whose search a change of edges may have lost, while the client remains in their areas. */
        private final Set<Version> unsearched = new HashSet<>();

        /** The versions that every edge had at the last check. */
        private final Set<Version> settled = new HashSet<>();

        /** The keys of which the client has received a version since its last move. */
        private final Set<RetainedKey> receivedHere = new HashSet<>();

        private final List<Location> visited = new ArrayList<>();
        private final List<String> faults = new ArrayList<>();
        private int unacknowledgedMoves;
        private int packets;
        private SimulatedRun edge;
        private Outbox outbox;
        private Stored stored;

        /** For how long its edge has served the {@link #stored} session; null until it releases it or crashes. */
        private @Nullable Long servedMillis;

        private @Nullable Location location;
        private long movedAt;
        private boolean isSubscribing;
        private long resubscribedAt;

        /** Whether the session has been restored since the last check. Messages may then be repeated. */
        private boolean isRestored;

        /** Whether a SUBSCRIBE has taken so long that the edge may have stopped waiting for Kafka. */
        private boolean hasStalled;

        Client(Kind kind, SimulatedRun edge) {
            this(kind, cluster.pick(kind.filters), edge);
        }

        Client(Kind kind, String filter, SimulatedRun edge) {
            this.kind = kind;
            this.edge = edge;
            Constraint constraint = switch (kind) {
                case PLAIN, ADDRESSED -> new Constraint.Plain();
                case NEIGHBORHOOD -> Constraint.of("zone", ZONE, "{}");
                case AROUND ->
                    Constraint.of(null, Region.EARTH.id(), "", new Geofence.Around(AROUND_METRES), null, null);
            };
            this.subscription = new Subscription(
                    id,
                    TopicFilter.parse(filter),
                    ShareName.NONE,
                    constraint,
                    new Subscription.Options(1, false, false, 0, null));
            edge.clients.add(id, null, null);
            this.outbox = edge.dispatcher.open(id);
            this.stored = new Stored(edge.id, edge.dispatcher.encode(outbox, true, true), false, null, cluster.now);
            clients.add(this);
            connect();
        }

        private void connect() {
            SimulatedRun at = edge;
            Outbox connected = outbox;
            outbox.connected(
                    this,
                    task -> at.loop.add(whileAt(connected, () -> {
                        store();
                        task.run();
                        at.outboxes.flush();
                    })),
                    cluster.now);
        }

        /** Returns a task that does nothing once the session has been restored elsewhere. */
        private Runnable whileAt(Outbox current, Runnable task) {
            return () -> {
                if (outbox.equals(current)) {
                    task.run();
                }
            };
        }

        private boolean isSubscribed() {
            return edge.subscriptions.table().get(subscription.key()) != null;
        }

        void store() {
            store(/* isPrompt= */ false);
        }

        /** @param isPrompt whether a later checkpoint of the edge supersedes the cursor's offset */
        void store(boolean isPrompt) {
            servedMillis = null;
            stored = new Stored(
                    edge.id,
                    edge.dispatcher.encode(outbox, !isPrompt, !isPrompt),
                    isSubscribed(),
                    edge.subscriptions.table().locations().of(id),
                    cluster.now);
        }

        /** Does what {@code SubscriptionService} does for a SUBSCRIBE. */
        void subscribe() {
            if (isSubscribing) {
                return;
            }
            isSubscribing = true;
            cluster.trace(id + " subscribes as " + kind + " at " + edge.id);
            List<Version> acknowledged = reference.acknowledged();
            long begunAt = cluster.now;
            Outbox current = outbox;
            boolean isNew = !isSubscribed();
            edge.subscriptions.acquire(subscription, cluster.now);
            SimulatedRun at = edge;
            at.when(
                    () -> at.isActive(subscription) && !(isNew && current.isCatchingUp()),
                    whileAt(
                            current,
                            () -> EdgeLoop.watch(at.retained
                                    .recovery
                                    .lookUp(List.of(subscription))
                                    .thenAccept(matches -> whileAt(current, () -> {
                                                hasStalled |= cluster.now - begunAt >= 3_000;
                                                begin(matches, isNew ? acknowledged : List.of());
                                            })
                                            .run()))));
        }

        private void begin(RetainedSource.Matches matches, List<Version> acknowledged) {
            isSubscribing = false;
            lastActive = this;
            resubscribedAt = isSubscribed() ? cluster.now : resubscribedAt;
            if (kind == Kind.PLAIN) {
                acknowledged.stream().filter(each -> matches(each, location)).forEach(owedBySubscribe::add);
            }
            edge.subscriptions.restore(subscription, cluster.now);
            cluster.trace(id + " begins");
            matches.served(subscription);
            store();
            var _ = matches.send();
        }

        void move() {
            if (kind == Kind.ADDRESSED || kind == Kind.AROUND) {
                reportLocation(somewhere());
            }
        }

        private void reportLocation(Location to) {
            location = to;
            movedAt = cluster.now;
            lastActive = this;
            visited.add(to);
            receivedHere.clear();
            cluster.trace(id + " moves to " + to);
            unsearched.removeIf(each -> !matches(each, to));
            if (isSubscribed()) {
                reference.acknowledged().stream()
                        .filter(each -> matches(each, to) && settled.contains(each) && !everReceived.contains(each))
                        .filter(each -> !unsearched.contains(each))
                        .forEach(owedByMoves::add);
            }
            SubscriptionTable table = edge.subscriptions.table();
            Location from = table.locations().of(id);
            table.locations().put(id, LastLocation.pinned(to), cluster.now);
            table.moved(id);
            // A move that changes the region waits for the routers, and the client can move again meanwhile.
            var routed = new CompletableFuture<Void>();
            if (cluster.random.nextInt(4) == 0) {
                edge.loop.add(whileAt(outbox, () -> routed.complete(null)));
            } else {
                routed.complete(null);
            }
            unacknowledgedMoves++;
            EdgeLoop.watch(edge.retained.recovery.clientMoved(id, from, routed).thenAccept(hasQueued -> {
                unacknowledgedMoves--;
                if (hasQueued) {
                    store();
                }
            }));
        }

        /** Roams at most once between two checks, and not before its moves are acknowledged. */
        void roam() throws UndecodableException {
            if (isRestored || unacknowledgedMoves > 0) {
                return;
            }
            acknowledge();
            store();
            servedMillis = 0L;
            if (edge.retained.moves.hasUnsearchedMoves(id)) {
                loseSearches();
            }
            if (isSubscribed()) {
                edge.subscriptions.acquire(subscription, cluster.now);
            }
            outbox.disconnected();
            var _ = edge.dispatcher.remove(outbox);
            edge.subscriptions.removeClient(id);
            edge.subscriptions.table().locations().put(id, null, cluster.now);
            edge.retained.recovery.removed(id);
            edge.clients.remove(id);
            restoreAt(edges.get(1 - edges.indexOf(edge)));
        }

        void recover(SimulatedRun at) throws UndecodableException {
            unacknowledgedMoves = 0;
            restoreAt(at);
            at.retained.recovery.recovered(id);
            Optional.ofNullable(location).ifPresent(this::reportLocation);
            loseSearches();
        }

        /**
         * The next edge searches only the place at which the client stays; see docs/limitations.md. A move within the
         * area of a message does not find that message.
         */
        private void loseSearches() {
            owedByMoves.stream().filter(each -> matches(each, location)).forEach(unsearched::add);
            owedByMoves.clear();
        }

        private void restoreAt(SimulatedRun at) throws UndecodableException {
            edge = at;
            isRestored = true;
            cluster.trace(id + " is restored at " + at.id);
            unacknowledged.clear();
            at.clients.add(id, null, null);
            Location last = stored.location();
            at.subscriptions.table().locations().put(id, last == null ? null : LastLocation.pinned(last), cluster.now);
            if (stored.isSubscribed()) {
                at.subscriptions.restore(subscription, cluster.now);
            }
            outbox = at.dispatcher.decode(id, stored.outbox(), checkpoints.get(stored.edge()));
            if (servedMillis == null) {
                servedMillis = checkpointTimes.getOrDefault(stored.edge(), 0L) - stored.at();
            }
            outbox.wasServedFor(servedMillis);
            at.dispatcher.resume(outbox);
            at.retained.senders.restore(id);
            at.retained.recovery.restored(id);
            connect();
            if (isSubscribing) {
                isSubscribing = false;
                subscribe();
            }
        }

        /** Returns whether a version may follow a newer one, as docs/reference/mqtt.md says. */
        private boolean mayArriveLate(Version version) {
            long publishedAt = version.message().publication().getEventTime();
            boolean isRoutedLateForRepeatedSubscribe = publishedAt <= stalledAt && stalledAt <= resubscribedAt;
            return isRestored || isRoutedLateForRepeatedSubscribe;
        }

        void acknowledge() {
            while (!unacknowledged.isEmpty()) {
                var puback = new Acknowledgement(Acknowledgement.Kind.COMPLETED, unacknowledged.remove());
                outbox.acknowledged(this, List.of(puback), cluster.now);
            }
        }

        @Override
        public Options options() {
            return new Options(2, PacketSize.MAX, false, false);
        }

        @Override
        public void send(List<Outbound> packets, @Nullable Runnable written) {
            packets.forEach(each -> receive((Outbound.Publish) each));
            Optional.ofNullable(written).ifPresent(edge.loop::add);
        }

        private void receive(Outbound.Publish packet) {
            packets++;
            unacknowledged.add(packet.packetId());
            Publication publication = packet.message().publication();
            Version version = reference.version(Integer.parseInt(Objects.requireNonNull(publication.getContentType())));
            if (visited.stream().noneMatch(at -> matches(version, at, true)) && !matches(version, null, true)) {
                faults.add(kind + " foreign: " + id + " got " + version);
            }
            if (version.clears() || publication.getPayload().hasRemaining()) {
                check(version, packet.retain());
                return;
            }
            // The edge has made an empty message of a version that was cleared, or has got another place.
            Version held = received.getOrDefault(version.key(), version);
            int from = version.message().hasEntity() ? Math.max(version.number(), held.number()) : 0;
            reference
                    .firstClearing(version.key(), from)
                    .filter(clearing -> !held.clears())
                    .ifPresent(clearing -> check(clearing, packet.retain()));
            boolean isOutdated = version.message().geofence() != null
                    && !reference.laterThan(held).isEmpty();
            if (isOutdated) {
                receivedHere.remove(version.key());
            } else if (!isRestored
                    && !received.getOrDefault(version.key(), version).clears()) {
                faults.add(kind + " wrong clearing: " + id + " got an empty " + version + " after " + held);
            }
        }

        private void check(Version version, boolean retain) {
            Version before = received.put(version.key(), version);
            if (before != null
                    && version.message().hasEntity()
                    && !mayArriveLate(version)
                    && version.number() < before.number()) {
                faults.add(kind + " order: " + id + " got " + version + " after " + before);
            }
            everReceived.add(version);
            receivedHere.add(version.key());
            owedByMoves.remove(version);
            cluster.trace(id + " gets " + version + (retain ? " with RETAIN" : ""));
            if (retain || isRestored || hasStalled) {
                owedBySubscribe.remove(version);
            }
        }

        @Override
        public void disconnect(ReasonCode code, String reason) {
            throw new AssertionError(reason);
        }

        private boolean matches(Version version, @Nullable Location at) {
            return matches(version, at, cluster.isMember(version.key().entity()));
        }

        private boolean matches(Version version, @Nullable Location at, boolean isMember) {
            Location place = version.message().location();
            double metres = at == null || place == null ? Double.POSITIVE_INFINITY : at.distance(place);
            return subscription.topicFilter().matches(version.key().topic())
                    && (kind != Kind.NEIGHBORHOOD || isMember)
                    && (kind != Kind.AROUND || metres <= AROUND_METRES)
                    && (version.message().geofence() == null || metres <= WARNING_METRES);
        }

        /** Returns whether the client must be told when the version that it has is cleared, or gets another place. */
        private boolean mustLearnOfEnd(Version got, Version last) {
            return ReferenceBroker.isMessage(got, cluster.now)
                    && receivedHere.contains(got.key())
                    && matches(got, location)
                    && !got.equals(last)
                    && !hasLeftQueuedSuccessor(got)
                    // A version that expires on its way to the client ends nothing.
                    && reference.laterThan(got).stream()
                            .noneMatch(each -> matches(each, location)
                                    && each.message().publication().getMessageExpiryInterval() != null)
                    && (got.message().geofence() != null || (last.clears() && kind == Kind.NEIGHBORHOOD));
        }

        /** Returns whether the last move has made the edge drop a later version; see docs/limitations.md. */
        private boolean hasLeftQueuedSuccessor(Version got) {
            return edge.outboxes
                            .lastDrop(id)
                            .filter(drop -> drop.reason() == DropReason.OUTSIDE_GEOFENCE && drop.at() >= movedAt)
                            .isPresent()
                    && reference.laterThan(got).stream()
                            .filter(each -> !each.clears() && !matches(each, location))
                            .anyMatch(each -> visited.stream().anyMatch(at -> matches(each, at) && matches(got, at)));
        }

        /** Compares what the client has with the reference. MQTT does not order the messages of two publishers. */
        void assertUpToDate() {
            String tag = (isRestored ? "restored " : "") + (hasStalled ? "stalled " : "") + kind;
            assertThat(faults).isEmpty();
            assertThat(isSubscribing).as("%s still waits for its SUBACK", id).isFalse();
            for (RetainedKey key : reference.keys()) {
                Version last = reference.possiblyLast(key).getFirst();
                Version got = received.get(key);
                if (kind == Kind.NEIGHBORHOOD && left.contains(key.entity())) {
                    receivedHere.remove(key);
                }
                if (last.message().hasEntity() && got != null) {
                    assertThat(mustLearnOfEnd(got, last))
                            .as("%s end: %s still has %s after %s", tag, id, got, last)
                            .isFalse();
                }
                if (!last.message().hasEntity() || !matches(last, location)) {
                    continue;
                }
                if (reference.retains(last, cluster.now)) {
                    assertThat(got).as("%s message: what %s has", tag, id).isEqualTo(last);
                } else if (kind == Kind.PLAIN
                        && got != null
                        && last.message().publication().getMessageExpiryInterval() == null) {
                    assertThat(got.clears())
                            .as("%s clearing: %s has %s after %s", tag, id, got, last)
                            .isTrue();
                }
            }
            assertThat(owedBySubscribe)
                    .as("%s flag: %s", tag, id)
                    .noneMatch(each -> reference.retains(each, cluster.now));
            assertThat(owedByMoves)
                    .as("%s passed: %s", tag, id)
                    .noneMatch(each -> reference.retains(each, cluster.now));
            owedBySubscribe.clear();
            owedByMoves.clear();
            unsearched.clear();
            settled.addAll(reference.acknowledged());
            isRestored = false;
            hasStalled = false;
        }
    }
}
