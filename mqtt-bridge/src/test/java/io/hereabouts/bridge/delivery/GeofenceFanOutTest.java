package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.location.LastLocation;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the subscription table together with the exact tests of geofences and content filters. */
class GeofenceFanOutTest {

    private static final List<String> FILTERS = List.of("a/#", "a/+", "a/b", "+/b", "#", "x");
    private static final List<String> TOPICS = List.of("a/b", "a", "a/b/c", "x");

    private final Random random = new Random(1);
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final ClientLocations locations = new ClientLocations(Optional.empty());
    private final SubscriptionTable table = new SubscriptionTable(locations);
    private long nanos;
    private long nanosPerTest;
    private final ClientTable sessions = new ClientTable(locations);
    private final FanOut fanOut = new FanOut(
            table,
            sessions,
            new EdgeMetrics(EdgeId.of("e"), meters),
            new CpuQuotas(() -> nanos += nanosPerTest, () -> 0),
            UserPropertyNames.DEFAULT);

    /** Returns a random location within 2° of the antimeridian, on either side. */
    private Location somewhere() {
        double lon = random.nextDouble(178, 182);
        return new Location(lon > 180 ? lon - 360 : lon, random.nextDouble(60, 62));
    }

    private static Subscription subscription(
            String client, String filter, String name, @Nullable Geofence fence, @Nullable String expression) {
        Constraint constraint = fence == null && expression == null
                ? new Constraint.Plain()
                : Constraint.of(
                        new Constraint.Name(name, NameKind.GEOFENCE_ID),
                        fence == null
                                ? NeighborhoodId.EVERYWHERE
                                : (fence instanceof Area area ? Region.of(area) : Region.EARTH).id(),
                        "",
                        fence,
                        expression == null ? null : ContentFilter.compile(expression),
                        null);
        return new Subscription(
                client,
                TopicFilter.parse(filter),
                ShareName.NONE,
                constraint,
                new Subscription.Options(1, false, false, 0, null));
    }

    private List<String> recipients(String topic, @Nullable Location location, @Nullable Area fence) {
        long[] regions = new long[Region.MAX_PER_LOCATION + 1];
        int count = location == null ? 0 : Region.handlesAt(location.lon(), location.lat(), regions);
        // The last element is 0, which is the handle of plain subscriptions.
        List<Long> handles = Arrays.stream(regions, 0, count + 1).boxed().toList();
        Publication publication = Publication.newBuilder(ScriptedLog.publication("1", 1, 0))
                .setTopic(topic)
                .build();
        return fanOut.expand(handles, new Message("e", publication, 0, location, fence)).stream()
                .map(Recipient::client)
                .toList();
    }

    @Test
    void shouldShowAFieldEdgeOnlyANewPlaceThatItMayRead() {
        Location old = new Location(13, 52);
        for (String user : List.of("limited", "unlimited")) {
            sessions.add("$field/" + user, user, null);
            table.put(subscription("$field/" + user, "a", "city", new Circle(old, 5_000), null));
        }
        sessions.grant("$field/unlimited", Grants.ALL);

        assertThat(toldOfMove(old, new Location(13.01, 52)))
                .containsExactlyInAnyOrder("$field/limited", "$field/unlimited");
        assertThat(toldOfMove(old, new Location(14, 52))).containsExactly("$field/unlimited");
    }

    @Test
    void shouldTellOnlyTheMemberOfASharedSubscriptionThatHasTheOldVersion() {
        Location old = new Location(13, 52);
        Location next = new Location(13.01, 52);
        for (String client : List.of("one", "other")) {
            Subscription own = subscription(client, "#", "", null, null);
            table.put(new Subscription(client, own.topicFilter(), new ShareName("g"), own.constraint(), own.options()));
            locations.put(client, LastLocation.pinned(old), 0);
        }
        List<Long> group = List.of(table.ofClient("one").iterator().next().handle());
        String chosen = Objects.requireNonNull(fanOut.chooseMember(List.of("one", "other"), "e"));

        assertThat(toldOfMove(group, old, next)).containsExactly(chosen);
        locations.put(chosen, LastLocation.pinned(new Location(13.005, 52)), 0);
        assertThat(toldOfMove(group, old, next)).isEmpty();
    }

    private List<String> toldOfMove(Location from, Location to) {
        return toldOfMove(List.of(Region.of(new Circle(from, 5_000)).id().handle()), from, to);
    }

    private List<String> toldOfMove(List<Long> handles, Location from, Location to) {
        Publication empty = Publication.newBuilder(ScriptedLog.publication("1", 1, 0))
                .setUserProperties(new NewPlace(to, "AROUND (500)").toProperties())
                .build();
        return fanOut.expand(handles, new Message("e", empty, 0, from, new Circle(from, 500))).stream()
                .map(Recipient::client)
                .toList();
    }

