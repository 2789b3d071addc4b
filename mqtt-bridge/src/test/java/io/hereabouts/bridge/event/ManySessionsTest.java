package io.hereabouts.bridge.event;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.WaitingDelivery;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.testkit.oracle.EventOracle;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests events for sessions that share a topic filter. Positions are given in meters east and north of 0° 0°. */
class ManySessionsTest {

    private static final long NOW = 1_800_000_000_000L;
    private static final List<Long> HANDLES = List.of(Region.EARTH.id().handle());
    private static final Set<Event> ALL = Set.of(Event.values());
    private static final Set<Event> WITHOUT_CROSS = Set.of(Event.ENTER, Event.EXIT, Event.INSIDE, Event.DWELL);

    /**
     * A fix that the test has published.
     *
     * @param audience the clients inside the message's geofence, or null if the message has no geofence
     */
    private record Published(Fix fix, @Nullable Set<String> audience) {
        boolean isFor(String client) {
            return audience == null || audience.contains(client);
        }
    }

    private final Set<String> catchingUp = new HashSet<>();
    private final List<Events> edges = List.of(edge(), edge());
    private final Events events = edges.get(0);
    private final List<Published> log = new ArrayList<>();
    private int concerned;

    @ParameterizedTest
    @ValueSource(ints = {10, 2_000})
    void shouldInvolveOnlyTheSessionsWhoseGeofencesAFixIsInOrLeavesOrCrosses(int sessions) {
        IntStream.range(0, sessions).forEach(i -> subscribe("c" + i, i * 1_000, ALL));

        assertThat(fix(2_500, 0)).isEmpty();
        assertThat(fix(3_000, 1)).containsExactly("enter c3", "inside c3");
        assertThat(fix(3_500, 2)).containsExactly("exit c3");
        assertThat(fix(5_500, 3)).containsExactlyInAnyOrder("cross c4", "cross c5");
        assertThat(fix(8_500, 1)).as("late").isEmpty();
        assertThat(fix(5_600, 4)).isEmpty();

        assertThat(concerned).isEqualTo(4);
        assertThat(events.bytes()).isLessThan(1_000);
    }

    @Test
    void shouldGiveANewSessionTheEventsOfAReplayThatIsLateForOthers() {
        subscribe("old", 0, ALL);
        fix(-500, 0);
        subscribe("between", 0, ALL);
        assertThat(fix(500, 1)).containsExactly("cross old");
        fix(600, 2);
        subscribe("new", 0, ALL);

        assertThat(fix(-500, 0)).isEmpty();
        assertThat(fix(500, 1)).containsExactly("cross new");
    }

    @Test
    void shouldNeedNoCursorWhileNothingIsNear() {
        subscribe("c", 0, WITHOUT_CROSS);
        events.encode("c");
        fix(5_000, 0);
        subscribe("c", 10, WITHOUT_CROSS);
        assertThat(events.needOwnCursor("c")).isFalse();

        fix(0, 1);
        assertThat(events.needOwnCursor("c")).isTrue();
        events.encode("c");
        assertThat(events.needOwnCursor("c")).isFalse();

        subscribe("c", 20, WITHOUT_CROSS);
        assertThat(events.needOwnCursor("c"))
                .as("the geofence has moved with a thing inside")
                .isTrue();
    }

    @Test
    void shouldExportTheOriginOfACrossingToAFieldEdge() throws Exception {
        Subscription subscription = subscribe("c", 0, ALL);
        events.retain("c", 0, 0);
        fix(-5_000, 0);
        var exported = new Events.Stored(events.export("c", 0).orElseThrow(), Map.of());
        events.removed(subscription);

        subscribe("c", 0, ALL);
        events.restore("c", exported);

        assertThat(fix(5_000, 1)).containsExactly("cross c");
    }

    /**
     * A session that does not ask for {@code cross} events may accept a late fix after it has moved. The runs with late
     * fixes therefore use only sessions that ask for them.
     */
    @ParameterizedTest
    @CsvSource({"1, false", "2, false", "3, true", "4, true"})
    void shouldAgreeWithTheOracleWhileSessionsBeginMoveAndCatchUp(long seed, boolean hasLateFixes) throws Exception {
        Random random = new Random(seed);
        List<Session> sessions = new ArrayList<>();
        for (int step = 0; step < 2_000; step++) {
            if (step % 100 == 0) {
                Circle circle = new Circle(at(random.nextInt(2_000), 0), 30 + random.nextInt(200));
                sessions.add(
                        new Session("c" + step, circle, hasLateFixes || random.nextBoolean() ? ALL : WITHOUT_CROSS));
            }
            int bus = random.nextInt(80);
            Location location = at(bus * 25 + random.nextDouble(-400, 400), random.nextDouble(-300, 300));
            long time = NOW + 1_000L * (step - (hasLateFixes ? random.nextInt(100) : 0));
            Set<String> audience = random.nextInt(10) > 0
                    ? null
                    : sessions.stream()
                            .map(each -> each.client)
                            .filter(each -> random.nextBoolean())
                            .collect(Collectors.toSet());
            publish(
                    new Published(
                            new Fix("bus" + bus, location, 0, time, time, true, step, NOW + 86_400_000), audience),
                    sessions);
            for (Session session : sessions) {
                session.actAtRandom(random);
            }
        }
        assertThat(sessions)
                .flatMap(each -> each.expected.values().stream()
                        .flatMap(Set::stream)
                        .distinct()
                        .toList())
                .containsAll(ALL);
        sessions.forEach(each -> each.edge.removed(each.subscription));
        assertThat(edges).allMatch(edge -> edge.bytes() == 0);
    }

