package io.hereabouts.bridge.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.outbox.OutboxFixture;
import io.hereabouts.bridge.outbox.RecordingLink;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Interleaves moves, new versions, clearing and expiry. The live deliveries, the Kafka topic {@code retained}, the
 * routing watermark, the search thread and the edge loop each advance at random.
 */
class RetainedMovesSimulationTest {

    private static final EdgeId EDGE = EdgeId.of("e");
    private static final List<String> ENTITIES = List.of("ice", "roadworks", "crash");
    private static final List<String> CLIENTS = List.of("plain-1", "plain-2", "around-1", "around-2");
    private static final double AROUND_METRES = 400;
    private static final int STEPS = 600;

    /** @param offset the position in {@code publications}, which is also the publication's id */
    private record Version(long offset, String entity, Publication publication, long expiresAt) {

        boolean clears() {
            return !publication.getPayload().hasRemaining();
        }

        Message message() throws UndecodableException {
            return Message.of(entity, publication, 0);
        }
    }

    private long now = 1_000_000;
    private final InstantSource clock = () -> Instant.ofEpochMilli(now);
    private final OutboxFixture edge = new OutboxFixture(config -> config);
    private final RecordingLink link = edge.connect(CLIENTS.toArray(String[]::new));
    private final RetainedTable table = new RetainedTable(Long.MAX_VALUE);
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final Queue<Runnable> searcher = new ArrayDeque<>();
    private final RetainedSenders senders = new RetainedSenders(
            edge.table(),
            edge.clients(),
            edge.outboxes(),
            edge.fanOut(),
            loop::add,
            clock,
            clock,
            (subscription, among) -> {
                throw new AssertionError("no subscription has a neighborhood");
            });
    private final LiveVersions versions =
            new LiveVersions(table.places(), edge.clients(), senders, Routed::position, clock);
    private final RetainedMoves moves = new RetainedMoves(
            table.places(),
            edge.table(),
            edge.clients(),
            senders,
            versions,
            new CpuQuotas(() -> 0, () -> 0),
            loop::add,
            searcher::add);

    private final ScriptedLog deliveries = new ScriptedLog();
    private final List<Version> published = new ArrayList<>();
    private final Queue<Retained> candidates = new ArrayDeque<>();
    private int dispatched;
    private int indexed;

    /** The offset of the last message that each client has received, by client id and entity. */
    private final Map<List<String>, Long> received = new HashMap<>();