    @Test
    @Tag("extended")
    void shouldAgreeWithALinearScanWhileClientsMoveAndResubscribe() {
        Map<Subscription.Key, Subscription> all = new HashMap<>();
        Map<String, Location> places = new HashMap<>();
        int copies = 0;
        for (int step = 0; step < 4_000; step++) {
            String client = "c" + random.nextInt(150);
            double metres = Math.pow(10, random.nextDouble(3, 5.5));
            Geofence fence = Arrays.asList(null, new Geofence.Around(metres), new Circle(somewhere(), metres))
                    .get(random.nextInt(3));
            Subscription next = subscription(
                    client, FILTERS.get(random.nextInt(FILTERS.size())), "n" + random.nextInt(2), fence, null);
            if (random.nextInt(4) == 0) {
                table.remove(next.key());
                all.remove(next.key());
            } else {
                table.put(next);
                all.put(next.key(), next);
            }
            String mover = "c" + random.nextInt(150);
            Location to = places.compute(mover, (same, before) -> random.nextInt(10) == 0 ? null : somewhere());
            locations.put(mover, to == null ? null : LastLocation.pinned(to), 0);
            table.moved(mover);

            String topic = TOPICS.get(random.nextInt(TOPICS.size()));
            Location at = random.nextInt(5) == 0 ? null : somewhere();
            Circle audience = random.nextBoolean() ? null : new Circle(somewhere(), metres);
            Set<String> expected = all.values().stream()
                    .filter(each -> each.topicFilter().matches(topic)
                            && covers(audience, null, places.get(each.client()))
                            && covers(each.constraint().geofence(), places.get(each.client()), at))
                    .map(Subscription::client)
                    .collect(Collectors.toSet());

            assertThat(recipients(topic, at, audience))
                    .as("step %d", step)
                    .containsExactlyInAnyOrderElementsOf(expected);
            copies += expected.size();
        }
        assertThat(copies).isGreaterThan(10_000);
    }

    private static boolean covers(@Nullable Geofence fence, @Nullable Location client, @Nullable Location location) {
        if (fence instanceof Geofence.Around around) {
            return client != null && location != null && client.distance(location) <= around.metres();
        }
        return !(fence instanceof Circle circle)
                || (location != null && circle.center().distance(location) <= circle.metres());
    }

    @Test
    void shouldAbortTheSessionOfAClientWithCostlyFiltersAndServeTheOthers() {
        IntStream.range(0, 1_000).forEach(i -> table.put(subscription("costly", "#", "n" + i, null, "topic != 'x'")));
        table.put(subscription("modest", "#", "n", null, "topic != 'x'"));
        nanosPerTest = 20_000;
        int served = 0;

        for (int i = 0; i < 300; i++) {
            List<String> recipients = recipients("a", null, null);
            assertThat(recipients).contains("modest");
            served += recipients.size() - 1;
        }

        assertThat(served).isPositive();
        assertThat(sessions.abortedClients()).containsExactly("costly");
        assertThat(meters.counter("hereabouts.edge.dropped", "reason", "too_costly", "qos", "1")
                        .count())
                .isGreaterThan(100);
    }

    @Test
    void shouldFindOnlyTheContentFiltersThatHaveNeverWorked() {
        String onlyForA = "topic == 'a' || payload.sped > 5";
        table.put(subscription("mixed", "#", "n", null, onlyForA));
        table.put(subscription("wrong", "#", "n", null, "payload.sped > 5"));
        recipients("a", null, null);
        table.put(subscription("mixed", "#", "n", null, onlyForA));
        table.put(subscription("wrong", "#", "n", null, "payload.sped > 5"));
        IntStream.range(0, 5).forEach(i -> recipients("b", null, null));
        FailingFilters filters = fanOut.failingFilters();

        assertThat(filters.takeUnreported(10))
                .extracting(FailingFilters.Failing::description)
                .containsExactly("content filter payload.sped > 5 failed on all 6 messages of #");
        assertThat(filters.takeUnreported(10)).isEmpty();
        assertThat(filters.of("wrong")).hasSize(1);

        recipients("b", null, null);
        table.put(subscription("wrong", "#", "n", null, "payload.speed > 5"));

        assertThat(filters.takeUnreported(10)).isEmpty();
        assertThat(filters.of("wrong")).isEmpty();
    }

    /** No time passes on the wall clock here, as in an infinitely fast replay. */
    @Test
    void shouldServeTenOrdinarySubscriptionsAtAnyMessageRate() {
        IntStream.range(0, 10).forEach(i -> table.put(subscription("ordinary", "#", "n" + i, null, "topic != 'x'")));
        nanosPerTest = 20_000;

        for (int i = 0; i < 30_000; i++) {
            assertThat(recipients("a", null, null)).containsExactly("ordinary");
        }
    }

    @Test
    void shouldAbortTheSessionOfAClientWhoseMovingStageExceedsItsWorkBudget() {
        Area stage = new StageArea(
                new Condition.Related(Relation.DWITHIN, 446_767, null),
                Quantifier.ANY,
                List.of(GeometryCodec.readWkt(HostileGeometries.parallels(1_200))));
        Message atThePole = new Message("e", ScriptedLog.publication("1", 1, 0), 0, new Location(0, 90), null);
        ConditionMatcher matcher = new ConditionMatcher(
                table,
                sessions,
                new EdgeMetrics(EdgeId.of("e"), meters),
                new CpuQuotas(() -> nanos += nanosPerTest, () -> 0));

        matcher.detect("costly", atThePole, () -> stage.covers(new Location(0, 90)));

        assertThat(sessions.abortedClients()).containsExactly("costly");
        assertThat(meters.counter("hereabouts.edge.dropped", "reason", "too_costly", "qos", "1")
                        .count())
                .isOne();
    }
}
