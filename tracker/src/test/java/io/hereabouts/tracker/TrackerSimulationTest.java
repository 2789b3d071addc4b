package io.hereabouts.tracker;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.world.ChangeSet;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Mixes live fixes, late fixes, replays, changes of sites, meters and rules, backlogs, outages and failovers, as a seed
 * determines. At each quiet moment, the latest state is compared with plain arithmetic. All vans and sites are on the
 * equator, so a place is a number of meters east of longitude 0.
 */
class TrackerSimulationTest {

    private static final int STEPS = 1_200;
    private static final int ROAD_METERS = 1_000;
    private static final double METERS_PER_DEGREE = 111_319.49;
    private static final double HYSTERESIS = 20;

    /** The difference that is allowed between the tracker's distances and those of this test, in meters. */
    private static final double ROUNDING = 1;

    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final long FIRST_REPLAYED_DAY =
            Instant.parse("2020-01-01T00:00:00Z").toEpochMilli();

    private static final int METER_SECONDS = 400;

    /** The speed of a message that has none, so that all conditions of alarms fail. */
    private static final int NO_SPEED = -1;

    private record Position(double meters, long time, String topic, int speed) {
        ByteBuffer payload() {
            return UTF_8.encode(speed == NO_SPEED ? "{}" : "{\"speed\":" + speed + "}");
        }
    }

    private record Rule(int distance, boolean matchesAllTopics) {
        boolean matches(String topic) {
            return matchesAllTopics || topic.startsWith("fleet/");
        }
    }

    /** The facts about a van that the test knows without asking the tracker. */
    private static final class Van {
        final String id;
        final List<List<Position>> replays = new ArrayList<>();

        @Nullable
        Position live;

        @Nullable
        Position replayed;

        /** The uptime in seconds at the van's last live message on the silence rule's topic filter; -1 before. */
        long heardAt = -1;

        ExpectedAlarms alarms = new ExpectedAlarms();

        /** The replayed days that the current alarms have seen. */
        final Set<List<Position>> testedReplays = new HashSet<>();

        Van(String id) {
            this.id = id;
        }
    }

    private final List<Van> vans =
            IntStream.range(0, 8).mapToObj(i -> new Van("van/" + i)).toList();
    private final Map<String, Double> sites = new TreeMap<>();
    private final Map<String, Rule> collections = new TreeMap<>();

    /** The visits whose enter event was the last event, each as trip, entity, collection and geofence. */
    private final Set<List<String>> openVisits = new HashSet<>();

    /** The live alarms whose raised event was the last event, each as entity, rule and geofence. */
    private final Set<List<String>> raisedAlarms = new HashSet<>();

    /** The uptime in seconds at which each meter joined its silence rule. Meters never publish. */
    private final Map<String, Long> meters = new HashMap<>();

    private final Map<String, Integer> eventCounts = new HashMap<>();
    private TrackerDriver tracker;
    private final Random random = new Random();
    private String silenceRule = "quiet-0";
    private int silenceSeconds = 600;
    private int alarmsVersion;
    private boolean isReplayRepeated;
    private long uptimeSeconds;
    private long lastOutageAt;

    static LongStream seeds() {
        return LongStream.of(1, 2, Long.getLong("hereabouts.tracker.seed", new Random().nextLong()));
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        collections.put("a", new Rule(100, /* matchesAllTopics= */ false));
        applyRules();
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("extended")
    void shouldListAVanInsideExactlyWhereItsLastFixIsAndAlternateEnterAndExit(long seed) throws Exception {
        System.out.println("TrackerSimulationTest: seed " + seed);
        random.setSeed(seed);
        for (int step = 0; step < STEPS; step++) {
            try {
                act(vans.get(random.nextInt(vans.size())));
                checkEvents();
                isReplayRepeated = false;
                if (random.nextInt(8) == 0) {
                    checkQuietMoment();
                }
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ", step " + step + ": " + e.getMessage(), e);
            }
        }
        assertThat(eventCounts)
                .containsKeys(
                        "enter",
                        "exit",
                        "enter changed",
                        "exit changed",
                        "exit removed",
                        "replayed enter",
                        "replayed exit",
                        "silent",
                        "resumed",
                        "raised",
                        "cleared",
                        "cleared left",
                        "cleared removed",
                        "replayed raised",
                        "replayed cleared");
    }

