package io.hereabouts.bridge.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.bridge.subscription.Subscribing;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.AdmissionMethod;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates clients that move among three edges while the edges crash, freeze and stop, and while the router fails
 * over, and while grants change. One seed determines the whole interleaving.
 * {@code -Dhereabouts.sessions.seeds} runs more seeds.
 */
class HandOverSimulationTest {

    private static final List<EdgeId> EDGES = List.of(EdgeId.of("east"), EdgeId.of("west"), EdgeId.of("north"));
    private static final int STEPS = 20_000;
    private static final int MAX_SETTLING_STEPS = 2_000_000;

    /** The faults that a run may inject, in addition to lost connections and router failovers. */
    enum Faults {
        ORDERLY_STOPS,
        CRASHES,
        CRASHES_AND_ZOMBIES
    }

    /** The state of a session at the time when its grant changes. */
    enum State {
        CONNECTED,
        OFFLINE,
        PARKED,
        MOVING,
        ADOPTED,
        RESTARTED
    }

    private final SimulatedKafka kafka = new SimulatedKafka();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final EdgeMetrics metrics = new EdgeMetrics(EdgeId.of("e"), meters);
    private final Random random = new Random();
    private final List<SimulatedEdge> edges = new ArrayList<>();
    private final List<SimulatedClient> clients = new ArrayList<>();

    /** Empty in a run without authentication. */
    private final Map<EdgeId, SimulatedSecurityFile> securityFiles = new HashMap<>();

    /** The newest grants, by user. Each edge reloads them at its own time. */
    private final Map<String, Set<String>> grants = new HashMap<>();

    @AfterEach
    void closeSecurityFiles() {
        securityFiles.values().forEach(SimulatedSecurityFile::close);
    }

    private static IntStream seeds() {
        return IntStream.range(
                Integer.getInteger("hereabouts.sessions.seed", 0),
                Integer.getInteger("hereabouts.sessions.seeds", Faults.values().length));
    }

    static Stream<Arguments> runs() {
        return seeds().mapToObj(seed -> Arguments.of(seed, Faults.values()[seed % Faults.values().length]));
    }

    @ParameterizedTest
    @MethodSource("runs")
    void shouldKeepEachSessionWhole(int seed, Faults faults) {
        start(seed);

        for (int i = 0; i < STEPS; i++) {
            disturb(faults);
            step();
        }
        settle();

        clients.forEach(this::assertGotEverythingInOrder);
        assertPublishedOnce(/* butForZombies= */ faults == Faults.CRASHES_AND_ZOMBIES);
        assertThat(payloads("will"))
                .as("wills of clients that came back in time")
                .isEmpty();
        assertThat(meters.find("hereabouts.edge.dropped").counters()).allMatch(counter -> counter.count() == 0);
        assertThat(meters.counter("hereabouts.edge.session.events", "event", "resumed")
                        .count())
                .isPositive();
        assertNothingIsLeftBehind();
    }

    @ParameterizedTest
    @MethodSource("runs")
    @Tag("extended")
    void shouldDeliverAllThatIsGrantedAndNothingElseWhileGrantsChange(
            int seed, Faults faults, @TempDir Path directory) {
        startSecured(seed, directory);
        for (int i = 0; i < 4; i++) {
            clients.add(SimulatedClient.authenticated("client " + i, kafka, random));
            grants.put("client " + i, Set.of("topic 0", "topic 1", "topic 2"));
        }
        edges.forEach(edge -> edge.reload(grants));

        for (int i = 0; i < STEPS; i++) {
            subscribeToGrants();
            disturbGrants();
            disturb(faults);
            step();
        }
        edges.forEach(edge -> edge.reload(grants));
        subscribeToGrants();
        settle();

        clients.forEach(this::assertGotEverythingInOrder);
        assertThat(clients).allSatisfy(client -> assertThat(client.forbidden).isEmpty());
        assertThat(meters.find("hereabouts.edge.dropped").counters())
                .filteredOn(counter -> counter.count() > 0)
                .allMatch(counter -> "not_authorized".equals(counter.getId().getTag("reason")));
        assertNothingIsLeftBehind();
    }

    static Stream<Arguments> runsInEachState() {
        return Stream.of(State.values())
                .flatMap(state -> runs().map(run -> Arguments.of(state, run.get()[0], run.get()[1])));
    }

    @ParameterizedTest
    @MethodSource("runsInEachState")
    @Tag("extended")
    void shouldKeepTheAllowedMessagesOfARevokedSubscription(
            State state, int seed, Faults faults, @TempDir Path directory) {
        startSecured(seed, directory);
        SimulatedClient client = queueInState(state);

        client.giveUp("#");
        grant(client, "topic 0", "topic 1");
        client.stalls = false;
        if (client.connection == null && seed % 2 == 0) {
            client.connect(edges.get(0).dead ? edges.get(1) : edges.get(0));
        }
        runFor(random.nextInt(chance(2) ? 500 : 2 * (int) SimulatedEdge.GRACE.toMillis()));
        SimulatedEdge owner = ownerOf(client).orElse(edges.get(0));
        switch (faults) {
            case ORDERLY_STOPS -> owner.drain();
            case CRASHES -> owner.dead = true;
            case CRASHES_AND_ZOMBIES -> owner.pausedUntil = kafka.now + 12_000;
        }
        runFor(random.nextInt(15_000));
        settle();

        assertThat(client.forbidden).isEmpty();
        assertNothingIsLeftBehind();
        assertGotAllOfTopics(client, "topic 0", "topic 1");
    }

