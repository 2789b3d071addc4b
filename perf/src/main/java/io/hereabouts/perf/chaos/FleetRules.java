package io.hereabouts.perf.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.EventOracle;
import io.hereabouts.testkit.process.Http;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The part of a soak run that checks the tracker and the history, on the fixes of a {@link FleetCheck}.
 *
 * <p>A collection, an alarm and a history rule stay for the whole run, and their results must equal an oracle's. A
 * second collection and a second alarm get new names with each {@link #change}, which reveals a process that keeps data
 * about past rules. One thread may call {@link #expect} while another calls the other methods.
 */
final class FleetRules implements AutoCloseable {

    private static final List<String> CHECKED_RULES = List.of("center", "north");
    private static final String ALL_TIMES = "from=2000-01-01T00:00:00Z&to=2100-01-01T00:00:00Z";
    private static final String FIX = "fix";

    /** A fix or an event of a vehicle. */
    private record Fact(String vehicle, String kind, Instant time) {

        static Fact ofEvent(JsonNode event) {
            return new Fact(
                    event.path("entity").asText(),
                    event.path("event").asText(),
                    Instant.parse(event.path("time").asText()));
        }
    }

    @FunctionalInterface
    private interface Query {
        Collection<Fact> run() throws IOException, InterruptedException;
    }

    private final ChaosStack stack;
    private final SeededCity city;
    private final Http console;
    private final MqttTestClient subscriber;
    private final EventOracle oracle;
    private final double alarmLatitude;
    private final Set<String> raised = new HashSet<>();
    private final Set<Fact> fixes = ConcurrentHashMap.newKeySet();
    private final Set<Fact> events = ConcurrentHashMap.newKeySet();
    private final Set<Fact> delivered = ConcurrentHashMap.newKeySet();
    private int versions;

    /** @param console the result of {@link ChaosStack#startTrackerAndConsole} */
    FleetRules(ChaosStack stack, Http console, SeededCity city) throws MeasurementException, InterruptedException {
        this.stack = stack;
        this.city = city;
        this.oracle = new EventOracle(
                new Polygons(FleetCheck.zone(city)), new Detection(Set.of(Event.ENTER, Event.EXIT), 0, 20));
        this.alarmLatitude = FleetCheck.zone(city).getEnvelopeInternal().getMaxY();
        this.console = console;
        this.subscriber = BenchmarkUser.connect(stack.addresses().get(0), "dispatcher", this::receive);
    }

    /** Stores the first version of the rules, and subscribes to their events. Must precede the first fix. */
    void start() throws MeasurementException, InterruptedException {
        change();
        for (String rule : CHECKED_RULES) {
            MqttClients.subscribe(subscriber, "$hereabouts/events/" + rule + "/#", 1);
        }
    }

    /** Stores the next version of the rules, and returns when both edges and the tracker use it. */
    void change() throws MeasurementException, InterruptedException {
        String rules = """
                collections:
                  center: {topic: 'fleet/#', geofences: {stages: [{categories: [zone], filter: "id == '%1$s'"}]}}
                  kiosks-%3$s: {topic: 'fleet/#', geofences: {stages: [{categories: [kiosk]}]}, distance: 50}
                alarms:
                  north: {topic: 'fleet/#', raise: 'payload.lat > %2$s'}
                  temporary-%3$s: {topic: 'fleet/#', raise: 'payload.lat > %2$s && payload.lon != %3$s'}
                history:
                  fleet: {topic: 'fleet/#'}
                """.formatted(city.centralZone(), alarmLatitude, versions);
        try {
            stack.wiring().applyRules(FleetCheck.devices(city) + rules);
        } catch (IllegalStateException e) {
            throw new MeasurementException("cannot change the rules", e);
        }
        versions++;
    }

    /** Notes a fix that is about to be published, and the events that it must cause. */
    void expect(FleetCheck.Fix fix) {
        String vehicle = fix.vehicle();
        fixes.add(new Fact(vehicle, FIX, fix.time()));
        oracle.expect(vehicle, fix.location(), fix.time().toEpochMilli())
                .forEach(event -> events.add(new Fact(vehicle, event.toString(), fix.time())));
        boolean isNorth = fix.location().lat() > alarmLatitude;
        if (isNorth ? raised.add(vehicle) : raised.remove(vehicle)) {
            events.add(new Fact(vehicle, isNorth ? "raised" : "cleared", fix.time()));
        }
    }

    private void receive(Mqtt5Publish event) {
        try {
            delivered.add(Fact.ofEvent(JsonMappers.PLAIN.readTree(event.getPayloadAsBytes())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Adds the invariants that exactly the expected events were delivered, and that each event and each fix was
     * recorded once. Waits up to the timeout for the outstanding ones. The fleet must have finished.
     */
    void finish(Duration timeout, Result.Builder result) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        result.figure(Measurement.single("versions of the rules", "", versions));
        compare("tracker: events", events, () -> delivered, deadline, result);
        compare("history: events", events, this::recordedEvents, deadline, result);
        compare("history: fixes", fixes, this::recordedFixes, deadline, result);
    }

    private static void compare(String name, Set<Fact> expected, Query query, long deadline, Result.Builder result)
            throws InterruptedException {
        Collection<Fact> found = List.of();
        try {
            found = query.run();
            while (found.size() < expected.size() && System.nanoTime() - deadline < 0) {
                TimeUnit.SECONDS.sleep(1);
                found = query.run();
            }
        } catch (IOException e) {
            result.note("VIOLATION: " + name + ": " + e);
        }
        Set<Fact> missing = new HashSet<>(expected);
        found.forEach(missing::remove);
        missing.stream().findAny().ifPresent(fact -> result.note("VIOLATION: " + name + " lack " + fact));
        result.invariant(name, expected.size(), found.size()).invariant(name + " missing", 0, missing.size());
    }

    private List<Fact> recordedEvents() throws IOException, InterruptedException {
        List<Fact> recorded = new ArrayList<>();
        for (String rule : CHECKED_RULES) {
            allPages("/api/events?rule=" + rule, "events").forEach(event -> recorded.add(Fact.ofEvent(event)));
        }
        return recorded;
    }

    private List<Fact> recordedFixes() throws IOException, InterruptedException {
        List<Fact> recorded = new ArrayList<>();
        for (String vehicle : fixes.stream().map(Fact::vehicle).distinct().toList()) {
            for (JsonNode fix : allPages("/api/history/track/" + vehicle + "?" + ALL_TIMES, "features")) {
                recorded.add(new Fact(
                        vehicle, FIX, Instant.parse(fix.at("/properties/time").asText())));
            }
        }
        return recorded;
    }

    private List<JsonNode> allPages(String request, String member) throws IOException, InterruptedException {
        List<JsonNode> items = new ArrayList<>();
        String after = "";
        while (true) {
            HttpResponse<String> response = console.get(request + "&limit=100" + after);
            if (response.statusCode() != 200) {
                throw new IOException("GET " + request + " has failed: " + response.body());
            }
            JsonNode page = JsonMappers.PLAIN.readTree(response.body());
            page.path(member).forEach(items::add);
            if (!page.hasNonNull("next")) {
                return items;
            }
            after = "&after=" + URLEncoder.encode(page.path("next").asText(), StandardCharsets.UTF_8);
        }
    }

    @Override
    public void close() {
        subscriber.close();
    }
}
