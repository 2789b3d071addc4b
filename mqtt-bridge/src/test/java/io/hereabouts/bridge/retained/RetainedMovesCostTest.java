package io.hereabouts.bridge.retained;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.outbox.OutboxFixture;
import io.hereabouts.bridge.outbox.RecordingLink;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests where and when the work of a move among 100,000 retained messages runs. The edge loop and the searching thread
 * are queues, and the test sets the clocks, so no result depends on the speed of the machine.
 */
@Tag("extended")
class RetainedMovesCostTest {

    private static final int MESSAGES = 100_000;
    private static final int COLUMNS = 400;
    private static final int HUGE_METRES = 5_000_000;

    private static final RetainedPlaces PLACES = new RetainedPlaces();

    private final OutboxFixture edge = new OutboxFixture(config -> config);
    private final SubscriptionTable subscriptions = edge.table();
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final Queue<Runnable> searcher = new ArrayDeque<>();
    private long wallNanos;
    private long cpuNanos;

    /** The CPU time that passes between two readings of the CPU clock. */
    private long nanosPerSearch;

    private final InstantSource clock = () -> Instant.EPOCH;
    private final RetainedSenders senders = new RetainedSenders(
            subscriptions,
            edge.clients(),
            edge.outboxes(),
            edge.fanOut(),
            loop::add,
            clock,
            clock,
            (subscription, among) -> completedFuture(List.of()));
    private final RetainedMoves moves = new RetainedMoves(
            PLACES,
            subscriptions,
            edge.clients(),
            senders,
            new LiveVersions(PLACES, edge.clients(), senders, Routed::position, clock),
            new CpuQuotas(() -> cpuNanos += nanosPerSearch, () -> wallNanos),
            loop::add,
            searcher::add);

    @BeforeAll
    static void retain() throws UndecodableException {
        for (int site = 0; site < MESSAGES; site++) {
            Publication publication = Publication.newBuilder(RetainedRecord.publication("a", "ice", null))
                    .setLocation(new LonLat(at(site).lon(), at(site).lat(), 0f, false, null))
                    .build();
            PLACES.put(Retained.of(
                    new RetainedKey("a", "e" + site),
                    RetainedRecord.version(site),
                    RetainedRecord.record(Framing.encode(publication))));
        }
    }

    /** Returns the location of a message. The messages form a grid around the globe, at least 40 km apart. */
    private static Location at(int site) {
        return new Location(-180 + 0.9 * (site % COLUMNS), -62 + 0.5 * Math.floorDiv(site, COLUMNS));
    }

    @Test
    void shouldAnswerEachJumpWithASmallRadiusOnTheEdgeLoop() {
        RecordingLink car = subscribe("car", 500);

        List.of(0, 99_999, 50_200, 123).forEach(site -> move("car", site));

        assertThat(sites(car)).containsExactly(0, 99_999, 50_200, 123);
        assertThat(searcher).isEmpty();
    }

    @Test
    void shouldSearchAHugeRadiusOnAnotherThreadAndSendInBatchesWhileServingOthers() {
        RecordingLink jumper = subscribe("jumper", HUGE_METRES);
        RecordingLink car = subscribe("car", 500);

        move("jumper", 50_200);
        runLoop();
        move("car", 1);
        assertThat(sites(jumper)).isEmpty();
        assertThat(sites(car)).containsExactly(1);

        searcher.remove().run();
        runLoop();
        move("car", 2);
        assertThat(sites(car)).containsExactly(1, 2);
        Circle area = new Circle(at(50_200), HUGE_METRES);
        List<Integer> inside = IntStream.range(0, MESSAGES)
                .filter(site -> area.covers(at(site)))
                .boxed()
                .toList();
        assertThat(inside).hasSizeGreaterThan(10_000);
        assertThat(edge.store("jumper").queue().getPlaceholders())
                .as("the messages that are not queued until the client has acknowledged the first batch")
                .singleElement()
                .satisfies(
                        rest -> assertThat(rest.getUnsent().get(0).getOffset()).isLessThanOrEqualTo(inside.get(1_000)));

        acknowledgeAll(jumper);
        assertThat(sites(jumper)).isEqualTo(inside);
    }

    @Test
    void shouldNotSearchAgainForAClientThatJumpsWithoutReading() {
        subscribe("jumper", HUGE_METRES);
        move("jumper", 50_200);
        searcher.remove().run();
        runLoop();

        IntStream.range(0, 1_000).forEach(jump -> move("jumper", 97 * jump));
        moves.searchWaiting();

        assertThat(searcher).isEmpty();
        assertThat(edge.store("jumper").queue().getPlaceholders()).hasSize(1);
    }