    private int checked;
    private int byMoves;
    private Random random = new Random(0);

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("hereabouts.retained.seeds", 50));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldLeaveNoSubscriberWithAnOutdatedMessage(long seed) throws Exception {
        random = new Random(seed);
        edge.setTime(now);
        CLIENTS.forEach(client -> edge.table().put(subscription(client)));
        if (seed % 4 == 0) {
            crowdOnePlace();
        }
        for (int step = 1; step <= STEPS; step++) {
            switch (random.nextInt(10)) {
                case 0 -> publish();
                case 1 -> dispatch();
                case 2 -> index();
                case 3 -> passWatermark();
                case 4 -> Optional.ofNullable(searcher.poll()).ifPresent(Runnable::run);
                case 5 -> Optional.ofNullable(loop.poll()).ifPresent(Runnable::run);
                case 6 -> tick(random.nextInt(1_000));
                default -> move(CLIENTS.get(random.nextInt(CLIENTS.size())));
            }
            checkReceived();
            if (step % 30 == 0) {
                settle();
                assertThatMatchingClientsHaveTheNewestVersions();
                tick(random.nextBoolean() ? 0 : 90_000);
            }
        }
        assertThat(byMoves).as("messages that moves have sent").isPositive();
    }

    private static Subscription subscription(String client) {
        Constraint constraint = client.startsWith("plain")
                ? new Constraint.Plain()
                : Constraint.of(
                        new Constraint.Name("near", NameKind.GEOFENCE_ID),
                        Region.EARTH.id(),
                        "",
                        new Geofence.Around(AROUND_METRES),
                        null,
                        null);
        return new Subscription(
                client,
                TopicFilter.parse("a"),
                ShareName.NONE,
                constraint,
                new Subscription.Options(1, false, false, 0, null));
    }

    /** Returns one of ten points on the equator, which are 111 m apart. */
    private Location somewhere() {
        return new Location(10 + 0.001 * random.nextInt(10), 0);
    }

    /** Retains so many messages of another topic name at one end of the road that a search there leaves the loop. */
    private void crowdOnePlace() throws UndecodableException {
        for (int i = 0; i < 1_100; i++) {
            Publication other = Publication.newBuilder(RetainedRecord.publication("other", "x", null))
                    .setLocation(new LonLat(10.0, 0.0, 0f, false, null))
                    .setGeofence("AROUND (200)")
                    .build();
            table.put(Retained.of(
                    new RetainedKey("other", "e" + i),
                    RetainedRecord.version(0),
                    RetainedRecord.record(Framing.encode(other))));
        }
    }

    private void publish() {
        Location at = somewhere();
        long offset = published.size();
        Long expirySeconds = random.nextInt(4) == 0 ? (Long) 20L : null;
        Publication publication = TestPublications.publication(
                        "a", String.valueOf(offset), 1, random.nextInt(5) == 0 ? "" : "x")
                .setEdge("edge")
                .setRetain(true)
                .setEventTime(now)
                .setMessageExpiryInterval(expirySeconds)
                .setLocation(new LonLat(at.lon(), at.lat(), 0f, false, null))
                .setGeofence(random.nextInt(4) == 0 ? null : "AROUND (300)")
                .build();
        String entity = ENTITIES.get(random.nextInt(ENTITIES.size()));
        published.add(new Version(offset, entity, publication, expirySeconds == null ? Long.MAX_VALUE : now + 20_000));
    }

    private void dispatch() throws UndecodableException {
        if (dispatched < published.size()) {
            Version next = published.get(dispatched++);
            List<Long> handles = List.of(
                    NeighborhoodId.EVERYWHERE.handle(), Region.EARTH.id().handle());
            Routed stored = deliveries.append(EDGE, next.offset(), next.publication(), handles.toArray(Long[]::new));
            Message message = next.message();
            var included = Objects.requireNonNull(
                    versions.restrict(new Routed(stored.delivery(), stored.ref(), message), now));
            edge.fanOut()
                    .expand(handles, message, included, List.of())
                    .forEach(recipient -> edge.outboxes().offer(recipient, stored.ref(), message, now));
            edge.outboxes().flush();
            checkReceived();
            for (String client : CLIENTS) {
                if (next.expiresAt() > now && matches(client, next)) {
                    assertThat(received.get(List.of(client, next.entity())))
                            .as("what %s has after the live delivery of %s, which may clear", client, next)
                            .isGreaterThanOrEqualTo(next.offset());
                }
            }
        }
    }

    private void index() throws UndecodableException {
        if (indexed < published.size()) {
            Version next = published.get(indexed++);
            var key = new RetainedKey("a", next.entity());
            if (next.clears()) {
                table.clear(key, RetainedRecord.version(next.offset()));
                return;
            }
            Retained retained = Retained.of(
                    key,
                    RetainedRecord.version(next.offset()),
                    RetainedRecord.record(Framing.encode(next.publication())));
            table.put(retained);
            if (versions.hasRecentMove()) {
                candidates.add(retained);
            }
        }
    }

    private void passWatermark() {
        if (!candidates.isEmpty() && candidates.element().position().offset() < dispatched) {
            versions.sendIfMissed(candidates.remove());
        }
    }

    private void move(String client) {
        ClientLocations locations = edge.table().locations();
        Location from = locations.of(client);
        locations.put(client, LastLocation.pinned(somewhere()), now);
        edge.table().moved(client);
        var _ = moves.clientMoved(client, from, CompletableFuture.completedFuture(null));
    }

    private void tick(long millis) {
        now += millis;
        edge.setTime(now);
        moves.searchWaiting();
    }

    private void settle() throws UndecodableException {
        do {
            dispatch();
            index();
            passWatermark();
            Optional.ofNullable(searcher.poll()).ifPresent(Runnable::run);
            Optional.ofNullable(loop.poll()).ifPresent(Runnable::run);
            tick(0);
            checkReceived();
        } while (Math.min(dispatched, indexed) < published.size()
                || !(candidates.isEmpty() && searcher.isEmpty() && loop.isEmpty()));
    }

    /** Checks each packet at the moment when it is sent. */
    private void checkReceived() throws UndecodableException {
        while (checked < link.publishes().size()) {
            Outbound.Publish packet = link.publishes().get(checked++);
            Version version = published.get(
                    Integer.parseInt(packet.message().publication().getPublicationId()));
            String client = packet.recipient().client();
            assertThat(matches(client, version))
                    .as("%s matches for %s", version, client)
                    .isTrue();
            assertThat(version.offset())
                    .as("the version that %s gets of %s", client, version.entity())
                    .isGreaterThanOrEqualTo(received.getOrDefault(List.of(client, version.entity()), 0L));
            if (packet.retain()) {
                byMoves++;
                assertThat(published.subList(0, Math.max(dispatched, indexed)))
                        .as("newer versions that the edge knows")
                        .noneMatch(
                                other -> other.entity().equals(version.entity()) && other.offset() > version.offset());
            }
            received.put(List.of(client, version.entity()), version.offset());
            edge.acknowledge(link, packet);
        }
    }

    private boolean matches(String client, Version version) throws UndecodableException {
        Message message = version.message();
        Location at = edge.table().locations().of(client);
        double metres = at == null ? Double.POSITIVE_INFINITY : at.distance(Objects.requireNonNull(message.location()));
        return version.expiresAt() >= now
                && (message.geofence() == null || metres <= 300)
                && (client.startsWith("plain") || metres <= AROUND_METRES);
    }

    private void assertThatMatchingClientsHaveTheNewestVersions() throws UndecodableException {
        Map<String, Version> newest = new HashMap<>();
        published.forEach(version -> newest.put(version.entity(), version));
        for (Version version : newest.values()) {
            for (String client : CLIENTS) {
                if (!version.clears() && version.expiresAt() > now && matches(client, version)) {
                    assertThat(received).containsEntry(List.of(client, version.entity()), version.offset());
                }
            }
        }
    }
}