    private void publish(Published next, List<Session> sessions) {
        log.add(next);
        List<Detected> detected = new ArrayList<>();
        for (Events edge : edges) {
            detected.addAll(detect(
                    edge,
                    next.fix,
                    next.audience == null,
                    client -> !catchingUp.contains(client) && next.isFor(client)));
        }
        for (Session session : sessions) {
            Fix fix = next.fix;
            session.expected.put(
                    log.size() - 1,
                    next.isFor(session.client)
                            ? session.oracle.expect(fix.thing(), fix.location(), fix.time())
                            : Set.of());
            if (!catchingUp.contains(session.client)) {
                session.verifyNext(detected);
            }
        }
    }

    private final class Session {
        final String client;
        final Circle circle;
        final Subscription subscription;
        final EventOracle oracle;
        final Map<Integer, Set<Event>> expected = new HashMap<>();
        Events edge = events;
        Events.Stored stored;
        int offset = log.size();
        int storedOffset = offset;

        Session(String client, Circle circle, Set<Event> detect) {
            this.client = client;
            this.circle = circle;
            this.subscription = subscribe(client, circle, detect);
            this.oracle = new EventOracle(
                    circle, Objects.requireNonNull(subscription.constraint().detection()));
            this.stored = edge.encode(client).orElseThrow();
        }

        void actAtRandom(Random random) throws UndecodableException {
            if (random.nextInt(50) == 0) {
                stored = edge.encode(client).orElseThrow();
                storedOffset = offset;
            }
            if (random.nextInt(300) == 0) {
                offset = edge.needOwnCursor(client) ? storedOffset : offset;
                edge.removed(subscription);
                edge = edges.get(random.nextInt(edges.size()));
                edge.put(subscription, circle);
                edge.restore(client, stored);
                catchingUp.add(client);
            }
            for (int i = 0; i < 3 && offset < log.size(); i++) {
                Published next = log.get(offset);
                verifyNext(detect(edge, next.fix, false, each -> each.equals(client) && next.isFor(client)));
            }
            if (offset == log.size()) {
                catchingUp.remove(client);
            }
        }

        void verifyNext(List<Detected> detected) {
            Set<Event> actual = detected.stream()
                    .filter(each -> each.subscription().client().equals(client))
                    .map(Detected::event)
                    .collect(Collectors.toSet());
            assertThat(actual).as("%s at offset %d", client, offset).isEqualTo(expected.get(offset));
            offset++;
        }
    }

    private Events edge() {
        return new Events(
                new EdgeMetrics(EdgeId.of("e"), new SimpleMeterRegistry()),
                Events.MAX_BYTES,
                client -> null,
                catchingUp::contains);
    }

    private Subscription subscribe(String client, double east, Set<Event> detect) {
        return subscribe(client, new Circle(at(east, 0), 100), detect);
    }

    private Subscription subscribe(String client, Circle circle, Set<Event> detect) {
        Constraint constraint = Constraint.of(
                new Constraint.Name("site", NameKind.GEOFENCE_ID),
                Region.EARTH.id(),
                "",
                circle,
                null,
                new Detection(detect, 60, 20, StrayRule.OFF.maxSpeed()));
        var subscription = new Subscription(
                client,
                TopicFilter.parse("#"),
                ShareName.NONE,
                constraint,
                new Subscription.Options(1, false, false, 0, null));
        events.put(subscription, circle);
        return subscription;
    }

    private List<String> fix(double east, long seconds) {
        return detect(
                        events,
                        new Fix(
                                "bus",
                                at(east, 0),
                                0,
                                NOW + seconds * 1_000,
                                NOW + 86_400_000,
                                true,
                                0,
                                NOW + 86_400_000),
                        true,
                        client -> true)
                .stream()
                .map(each -> each.event() + " " + each.subscription().client())
                .toList();
    }

    private List<Detected> detect(Events edge, Fix fix, boolean isForAll, Predicate<String> isNew) {
        return edge.detect(
                "t", HANDLES, fix, FixSources.OTHERS, WaitingDelivery::new, isForAll, (client, detection) -> {
                    concerned++;
                    if (isNew.test(client)) {
                        detection.run();
                    }
                });
    }

    private static Location at(double east, double north) {
        return new Location(east / 111_319.5, north / 110_574.3);
    }
}