    @Test
    void shouldPostponeTheMovesOfAClientThatExceedsItsCpuQuotaAndServeOthersAtOnce() {
        RecordingLink jumper = subscribe("jumper", 500);
        RecordingLink car = subscribe("car", 500);
        nanosPerSearch = Duration.ofSeconds(3).toNanos();
        move("jumper", 0);
        move("jumper", 30_000);
        nanosPerSearch = 0;

        move("jumper", 60_000);
        move("car", 1);
        moves.searchWaiting();
        assertThat(sites(jumper)).containsExactly(0, 30_000);
        assertThat(sites(car)).containsExactly(1);

        wallNanos += Duration.ofMinutes(1).toNanos();
        moves.searchWaiting();
        assertThat(sites(jumper)).containsExactly(0, 30_000, 60_000);
        assertThat(edge.clients().abortedClients()).isEmpty();
    }

    @Test
    void shouldServeOneSubscriptionInEachTaskOfTheEdgeLoopAfterALargeSearch() {
        RecordingLink jumper = subscribe("jumper", IntStream.range(0, 3_000).toArray());
        move("jumper", 50_200);
        searcher.remove().run();

        while (!loop.isEmpty()) {
            int before = jumper.publishes().size();
            loop.remove().run();
            assertThat(jumper.publishes()).hasSizeLessThanOrEqualTo(before + 1);
        }
        acknowledgeAll(jumper);
        assertThat(sites(jumper)).hasSize(3_000).containsOnly(50_200);
    }

    @Test
    void shouldLimitTheSearchOnTheEdgeLoopForAllSubscriptionsOfAClientTogether() {
        subscribe("many", IntStream.range(0, 1_001).toArray());

        move("many", 50_200);

        assertThat(searcher).hasSize(1);
    }

    @Test
    void shouldEndNoSessionBecauseOfTheMessagesOfOtherTopics() {
        subscribe("other", "b", IntStream.range(0, 60).map(n -> 19_000_000 + n).toArray());

        move("other", 50_200);
        searcher.remove().run();
        runLoop();

        assertThat(edge.clients().abortedClients()).isEmpty();
    }

    @Test
    void shouldLetOneUserRunOnlyTheLargeSearchesThatItsReserveCovers() {
        RecordingLink first = subscribe("first", HUGE_METRES);
        RecordingLink second = subscribe("second", HUGE_METRES);
        List.of("first", "second").forEach(client -> {
            edge.clients().add(client, "user", null);
            move(client, 50_200);
        });

        nanosPerSearch = Duration.ofSeconds(3).toNanos();
        searcher.remove().run();
        nanosPerSearch = 0;
        searcher.remove().run();
        runLoop();
        assertThat(sites(first)).isNotEmpty();
        assertThat(sites(second)).isEmpty();

        wallNanos += Duration.ofMinutes(1).toNanos();
        moves.searchWaiting();
        searcher.remove().run();
        runLoop();
        assertThat(sites(second)).isNotEmpty();
    }

    private RecordingLink subscribe(String client, int... radii) {
        return subscribe(client, "a", radii);
    }

    /** Connects a client that has one subscription with {@code AROUND} for each radius. */
    private RecordingLink subscribe(String client, String topicFilter, int... radii) {
        edge.clients().add(client, null, null);
        IntStream.of(radii)
                .forEach(metres -> subscriptions.put(new Subscription(
                        client,
                        TopicFilter.parse(topicFilter),
                        ShareName.NONE,
                        Constraint.of(
                                null, Region.EARTH.id(), "", GeofenceCodec.read("AROUND (" + metres + ")"), null, null),
                        new Subscription.Options(1, false, false, 0, null))));
        return edge.connect(client);
    }

    private void move(String client, int site) {
        Location from = subscriptions.locations().of(client);
        subscriptions.locations().put(client, LastLocation.pinned(at(site)), 0);
        subscriptions.moved(client);
        assertThat(moves.clientMoved(client, from, completedFuture(null))).isCompleted();
    }

    private void runLoop() {
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
    }

    private void acknowledgeAll(RecordingLink link) {
        int acknowledged = 0;
        for (var sent = link.publishes(); acknowledged < sent.size(); sent = link.publishes()) {
            sent.subList(acknowledged, sent.size()).forEach(packet -> edge.acknowledge(link, packet));
            acknowledged = sent.size();
            link.write();
            runLoop();
        }
    }

    private static List<Integer> sites(RecordingLink link) {
        return link.publishes().stream()
                .map(each -> Integer.valueOf(each.message().key().substring(1)))
                .toList();
    }
}