    /**
     * Sends each trip twice. The second van buffers whole stretches, repeats fixes, reports stray positions and wrong
     * times, and has a second sensor.
     */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldReportTheSameEventsForADisturbedVanAsForAnUndisturbedVan(long seed) throws Exception {
        System.out.println("TrackerSimulationTest: seed " + seed);
        random.setSeed(seed);
        tracker.useRules("""
                collections:
                  a: {geofences: {stages: [{categories: [site]}]}, distance: 100, hysteresis: 0, max-speed: 150}
                alarms: {fast: {topic: 'fleet/#', raise: 'payload.speed > 50'}}
                """);
        for (int site = 0; site < 6; site++) {
            tracker.addSite("site/" + site, "POINT (" + somewhere() / METERS_PER_DEGREE + " 0)");
        }
        List<Publication> events = new ArrayList<>();
        List<Position> sent = new ArrayList<>();
        List<Position> buffer = new ArrayList<>();
        for (int step = 0; step < 600; step++) {
            pass(30 + random.nextInt(30));
            Position position = new Position(somewhere(), tracker.now(), "fleet/gps", random.nextInt(100));
            tracker.publish("clean", publicationOf(position));
            // In each cycle of 30 steps, the van is offline for 10 steps, and sends its buffer up to 5 steps later.
            int phase = step % 30;
            List<Position> due = new ArrayList<>();
            (phase >= 10 && phase < 20 ? buffer : due).add(position);
            if (phase == 25 || (phase >= 20 && random.nextInt(3) == 0)) {
                if (random.nextBoolean()) {
                    Collections.reverse(buffer);
                }
                due.addAll(buffer);
                buffer.clear();
            }
            sent.addAll(due);
            if (random.nextInt(5) == 0 && !sent.isEmpty()) {
                due.add(sent.get(Math.max(0, sent.size() - 1 - random.nextInt(20))));
            }
            due.forEach(each -> tracker.publish("disturbed", publicationOf(each)));
            events.addAll(tracker.events());
            disturb(phase, position);
        }
        pass(60);
        events.addAll(tracker.events());

        Map<String, Map<String, Integer>> counts = new HashMap<>();
        for (Publication publication : events) {
            JsonNode event = payload(publication);
            counts.computeIfAbsent(event.get("entity").asText(), van -> new TreeMap<>())
                    .merge(publication.getTopic(), 1, Integer::sum);
        }
        assertThat(counts.get("disturbed")).hasSize(14).isEqualTo(counts.get("clean"));
        Map<String, EntityState> states = tracker.states();
        assertThat(requireNonNull(states.get("disturbed")).getGeofences())
                .containsExactlyInAnyOrderElementsOf(
                        requireNonNull(states.get("clean")).getGeofences());
    }

    /** Publishes a message after a position that must cause no event, or lets the tracker fail over. */
    private void disturb(int phase, Position last) throws Exception {
        if (phase == 3) {
            // After this interval, the stray fix waits until the next fix has come.
            pass(45);
            tracker.publish("disturbed", publicationOf(new Position(50_000, tracker.now(), last.topic, last.speed)));
        } else if (phase == 5) {
            long wrongTime = random.nextBoolean() ? 0 : tracker.now() + 280_000;
            tracker.publish("disturbed", publicationOf(new Position(last.meters, wrongTime, last.topic, last.speed)));
        } else if (phase == 7) {
            tracker.publish("disturbed", tracker.message("fleet/trailer", "{\"speed\":0}"));
        } else if (random.nextInt(100) == 0) {
            tracker.readStateRecords();
            tracker.failOver();
        }
    }