    @ParameterizedTest
    @EnumSource(names = {"OFFLINE", "PARKED", "ADOPTED", "RESTARTED"})
    @Tag("extended")
    void shouldLoseNothingWhenAGrantIsWidenedAgainWithinTheGracePeriod(State state, @TempDir Path directory) {
        startSecured(1, directory);
        SimulatedClient client = queueInState(state);

        grant(client, "topic 0");
        runFor(SimulatedEdge.GRACE.toMillis() / 2);
        burst(100);
        grant(client, "#");
        runFor(2 * SimulatedEdge.GRACE.toMillis());
        burst(100);
        settle();

        assertGotAllOfTopics(client, "topic 0", "topic 1", "topic 2");
    }

    /** Returns a client in this state that has subscribed to {@code #}, and has more than a page of messages to get. */
    private SimulatedClient queueInState(State state) {
        SimulatedClient client = SimulatedClient.authenticated("c", kafka, random);
        grants.put(client.id, Set.of("#"));
        edges.forEach(edge -> edge.reload(grants));
        connectAndSubscribe(client, "#");
        SimulatedEdge east = edges.get(0);
        if (state == State.CONNECTED) {
            client.stalls = true;
        } else {
            queueWhileOffline(client, 0);
        }
        // If the edge is dead, no cursor lists the messages, and only the subscription can find them.
        east.dead = state == State.ADOPTED || state == State.RESTARTED;
        burst(2_500);
        runUntil(() -> kafka.hasCommitted(kafka.ends()) && (east.dead || east.hasReadAllDeliveries()));
        switch (state) {
            case CONNECTED, OFFLINE -> {}
            case PARKED -> {
                kafka.fill(east.id, 45_000);
                int parked = 1 + random.nextInt(2_500);
                runUntil(() -> kafka.parked >= parked);
            }
            case MOVING -> client.connect(edges.get(1));
            case ADOPTED -> runUntil(() -> ownerOf(client).isPresent());
            case RESTARTED -> restart(0);
        }
        return client;
    }

    private Optional<SimulatedEdge> ownerOf(SimulatedClient client) {
        return edges.stream()
                .filter(edge -> !edge.dead && edge.sessions.claims.get(client.id) != null)
                .findFirst();
    }

    /** Replaces the grants of a client. The edges reload their files one after another. */
    private void grant(SimulatedClient client, String... topicFilters) {
        grants.put(client.id, Set.of(topicFilters));
        for (SimulatedEdge edge : edges) {
            edge.reload(grants);
            runFor(random.nextInt(50));
        }
    }

    /** Sometimes adds or removes a grant, or lets an edge reload its file. The grant of "topic 0" is never removed. */
    private void disturbGrants() {
        if (chance(500)) {
            SimulatedClient client = any(clients);
            String topic = "topic " + (1 + random.nextInt(2));
            Set<String> changed = new HashSet<>(grants.getOrDefault(client.id, Set.of()));
            if (!changed.add(topic)) {
                changed.remove(topic);
                client.giveUp(topic);
            }
            grants.put(client.id, changed);
        } else if (chance(50)) {
            any(edges).reload(grants);
        }
    }