    private void act(Van van) throws Exception {
        int action = random.nextInt(100);
        if (action < 40) {
            // Some vans are never live, and so show their replayed position throughout.
            if (vans.indexOf(van) % 4 != 3) {
                publishLive(van);
            }
        } else if (action < 48) {
            replay(van);
        } else if (action < 63) {
            changeSite();
        } else if (action < 70) {
            changeRules();
        } else if (action < 72) {
            changeMeter();
        } else if (action < 90) {
            pass(1 + random.nextInt(200));
        } else if (action < 95) {
            int seconds = 1 + random.nextInt(200);
            uptimeSeconds += seconds;
            tracker.passWithBacklog(ofSeconds(seconds));
        } else if (action < 99) {
            tracker.passWithoutEdges(ofSeconds(16 + random.nextInt(3_000)));
            lastOutageAt = uptimeSeconds;
        } else {
            tracker.readStateRecords();
            tracker.failOver();
        }
    }

    private void pass(int seconds) {
        uptimeSeconds += seconds;
        tracker.pass(ofSeconds(seconds));
    }

    private void publishLive(Van van) {
        String topic = random.nextInt(5) == 0 ? "other/gps" : "fleet/gps";
        long time = tracker.now() - (random.nextInt(4) == 0 ? random.nextLong(DAY / (1 + random.nextInt(500))) : 0);
        boolean isDuplicate = van.live != null && random.nextInt(8) == 0;
        Position position = isDuplicate && van.live != null
                ? van.live
                : new Position(somewhere(), time, topic, random.nextInt(6) == 0 ? NO_SPEED : random.nextInt(100));
        tracker.publish(van.id, publicationOf(position));
        if (van.live == null || position.time >= van.live.time) {
            van.live = position;
        }
        if (position.topic.startsWith("fleet/")) {
            van.heardAt = uptimeSeconds;
            if (position.speed != NO_SPEED && !isDuplicate) {
                van.alarms.onSpeed(position.speed, position.time, uptimeSeconds);
            }
        }
    }

    private Publication.Builder publicationOf(Position position) {
        Publication.Builder fix = tracker.fix(position.meters / METERS_PER_DEGREE, 0);
        return TrackerDriver.dated(fix.setTopic(position.topic).setPayload(position.payload()), position.time);
    }

    private void changeMeter() throws Exception {
        String id = "meter/" + random.nextInt(3);
        if (meters.remove(id) != null) {
            tracker.change(ChangeSet.delete(List.of(EntityId.of(id))));
            pass(1);
            checkEvents();
            openVisits.removeIf(open -> open.get(1).equals(id));
        } else {
            tracker.addSite(id, "POINT (0 0)");
            pass(1);
            meters.put(id, uptimeSeconds);
        }
    }

    /** Replays the van's next day, a day before all others, or a day that was replayed already. */
    private void replay(Van van) {
        int kind = random.nextInt(4);
        if (kind == 0 && !van.replays.isEmpty()) {
            List<Position> day = van.replays.get(random.nextInt(van.replays.size()));
            isReplayRepeated = !van.testedReplays.add(day);
            day.forEach(position -> publishReplayed(van, position));
            return;
        }
        boolean isEarlier = kind == 1;
        long time = FIRST_REPLAYED_DAY + (isEarlier ? -DAY : DAY) * (van.replays.size() + 1);
        List<Position> day = new ArrayList<>();
        for (int fix = random.nextInt(4); fix >= 0; fix--) {
            time += 60_000;
            // An earlier day is a trip of its own. It ends far from all sites, so that the next such day can follow.
            day.add(new Position(isEarlier && fix == 0 ? -5_000 : somewhere(), time, "fleet/gps", random.nextInt(100)));
        }
        van.replays.add(day);
        van.testedReplays.add(day);
        day.forEach(position -> publishReplayed(van, position));
    }