    /** Lets the clients subscribe to all granted topics, unless an edge with an older file could still revoke them. */
    private void subscribeToGrants() {
        if (securityFiles.values().stream().allMatch(file -> file.has(grants))) {
            clients.forEach(client ->
                    grants.getOrDefault(client.id, Set.of()).stream().sorted().forEach(client::subscribe));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldWriteAQos2PublishOnceWhenItsEdgeCrashesBeforeThePubrec(int nextEdge) {
        start(1);
        clients.clear();
        SimulatedClient client = connectAndSubscribe(new SimulatedClient("c", kafka, random), "topic");
        client.publish();
        runUntil(() -> !payloads("up").isEmpty());

        edges.get(0).dead = true;
        if (nextEdge == 0) {
            restart(0);
        }
        client.connect(edges.get(nextEdge));
        runUntil(client::isIdle);

        assertThat(payloads("up")).hasSize(1).isEqualTo(client.completed);
    }

    @Test
    void shouldWriteAQos2PublishOnceWhenItsClientMovesWhileThePartitionHasNoLeader() {
        start(1);
        clients.clear();
        SimulatedClient client = connectAndSubscribe(new SimulatedClient("c", kafka, random), "topic");
        edges.get(0).otherWritesStallUntil = kafka.now + 30_000;
        client.publish();
        runFor(10_000);

        client.connect(edges.get(1));
        runFor(25_000);
        settle();

        assertThat(payloads("up")).hasSize(1).isEqualTo(client.completed);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldPublishAWillOfQos2OnceWhenItsEdgeCrashesBeforeDeletingIt(boolean isWritten) {
        start(1);
        clients.clear();
        var will = new ClientWill(
                "entity/0", TestPublications.publication("will", "id", 2, "").build(), 0, 0, null);
        SimulatedClient client = connectAndSubscribe(
                new SimulatedClient("c", kafka, random, () -> SimulatedClient.request("c", false, 3_600, will)),
                "topic");
        edges.get(0).otherWritesStallUntil = isWritten ? 0 : Long.MAX_VALUE;
        Objects.requireNonNull(client.connection).close();
        long closedAt = kafka.now;
        runUntil(() -> !payloads("will").isEmpty() || kafka.now > closedAt + 5_000);
        assertThat(payloads("will")).hasSize(isWritten ? 1 : 0);

        edges.get(0).dead = true;
        runFor(60_000);

        assertThat(payloads("will")).hasSize(1);
    }

    @Test
    void shouldAdoptTheSessionsOfADeadEdgeAndPublishTheirWillsOnceTheyAreDue() {
        start(1);
        clients.forEach(client -> client.connect(edges.get(0)));
        runUntil(() -> clients.stream().allMatch(SimulatedClient::isIdle));
        edges.get(0).dead = true;
        long diedAt = kafka.now;
        burst(700);

        runUntil(() -> payloads("will").size() == clients.size());

        assertThat(kafka.now - diedAt).isBetween(118_000L, 125_000L);
        assertThat(edges.subList(1, 3)).allMatch(edge -> !edge.sessions.claims.isEmpty());
        settle();
        clients.forEach(this::assertGotEverythingInOrder);
        assertThat(payloads("will")).doesNotHaveDuplicates();
        assertNothingIsLeftBehind();
    }

    @Test
    void shouldChargeASessionThatHadNoUserToItsFirstLogin() {
        start(1);
        clients.clear();
        SimulatedClient open =
                new SimulatedClient("c", kafka, random, () -> SimulatedClient.request("c", false, 3_600, null));
        queueWhileOffline(connectAndSubscribe(open, "topic"), 100);
        clients.clear();
        edges.get(0).table.grant("c", Grants.ALL);

        SimulatedClient login = connectAndSubscribe(SimulatedClient.authenticated("c", kafka, random), "topic");
        runFor(10_000);

        assertThat(login.received).hasSize(100);
        var memory = edges.get(0).table.memory();
        assertThat(memory.usedBy("c")).isEqualTo(memory.used());
    }

    /** The security file allows every will that has no admission, so no adoption may lose the admission. */
    @ParameterizedTest
    @ValueSource(longs = {0, 3_600})
    void shouldKeepTheAdmissionThatAuthorizesAWillOnEachEdgeThatAdoptsIt(long sessionExpirySeconds) {
        start(1);
        clients.clear();
        var admission = new StoredAdmission("alice", AdmissionMethod.TOKEN, "key", List.of("driver"), "digest");
        ClientWill will = SimulatedClient.will("c", "will", 0, random).withAdmission(admission);
        var identity = new ClientConnection.Identity("alice", admission);
        var request = new ClientConnection.Request("c", false, sessionExpirySeconds, identity, will);
        connectAndSubscribe(new SimulatedClient("c", kafka, random, () -> request), "topic");
        edges.forEach(edge -> edge.otherWritesStallUntil = Long.MAX_VALUE);

        // The first edge that adopts the will crashes too, before Kafka has stored the will.
        SimulatedEdge owner = edges.get(0);
        for (int adoption = 0; adoption < 2; adoption++) {
            owner.dead = true;
            runFor(60_000);

            owner = edges.stream()
                    .filter(edge -> !edge.dead && !edge.dueWills.isEmpty())
                    .findAny()
                    .orElseThrow();
            assertThat(owner.dueWills).extracting(ClientWill::admission).containsExactly(admission);
        }
    }

    @ParameterizedTest
    @MethodSource("runs")
    void shouldPublishAWillBeforeTheNextConnackAndNeverAfterIt(int seed, Faults faults) {
        start(seed);
        clients.clear();
        for (int i = 0; i < 8; i++) {
            String id = "device " + i;
            clients.add(new SimulatedClient(
                    id,
                    kafka,
                    random,
                    () -> SimulatedClient.request(
                            id,
                            chance(2),
                            chance(2) ? 0 : 3_600,
                            chance(4) ? null : SimulatedClient.will(id, "presence", chance(3) ? 2 : 0, random))));
        }

        for (int i = 0; i < 3 * STEPS; i++) {
            disturbPresence(faults);
            step();
        }
        settle();

        Map<String, Integer> lastOffsets = new HashMap<>();
        List<Publication> wills = kafka.publications.get(0);
        IntStream.range(0, wills.size())
                .forEach(offset -> lastOffsets.put(wills.get(offset).getPublicationId(), offset));
        assertThat(lastOffsets).isNotEmpty();
        for (SimulatedClient client : clients) {
            for (int i = 1; i < client.connacks.size(); i++) {
                ClientWill will = client.connacks.get(i - 1).request().will();
                Integer offset =
                        will == null ? null : lastOffsets.get(will.publication().getPublicationId());
                if (offset != null || (will != null && will.delaySeconds() == 0)) {
                    assertThat(offset)
                            .as("offset of will %d of %s", i, client.id)
                            .isLessThan(client.connacks.get(i).offset());
                }
            }
        }
        assertNothingIsLeftBehind();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300, 1_000})
    void shouldPassTheSharedQueueOfAnEndedSessionOnAlthoughItsEdgeCrashes(int stepsUntilCrash) {
        start(stepsUntilCrash);
        clients.clear();
        SimulatedClient leaving = connectAndSubscribe(new SimulatedClient("leaving", kafka, random), "$share/g/topic");
        queueWhileOffline(leaving, 3_000);
        SimulatedClient staying = connectAndSubscribe(new SimulatedClient("staying", kafka, random), "$share/g/topic");

        edges.get(0).sessions.coordinator.disconnect(leaving.id, true, "");
        runUntil(() -> stored().session(leaving.id, "")
                .map(each -> each.cursor().getQueue())
                .isEmpty());
        IntStream.range(0, stepsUntilCrash).forEach(i -> step());
        edges.get(0).dead = true;
        restart(0);
        staying.connect(edges.get(0));
        clients.remove(leaving);
        settle();

        assertThat(Set.copyOf(staying.received).size()).isEqualTo(3_000);
        assertThat(stored().clients()).containsExactly(staying.id);
    }

    @Test
    void shouldKeepTheQueueOfASessionThatIsResumedElsewhereWithoutExpiry() {
        start(1);
        clients.clear();
        Iterator<Long> expiries = List.of(3_600L, 0L).iterator();
        SimulatedClient slow = connectAndSubscribe(
                new SimulatedClient(
                        "slow", kafka, random, () -> SimulatedClient.request("slow", false, expiries.next(), null)),
                "#");
        queueWhileOffline(slow, 10_000);

        // The client reads nothing while its old edge deletes unneeded deliveries twice.
        slow.connect(edges.get(1));
        clients.set(0, new SimulatedClient("idle", kafka, random));
        runFor(200_000);
        clients.set(0, slow);
        settle();

        assertThat(slow.received.size()).isEqualTo(10_000);
        assertThat(stored().lowestNeeded("east")).isEmpty();
    }

    @Test
    void shouldNeitherRewriteAnUntouchedOfflineSessionNorReadOldDeliveriesForIt() {
        start(1);
        clients.clear();
        SimulatedClient offline = connectAndSubscribe(new SimulatedClient("offline", kafka, random), "topic");
        connectAndSubscribe(new SimulatedClient("busy", kafka, random), "other");
        queueWhileOffline(offline, 3);
        long writes = cursorWrites(offline);

        stream("other", 15);
        runFor(5_000);
        assertThat(cursorWrites(offline)).isEqualTo(writes);
        edges.get(0).dead = true;
        kafka.log("east").recordsRead = 0;
        offline.connect(edges.get(1));
        runUntil(() -> offline.received.size() == 3
                && !edges.get(1)
                        .sessions
                        .claims
                        .session(offline.id)
                        .orElseThrow()
                        .outbox
                        .isCatchingUp());

        assertThat(kafka.log("east").recordsRead)
                .as("one batch with the payloads")
                .isLessThan(110);
    }

    @Test
    void shouldNotRewriteAnUntouchedOfflineSessionAtARestart() {
        start(1);
        clients.clear();
        SimulatedClient offline = connectAndSubscribe(new SimulatedClient("offline", kafka, random), "topic");
        queueWhileOffline(offline, 3);
        long writes = cursorWrites(offline);

        for (long millis : List.of(2_000L, 15_000L, 2_000L)) {
            edges.get(0).drain();
            runUntil(() -> edges.get(0).dead);
            restart(0);
            runFor(millis);
        }

        assertThat(cursorWrites(offline)).isEqualTo(writes);
        settle();
        assertThat(offline.received).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(longs = {4_000, 15_000})
    void shouldLoseNothingWhenAnEdgeCrashesAgainBeforeItsSessionsHaveCaughtUp(long millis) {
        start(1);
        clients.clear();
        SimulatedClient offline = connectAndSubscribe(new SimulatedClient("offline", kafka, random), "topic");
        queueWhileOffline(offline, 0);
        stream("topic", 6);
        edges.get(0).dead = true;
        restart(0);

        edges.get(0).readsStall = true;
        runFor(millis);
        edges.get(0).dead = true;

        settle();
        assertGotEverythingInOrder(offline);
    }

    @Test
    void shouldChargeAStoredQueueOnEveryEdge() {
        start(1);
        clients.clear();
        var client = new SimulatedClient("c", kafka, random, () -> SimulatedClient.request("c", false, 3_600, null));
        queueWhileOffline(connectAndSubscribe(client, "topic"), 3_000);
        runFor(310_000);

        long charged = edges.get(0).table.memory().used();
        assertThat(charged).isBetween(3_000 * 5L, 3_000 * 15L);
        assertThat(edges)
                .allSatisfy(edge -> assertThat(edge.table.memory().used()).isEqualTo(charged));
        settle();
        runFor(3_000);
        assertThat(edges).allMatch(edge -> edge.table.memory().used() < 2_000);
    }

    @Test
    void shouldRarelyWriteAnOfflineSessionWithASteadyStreamAndLoseNothingInACrash() {
        start(1);
        clients.clear();
        SimulatedClient offline = connectAndSubscribe(new SimulatedClient("offline", kafka, random), "topic");
        queueWhileOffline(offline, 0);
        long writes = cursorWrites(offline);

        stream("topic", 30);
        assertThat(cursorWrites(offline) - writes).isBetween(1L, 3L);
        edges.get(0).dead = true;
        settle();

        assertGotEverythingInOrder(offline);
    }

    @ParameterizedTest
    @MethodSource("runs")
    void shouldKeepQueuesWholeWhenAFaultInterruptsParking(int seed, Faults faults) {
        startParking(seed);
        // The queues have copies of QoS 2 in flight, and one of them has a page.
        SimulatedClient first = connectAndSubscribe(new SimulatedClient("first", kafka, random), "#");
        connectAndSubscribe(new SimulatedClient("second", kafka, random), "topic 0");
        burst(1_300);
        runUntil(() -> !first.received.isEmpty());
        for (SimulatedClient client : clients) {
            Objects.requireNonNull(client.connection).close();
            client.leave();
        }
        runFor(15_000);
        SimulatedEdge east = edges.get(0);
        long end = kafka.fill(east.id, 40_000);
        int parked = 1 + random.nextInt(1_000);
        runUntil(() -> kafka.parked >= parked);
        if (seed % 2 == 0) {
            // The fault comes while the changed pages and cursors are being written.
            long parkedAt = kafka.now;
            WrittenSession written = Objects.requireNonNull(east.sessions.claims.get(first.id)).written;
            runUntil(() -> written.at > parkedAt);
        }
        runFor(random.nextInt(30));

        switch (faults) {
            case ORDERLY_STOPS -> first.connect(any(edges));
            case CRASHES -> east.dead = true;
            case CRASHES_AND_ZOMBIES -> east.pausedUntil = kafka.now + 12_000;
        }
        runFor(random.nextInt(15_000));
        if (east.dead) {
            restart(0);
        }
        runUntil(() -> kafka.log("east").first > end / 2);
        settle();

        clients.forEach(this::assertGotEverythingInOrder);
        assertNothingIsLeftBehind();
    }

    @Test
    void shouldKeepParkedMessagesWhenACrashStoresTheirPageButNotItsCursor() {
        startParking(1);
        SimulatedClient client = connectAndSubscribe(new SimulatedClient("c", kafka, random), "topic");
        queueWhileOffline(client, 1_100);
        SimulatedEdge west = edges.get(1);
        edges.get(2).dead = true;
        kafka.fill(edges.get(0).id, 20_000);
        edges.get(0).drain();
        runUntil(() -> west.sessions.claims.session("c").isPresent());
        restart(0);
        runUntil(() -> kafka.parked == 1_100);
        edges.get(0).dead = true;

        int before = kafka.sessions.size();
        runUntil(() -> west.peers().registry().lowestNeeded("east").isEmpty());
        int page = IntStream.range(before, kafka.sessions.size())
                .filter(i -> SessionKey.clientOf(kafka.sessions.get(i).key()).equals("c"))
                .findFirst()
                .orElseThrow();
        kafka.sessions.subList(page + 1, kafka.sessions.size()).clear();
        restart(1);
        runFor(8_000);
        settle();

        assertThat(client.received.size()).isEqualTo(1_100);
    }

    @Test
    void shouldNotSkipTheOffsetsThatATruncatedLogReusesAfterACrash() {
        start(1);
        clients.clear();
        SimulatedClient client = connectAndSubscribe(new SimulatedClient("c", kafka, random), "topic");
        SimulatedEdge east = edges.get(0);
        queueWhileOffline(client, 0);
        int kept = kafka.log("east").records.size();
        kafka.fill(east.id, 10);
        runFor(3_000);

        kafka.log("east").truncate(kept);
        runUntil(() -> east.peers().checkpoint("east").orElseThrow().getRead() == kept);
        east.dead = true;
        stream("topic", 1);
        settle();

        assertGotEverythingInOrder(client);
    }

    static Stream<Arguments> crashesAfterATruncation() {
        return seeds().boxed().flatMap(seed -> Stream.of(Arguments.of(seed, false), Arguments.of(seed, true)));
    }

    /** The edge crashes before it notices the truncation, or up to two checkpoints later. */
    @ParameterizedTest
    @MethodSource("crashesAfterATruncation")
    void shouldSkipNothingNewWhenAnEdgeCrashesSoonAfterALogTruncation(int seed, boolean restarts) {
        start(seed);
        clients.clear();
        SimulatedEdge east = edges.get(0);
        SimulatedClient stalled = connectAndSubscribe(new SimulatedClient("stalled", kafka, random), "topic 0");
        SimulatedClient offline = connectAndSubscribe(new SimulatedClient("offline", kafka, random), "topic 1");
        SimulatedClient busy = connectAndSubscribe(new SimulatedClient("busy", kafka, random), "topic 2");
        int kept = kafka.log("east").records.size();
        kafka.fill(east.id, 100);
        runFor(3_000);
        // The cursor of this client has an offset that Kafka will use again.
        queueWhileOffline(offline, 0);

        kafka.log("east").truncate(kept);
        stalled.stalls = true;
        burst(300);
        // A PUBLISH of QoS 2 causes checkpoints before the round ends.
        busy.publish();
        for (int i = 0; i < seed % 3; i++) {
            runUntilCommit("east");
        }
        east.dead = true;
        runUntil(() -> kafka.hasCommitted(kafka.ends()));
        if (!restarts) {
            runUntil(() -> clients.stream().allMatch(client -> ownerOf(client).isPresent()));
        }
        stalled.stalls = false;
        settle();

        clients.forEach(this::assertGotEverythingInOrder);
    }

    @Test
    void shouldNotTakeNewDeliveriesForAcknowledgedInTheRoundOfALogTruncation() {
        start(1);
        clients.clear();
        SimulatedClient client = connectAndSubscribe(new SimulatedClient("c", kafka, random), "topic 0");
        int kept = kafka.log("east").records.size();
        kafka.fill(edges.get(0).id, 100);
        runFor(3_000);
        runUntilCommit("east");

        kafka.log("east").truncate(kept);
        // The client confirms the report of the loss, and its PUBLISH stores a cursor that is not lagging.
        kafka.publish(1, "topic 0", 1, "id", "1/1/0");
        runUntil(() -> !client.received.isEmpty());
        client.publish();
        runUntil(client::isIdle);
        client.stalls = true;
        kafka.publish(1, "topic 0", 1, "id", "1/1/1");
        runUntilCommit("east");
        edges.get(0).dead = true;
        client.stalls = false;
        settle();

        assertGotEverythingInOrder(client);
    }

    private void runUntilCommit(String edge) {
        int before = kafka.sessions.size();
        byte[] key = SessionKey.checkpoint(edge).bytes();
        runUntil(() -> kafka.sessions.subList(before, kafka.sessions.size()).stream()
                .anyMatch(record -> Arrays.equals(record.key(), key)));
    }

    @Test
    void shouldRefuseAConnectUntilTheEvictionIsStored() {
        start(1);
        SimulatedEdge edge = edges.get(0);
        SimulatedClient client = new SimulatedClient("walker", kafka, random);
        clients.add(client);
        client.connect(edge);
        runUntil(client::isOnline);
        List<String> connecting = new ArrayList<>();
        edge.sessions.transfer.addListener(new SessionTransfer.Listener() {
            @Override
            public void connecting(ClientConnection.Request request) {
                connecting.add(request.client());
            }

            @Override
            public void changed(String id) {}
        });

        edge.loop.add(() -> edge.sessions.transfer.evict(client.id, EdgeId.of("tram"), /* resumed= */ true));
        client.connect(edge);
        runUntil(() -> client.connection == null);
        assertThat(connecting).isEmpty();
        assertThat(client.refusals).containsExactly(ReasonCode.SERVER_UNAVAILABLE);

        runUntil(() -> !edge.sessions.transfer.isEvicted(client.id));
        client.connect(edge);
        runUntil(client::isOnline);
        assertThat(connecting).containsExactly(client.id);
    }

    @Test
    void shouldParkABroadcastOnceAndDeliverItAsLongAsKafkaHasIt() {
        startParking(1);
        for (String id : List.of("a", "b", "c")) {
            queueWhileOffline(
                    connectAndSubscribe(
                            new SimulatedClient(
                                    id, kafka, random, () -> SimulatedClient.request(id, false, 1_000_000, null)),
                            "topic"),
                    id.equals("c") ? 1 : 0);
        }
        for (int pass = 1; pass <= 2; pass++) {
            kafka.now += Duration.ofDays(2).toMillis();
            long end = kafka.fill(edges.get(0).id, 1_500);
            runUntil(() -> kafka.log("east").first >= end);
            assertThat(kafka.parked).isEqualTo(pass);
        }

        kafka.now += Duration.ofDays(4).toMillis();
        settle();

        assertThat(clients).allSatisfy(client -> assertThat(client.received).hasSize(1));
    }

    @Test
    void shouldKeepNoDeliveriesForAnUnreportedLossOrADeletedMessage() {
        startParking(1);
        queueWhileOffline(connectAndSubscribe(new SimulatedClient("c", kafka, random), "topic"), 1);
        edges.get(0).sessions.claims.session("c").orElseThrow().outbox.countLosses(1);
        kafka.log("east").first = kafka.log("east").records.size();

        long end = kafka.fill(edges.get(0).id, 1_500);
        runUntil(() -> kafka.log("east").first >= end);

        assertThat(stored().session("c", "").orElseThrow().cursor().getQueue().getLost())
                .isOne();
        settle();
        assertThat(meters.get("hereabouts.edge.dropped")
                        .tags("reason", "retention", "qos", "1")
                        .counter()
                        .count())
                .isOne();
    }

    @Test
    @Tag("extended")
    void shouldParkAQueueThatIsLongerThanOneBatch() {
        startParking(1);
        SimulatedClient client = connectAndSubscribe(new SimulatedClient("c", kafka, random), "topic");
        queueWhileOffline(client, 105_000);
        runFor(60_000);
        long end = kafka.fill(edges.get(0).id, 1_700_000);
        runUntil(() -> kafka.log("east").first > end / 2);
        assertThat(kafka.parked).isEqualTo(105_000);
    }

    private void startSecured(int seed, Path directory) {
        EDGES.forEach(edge -> securityFiles.put(edge, new SimulatedSecurityFile(edge, directory, metrics)));
        startParking(seed);
    }

    private void startParking(int seed) {
        kafka.cleanUp = Duration.ofSeconds(3);
        start(seed);
        clients.clear();
    }

    /** Publishes 30 messages of QoS 2 in each second. */
    private void stream(String topic, int seconds) {
        for (int i = 0; i < 30 * seconds; i++) {
            kafka.publish(1, topic, 2, "id", "1/2/" + kafka.ends()[1]);
            runFor(33);
        }
    }

    private long cursorWrites(SimulatedClient client) {
        StoredSessions registry = new StoredSessions();
        return kafka.sessions.stream()
                .flatMap(record -> registry.apply(record).stream())
                .filter(key -> key.client().equals(client.id) && key.part().equals(SessionKey.CURSOR))
                .count();
    }

    @Test
    void shouldKeepASessionWhenAConnectionWithoutExpiryEndsBeforeItsConnack() {
        start(1);
        clients.clear();
        Iterator<Long> expiries = List.of(3_600L, 0L, 3_600L).iterator();
        SimulatedClient client = connectAndSubscribe(
                new SimulatedClient(
                        "c", kafka, random, () -> SimulatedClient.request("c", false, expiries.next(), null)),
                "#");
        queueWhileOffline(client, 10);

        client.connect(edges.get(0));
        Objects.requireNonNull(client.connection).close();
        client.leave();
        runFor(3_000);
        settle();

        assertThat(client.received).hasSize(10);
    }

    @Test
    void shouldNotPassOverTheSubscriptionsOfAClientForEachSubscribe() {
        start(1);
        clients.clear();
        SimulatedClient client = connectAndSubscribe(new SimulatedClient("c", kafka, random), "t/0");

        for (int i = 1; i < 200; i++) {
            client.subscribe("t/" + i);
            runUntil(client::isIdle);
        }

        assertThat(Subscribing.listed(edges.get(0).subscriptions)).isLessThan(200);
        assertThat(SubscriptionCodec.decode(stored().session("c", "").orElseThrow()))
                .hasSize(200);
    }

    private SimulatedClient connectAndSubscribe(SimulatedClient client, String topicFilter) {
        clients.add(client);
        client.subscribe(topicFilter);
        client.connect(edges.get(0));
        runUntil(client::isIdle);
        return client;
    }

    private void queueWhileOffline(SimulatedClient client, int publications) {
        Objects.requireNonNull(client.connection).close();
        client.leave();
        runFor(1_000);
        for (int i = 0; i < publications; i++) {
            kafka.publish(1, "topic", 1, "id", String.valueOf(i));
        }
        runFor(10_000);
    }

    private void runFor(long millis) {
        long end = kafka.now + millis;
        runUntil(() -> kafka.now >= end);
    }

    private StoredSessions stored() {
        StoredSessions registry = new StoredSessions();
        kafka.sessions.forEach(registry::apply);
        return registry;
    }

    /**
     * Injects at most one random connect, disconnect or edge fault. Dead edges stay down long enough for their sessions
     * to be adopted. No edge freezes while it publishes a will, because Kafka cannot fence that write.
     */
    private void disturbPresence(Faults faults) {
        int index = random.nextInt(edges.size());
        SimulatedEdge edge = edges.get(index);
        if (chance(100)) {
            (chance(2) ? clients.get(0) : chance(4) ? any(clients) : clients.get(1)).connect(edge);
        } else if (chance(1_000)) {
            any(clients).leave();
        } else if (edge.dead && chance(2_000)) {
            restart(index);
        } else if (chance(15_000)) {
            edge.drain();
        } else if (faults != Faults.ORDERLY_STOPS && chance(isHandingOver(edge) ? 3_000 : 10_000)) {
            edge.dead = true;
        } else if (faults == Faults.CRASHES_AND_ZOMBIES
                && chance(5_000)
                && edge.sessions.claims.all().stream().noneMatch(own -> edge.sessions.wills.isPublishing(own.client))) {
            edge.pausedUntil = kafka.now + random.nextInt(12_000);
        }
    }

    private void start(int seed) {
        random.setSeed(seed);
        EDGES.forEach(edge -> edges.add(newRun(edge)));
        for (int i = 0; i < 4; i++) {
            clients.add(new SimulatedClient("client " + i, kafka, random));
            clients.get(i).subscribe("topic " + i % 3);
        }
    }

    private void step() {
        kafka.now += random.nextInt(3);
        kafka.step(random);
        any(clients).step();
        SimulatedEdge edge = any(edges);
        if (edge.isRunning()) {
            edge.step();
        }
    }

    private void disturb(Faults faults) {
        SimulatedClient client = any(clients);
        int index = random.nextInt(edges.size());
        SimulatedEdge edge = edges.get(index);
        // The last client stays offline for many rounds, so that sweeps write its cursor.
        if (client.equals(clients.get(3)) && client.connection != null && chance(300)) {
            client.connection.close();
            client.leave();
        }
        if (client.equals(clients.get(3)) && !client.subscribed.isEmpty() && !chance(10)) {
            return;
        }
        // The first client reconnects often, and only to two of the edges.
        if (chance(client.equals(clients.get(0)) ? 60 : 700) || (client.connection == null && chance(200))) {
            client.connect(client.equals(clients.get(0)) ? edges.get(index % 2) : edge);
        } else if (chance(3_000)) {
            client.leave();
        } else if (securityFiles.isEmpty() && chance(10_000)) {
            client.subscribe("topic " + random.nextInt(3));
        } else if (chance(50)) {
            client.publish();
        } else if (chance(40)) {
            burst(chance(500) ? 2_500 : 1);
        } else if (chance(1_000)) {
            kafka.failRouter();
        } else if (edge.dead && chance(1_500)) {
            restart(index);
        } else if (chance(faults == Faults.ORDERLY_STOPS ? 5_000 : 20_000)) {
            edge.drain();
        } else if (faults != Faults.ORDERLY_STOPS && chance(isHandingOver(edge) ? 600 : 6_000)) {
            edge.dead = true;
        } else if (faults == Faults.CRASHES_AND_ZOMBIES && chance(5_000)) {
            edge.pausedUntil = kafka.now + random.nextInt(12_000);
        }
    }

    private static boolean isHandingOver(SimulatedEdge edge) {
        return edge.sessions.claims.all().stream()
                .anyMatch(own -> !own.state().isOwned() || !own.written.state.isOwned());
    }

    private void restart(int index) {
        edges.set(index, newRun(edges.get(index).id));
    }

    private SimulatedEdge newRun(EdgeId edge) {
        return new SimulatedEdge(edge, kafka, random, metrics, Optional.ofNullable(securityFiles.get(edge)));
    }

    private void burst(int publications) {
        for (int i = 0; i < publications; i++) {
            int partition = random.nextInt(SimulatedKafka.PARTITIONS);
            int qos = 1 + random.nextInt(2);
            kafka.publish(
                    partition,
                    "topic " + random.nextInt(3),
                    qos,
                    "id",
                    partition + "/" + qos + "/" + kafka.ends()[partition]);
        }
    }

    /**
     * Runs the simulation until all edges are running, all clients are connected and idle, all sessions have caught up,
     * and nothing has been received for five simulated seconds.
     */
    private void settle() {
        long quietSince = kafka.now;
        int received = -1;
        for (int i = 0; kafka.now - quietSince < 5_000; i++) {
            assertThat(i).as("steps until it settles").isLessThan(MAX_SETTLING_STEPS);
            IntStream.range(0, edges.size())
                    .filter(index -> edges.get(index).dead)
                    .forEach(this::restart);
            clients.stream()
                    .filter(client -> client.connection == null && chance(100))
                    .forEach(client -> client.connect(any(edges)));
            step();
            int now =
                    clients.stream().mapToInt(client -> client.received.size()).sum();
            if (now != received
                    || !clients.stream().allMatch(SimulatedClient::isIdle)
                    || clients.stream().anyMatch(SimulatedClient::isCatchingUp)
                    || !edges.stream().allMatch(SimulatedEdge::isRunning)) {
                quietSince = kafka.now;
                received = now;
            }
        }
    }

    private void runUntil(BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertThat(i).as("steps until the condition holds").isLessThan(MAX_SETTLING_STEPS);
            step();
        }
    }

    private void assertGotEverythingInOrder(SimulatedClient client) {
        assertGotInOrder(client, client.subscribed);
    }

    private void assertGotAllOfTopics(SimulatedClient client, String... topics) {
        Map<String, int[]> fromStart = new HashMap<>();
        Stream.of(topics).forEach(topic -> fromStart.put(topic, new int[SimulatedKafka.PARTITIONS]));
        assertGotInOrder(client, fromStart);
    }

    /** @param expected for each topic name, the offsets of {@code publications} from which no message may be lost */
    private void assertGotInOrder(SimulatedClient client, Map<String, int[]> expected) {
        Set<String> missing = new LinkedHashSet<>();
        expected.forEach((topic, from) -> {
            for (int partition = 0; partition < from.length; partition++) {
                kafka.publications.get(partition).stream()
                        .skip(from[partition])
                        .filter(each -> each.getTopic().equals(topic))
                        .forEach(each -> missing.add(payload(each)));
            }
        });
        Set<String> seen = new HashSet<>();
        Map<String, Integer> last = new HashMap<>();
        for (String payload : client.received) {
            String stream = payload.substring(0, payload.lastIndexOf('/'));
            int offset = Integer.parseInt(payload.substring(stream.length() + 1));
            boolean isFirst = seen.add(payload);
            assertThat(isFirst || stream.endsWith("/1"))
                    .as("%s gets %s once", client.id, payload)
                    .isTrue();
            if (isFirst && missing.remove(payload)) {
                assertThat(offset)
                        .as("%s gets %s in order", client.id, payload)
                        .isGreaterThan(last.getOrDefault(stream, -1));
                last.put(stream, offset);
            }
        }
        assertThat(missing).as("lost for %s", client.id).isEmpty();
    }

    private void assertPublishedOnce(boolean butForZombies) {
        assertThat(payloads("up"))
                .containsAll(clients.stream()
                        .flatMap(client -> client.completed.stream())
                        .toList());
        Stream<Publication> written = kafka.publications.get(0).stream()
                .filter(each -> each.getTopic().equals("up"));
        // A duplicate has the same publication-id as its original, so distinct() removes it.
        List<String> distinct = written.map(each -> List.of(payload(each), each.getPublicationId()))
                .distinct()
                .map(each -> each.get(0))
                .toList();
        assertThat(butForZombies ? distinct : payloads("up")).doesNotHaveDuplicates();
    }

    private void assertNothingIsLeftBehind() {
        StoredSessions registry = stored();
        Set<Interest> needed = new HashSet<>();
        for (SimulatedClient client : clients) {
            EdgeId edge = Objects.requireNonNull(client.connection).edge.id;
            assertThat(registry.records(client.id))
                    .as("claims of %s", client.id)
                    .extracting(StoredClaim::edge)
                    .containsExactly(edge.value());
            assertThat(registry.records(client.id).get(0).needs())
                    .as("needs of %s", client.id)
                    .isEmpty();
            client.subscribed
                    .keySet()
                    .forEach(topic ->
                            needed.add(new Interest(NeighborhoodId.EVERYWHERE, TopicFilter.parse(topic), edge)));
        }
        assertThat(edges.stream().mapToInt(edge -> edge.interests.size()).sum())
                .as("interests")
                .isEqualTo(needed.size());
    }

    private List<String> payloads(String topic) {
        return kafka.publications.get(0).stream()
                .filter(each -> each.getTopic().equals(topic))
                .map(HandOverSimulationTest::payload)
                .toList();
    }

    private static String payload(Publication publication) {
        return StandardCharsets.UTF_8
                .decode(publication.getPayload().duplicate())
                .toString();
    }

    private boolean chance(int oneIn) {
        return random.nextInt(oneIn) == 0;
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }
}