    private void publishReplayed(Van van, Position position) {
        tracker.publish(
                van.id,
                tracker.replayed(position.meters / METERS_PER_DEGREE, 0, position.time)
                        .setPayload(position.payload()));
        if (van.replayed == null || position.time > van.replayed.time) {
            van.replayed = position;
        }
    }

    private double somewhere() {
        return random.nextDouble(ROAD_METERS);
    }

    private void changeSite() throws Exception {
        String id = "site/" + random.nextInt(6);
        if (sites.containsKey(id) && random.nextInt(3) == 0) {
            sites.remove(id);
            tracker.change(ChangeSet.delete(List.of(EntityId.of(id))));
        } else {
            double meters = somewhere();
            sites.put(id, meters);
            tracker.addSite(id, "POINT (" + meters / METERS_PER_DEGREE + " 0)");
        }
    }

    private void changeRules() throws Exception {
        String name = List.of("a", "b", "c").get(random.nextInt(3));
        int kind = random.nextInt(5);
        if (kind == 0) {
            collections.remove(name);
        } else if (kind == 1) {
            silenceRule = "quiet-" + tracker.now() + "-" + random.nextInt(1_000_000);
            silenceSeconds = 100 + random.nextInt(1_000);
            // A late message that still waits would be tested by the new alarms.
            pass(11);
            checkEvents();
            alarmsVersion++;
            for (Van van : vans) {
                van.alarms = new ExpectedAlarms();
                van.testedReplays.clear();
            }
        } else {
            collections.put(name, new Rule(10 + random.nextInt(200), random.nextInt(3) == 0));
        }
        applyRules();
    }

    private void applyRules() throws Exception {
        StringBuilder yaml = new StringBuilder("collections: {");
        collections.forEach((name, rule) ->
                yaml.append(("%s: {geofences: {stages: [{categories: [site]}]}, distance: %d, topic: '%s',"
                                + " detect: 'enter,exit,dwell', dwell: 300},")
                        .formatted(name, rule.distance, rule.matchesAllTopics ? "#" : "fleet/#")));
        yaml.append("}\nsilence:\n  %s: {topic: 'fleet/#', after: %d}\n".formatted(silenceRule, silenceSeconds))
                .append("  meters: {after: %d, entities: {stages: [{categories: [meter]}]}}\n".formatted(METER_SECONDS))
                .append(ExpectedAlarms.rules(alarmsVersion, collections.containsKey("a")));
        tracker.useRules(yaml.toString());
    }

    private void checkEvents() throws Exception {
        for (Publication publication : tracker.events()) {
            JsonNode event = payload(publication);
            String name = event.get("event").asText();
            boolean isReplayed = event.path("replayed").asBoolean();
            eventCounts.merge(
                    ((isReplayed ? "replayed " : "") + name + " "
                                    + event.path("reason").asText())
                            .strip(),
                    1,
                    Integer::sum);
            String trip =
                    !isReplayed ? "live" : publication.getEventTime() < FIRST_REPLAYED_DAY ? "earlier" : "replayed";
            List<String> visit = List.of(
                    trip,
                    event.get("entity").asText(),
                    event.path("rule").asText(),
                    event.path("geofence").asText());
            // Late events are about the past, so they do not alternate with the events about the present.
            boolean isInOrder = event.has("late")
                    || switch (name) {
                        case "enter", "silent" -> openVisits.add(visit);
                        case "exit", "resumed" -> openVisits.remove(visit);
                        case "raised", "cleared" -> isAlarmInOrder(event, visit.subList(1, 4));
                        default -> openVisits.contains(visit);
                    };
            assertThat(isInOrder).as("%s is in order", event).isTrue();
            assertThat(Instant.parse(event.get("time").asText()))
                    .isAfterOrEqualTo(event.get("since").asText());
        }
    }

    private boolean isAlarmInOrder(JsonNode event, List<String> alarm) {
        if (event.has("replayed")) {
            // Changes of rules and geofences can cause events at any time, also while a day is replayed again.
            return !isReplayRepeated || event.has("reason") || event.has("geofence");
        }
        return event.get("event").asText().equals("raised") ? raisedAlarms.add(alarm) : raisedAlarms.remove(alarm);
    }

    private void checkQuietMoment() throws Exception {
        pass(1);
        Map<String, EntityState> states = tracker.states();
        uptimeSeconds++;
        checkEvents();
        for (Van van : vans) {
            Position last = van.live != null ? van.live : van.replayed;
            if (last != null) {
                EntityState state = requireNonNull(states.get(van.id));
                assertThat(state.getFix().getLon()).isEqualTo(last.meters / METERS_PER_DEGREE);
                checkGeofences(van, last, state);
                checkSilence(van, state);
                if (van.live != null) {
                    checkAlarms(van, state);
                }
            }
        }
        checkMeters(states);
    }

    private void checkAlarms(Van van, EntityState state) {
        assertThat(raisedAlarms.stream().filter(alarm -> alarm.get(0).equals(van.id)))
                .as("the alarms that the events of %s have left raised", van.id)
                .containsExactlyInAnyOrderElementsOf(state.getAlarms().stream()
                        .map(each -> List.of(van.id, each.getRule(), Objects.toString(each.getGeofence(), "")))
                        .toList());
        van.alarms.check(state, alarmsVersion, uptimeSeconds, uptimeSeconds - lastOutageAt >= 120);
    }

    private void checkMeters(Map<String, EntityState> states) {
        states.forEach((id, state) -> {
            if (id.startsWith("meter/")) {
                assertThat(uptimeSeconds - meters.getOrDefault(id, uptimeSeconds))
                        .as("the time since %s joined", id)
                        .isGreaterThanOrEqualTo(METER_SECONDS);
                assertThat(state.getLastHeard()).isZero();
                assertThat(state.getSilent()).containsExactly("meters");
            }
        });
        meters.forEach((id, joinedAt) -> {
            if (uptimeSeconds - joinedAt >= METER_SECONDS && uptimeSeconds - lastOutageAt >= 120) {
                assertThat(states).containsKey(id);
            }
        });
    }

    private void checkGeofences(Van van, Position last, EntityState state) {
        List<List<String>> listed = state.getGeofences().stream()
                .map(each -> List.of(each.getCollection(), each.getGeofence()))
                .toList();
        List<List<String>> required = new ArrayList<>();
        List<List<String>> allowed = new ArrayList<>();
        collections.forEach((name, rule) -> sites.forEach((site, meters) -> {
            double outside = Math.abs(meters - last.meters) - rule.distance;
            if (outside < -ROUNDING && rule.matches(last.topic)) {
                required.add(List.of(name, site));
            }
            if (outside < HYSTERESIS + ROUNDING) {
                allowed.add(List.of(name, site));
            }
        }));
        assertThat(listed.containsAll(required) && allowed.containsAll(listed))
                .as(
                        "%s at %s is listed in %s, expected at least %s and at most %s",
                        van.id, last, listed, required, allowed)
                .isTrue();
        String trip = van.live != null ? "live" : last.time < FIRST_REPLAYED_DAY ? "earlier" : "replayed";
        assertThat(openVisits.stream()
                        .filter(visit -> visit.subList(0, 2).equals(List.of(trip, van.id))
                                && !visit.get(3).isEmpty())
                        .map(visit -> visit.subList(2, 4)))
                .as("the visits that the events of %s have left open", van.id)
                .containsExactlyInAnyOrderElementsOf(listed);
    }

    private void checkSilence(Van van, EntityState state) {
        long quiet = van.heardAt < 0 ? 0 : uptimeSeconds - van.heardAt;
        if (quiet < silenceSeconds) {
            assertThat(state.getSilent()).as("%s after %d s", van.id, quiet).isEmpty();
        } else if (uptimeSeconds - lastOutageAt >= 120) {
            assertThat(state.getSilent()).as("%s after %d s", van.id, quiet).containsExactly(silenceRule);
        }
    }
}
