package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.hereabouts.system.Town.Message;
import io.hereabouts.system.Town.Place;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Asks Hereabouts every question about a {@link Town}, and compares the answers with the model's. Thread-safe. */
final class Agreement {

    /** The queries of the HTTP API. All times are in seconds since 1970. */
    interface Api {

        /** Returns the features of {@code /api/state}. */
        JsonNode state(Map<String, String> parameters) throws Exception;

        /** Returns the features of the OGC collection {@code state}. */
        JsonNode ogc() throws Exception;

        /** Returns the steps of a series of one entity, or of all {@link Town#GARAGES}. */
        JsonNode series(List<String> entities, String field, String kind, long from, long to) throws Exception;
    }

    /** The seconds of a step in a series. */
    static final int STEP = 300;

    private static final ObjectMapper JSON = new ObjectMapper();

    private record Result(JsonNode payload, boolean replayed) {}

    private final TownModel model;
    private final Api api;
    private final long maxAge;
    private final Map<String, Result> lastResults = new HashMap<>();
    private final Map<String, JsonNode> liveResults = new HashMap<>();
    private final List<JsonNode> liveEvents = new ArrayList<>();

    private final List<String> differences = new ArrayList<>();

    Agreement(TownModel model, Api api, long maxAge) {
        this.model = model;
        this.api = api;
        this.maxAge = maxAge;
    }

    /** Notes a result of an aggregate, or an event. */
    synchronized void onPublication(String topic, String payload, boolean replayed) {
        JsonNode json;
        try {
            json = JSON.readTree(payload);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
        if (topic.startsWith("$hereabouts/aggregates/")) {
            lastResults.put(topic, new Result(json, replayed));
            if (!replayed) {
                liveResults.put(topic, json);
            }
        } else if (!replayed) {
            liveEvents.add(json);
        }
    }

    /**
     * Checks all answers at the time {@code now}. The series cover the rounds between the other two times.
     *
     * @param stateAlarms the alarms on the state that the present rules have
     */
    synchronized void check(long start, long end, long now, List<Town.StateAlarm> stateAlarms) throws Exception {
        differences.clear();
        Map<String, JsonNode> state = byId(api.state(Map.of()));
        Map<String, JsonNode> ogc = byId(api.ogc());
        for (String entity : Town.ENTITIES) {
            checkEntity(entity, state, ogc);
        }
        checkSearches(now);
        checkAggregates(now);
        for (Town.Geofence geofence : Town.GEOFENCES) {
            checkVisits(geofence, state);
        }
        checkAlarms(state, now);
        for (Town.StateAlarm rule : stateAlarms) {
            checkStateAlarm(rule, state);
        }
        for (List<String> entities : List.of(Town.GARAGES, List.of("meter/1"), List.of("van/2"))) {
            checkSeries(entities, start, end);
        }
        assertThat(differences).isEmpty();
    }

    private void checkEntity(String entity, Map<String, JsonNode> state, Map<String, JsonNode> ogc) {
        List<Message> messages = model.shown(entity);
        compare(entity + " has a state", state.containsKey(entity), !messages.isEmpty());
        if (messages.isEmpty()) {
            return;
        }
        for (Map<String, JsonNode> features : List.of(state, ogc)) {
            JsonNode feature = features.getOrDefault(entity, MissingNode.getInstance());
            compare(
                    "position of " + entity,
                    feature.at("/geometry/coordinates/0").asText(),
                    TownModel.position(entity, messages).map(String::valueOf).orElse(""));
            compare(
                    "time of " + entity,
                    feature.at("/properties/eventTime").asText(),
                    timestamp(TownModel.measurement(messages).time()));
        }

        Map<String, String> expected = new TreeMap<>();
        TownModel.fieldsByTopic(messages)
                .forEach((topic, fields) -> fields.forEach((name, field) -> field.value()
                        .ifPresent(value -> expected.put(
                                topic + " " + name,
                                value + " " + timestamp(field.source().time())))));
        Map<String, String> actual = new TreeMap<>();
        for (JsonNode last : properties(state, entity).path("payloads")) {
            last.path("payload").forEachEntry((name, value) -> {
                String time = last.path("fieldTimes")
                        .path(name)
                        .asText(last.path("time").asText());
                actual.put(last.path("topic").asText() + " " + name, value.asText() + " " + time);
            });
        }
        compare("values of " + entity, actual, expected);

        for (String name : List.of("load", "temp", "total")) {
            compare(
                    "OGC column " + name + " of " + entity,
                    properties(ogc, entity).path(name).asText("").replace(".0", ""),
                    TownModel.value(messages, name)
                            .flatMap(TownModel.Field::value)
                            .map(String::valueOf)
                            .orElse(""));
        }
    }

    private void checkSearches(long now) throws Exception {
        checkSearch(
                Map.of("max-age", "" + maxAge),
                messages -> now - TownModel.measurement(messages).time() < maxAge);
        checkSearch(
                Map.of("filter", "payload.load >= 0"),
                messages -> TownModel.value(messages, "load")
                        .flatMap(TownModel.Field::value)
                        .filter(Integer.class::isInstance)
                        .isPresent());
        for (Place district : Town.DISTRICTS) {
            checkSearch(
                    Map.of("within", "ENTITY (" + district.id() + ")"),
                    messages ->
                            district.contains(TownModel.position(messages.get(0).entity(), messages)));
        }
    }

    private void checkSearch(Map<String, String> parameters, Predicate<List<Message>> matches) throws Exception {
        Map<String, JsonNode> found = byId(api.state(parameters));
        for (String entity : Town.ENTITIES) {
            List<Message> messages = model.shown(entity);
            compare(
                    entity + " matches " + parameters,
                    found.containsKey(entity),
                    !messages.isEmpty() && matches.test(messages));
        }
    }

    private void checkAggregates(long now) {
        for (Town.Aggregate rule : Town.AGGREGATES) {
            for (Place place : rule.places()) {
                String topic = "$hereabouts/aggregates/" + rule.name() + "/" + place.id();
                Map<String, Number> live = model.result(rule, place, false, now);
                Map<String, Number> replayed = model.result(rule, place, true, now);
                boolean showsReplay = !reports(live) && reports(replayed);
                Result last = lastResults.getOrDefault(topic, new Result(MissingNode.getInstance(), false));

                compareNumbers("live " + topic, liveResult(topic), live);
                compare(topic + " is replayed", last.replayed(), showsReplay);
                compareNumbers("last " + topic, last.payload(), showsReplay ? replayed : live);
            }
        }
    }

    synchronized JsonNode liveResult(String topic) {
        return liveResults.getOrDefault(topic, MissingNode.getInstance());
    }

    private static boolean reports(Map<String, Number> result) {
        return result.getOrDefault("reporting", 0).intValue() > 0;
    }

    private void checkVisits(Town.Geofence geofence, Map<String, JsonNode> state) throws Exception {
        String id = geofence.place().id();
        Map<String, JsonNode> inside = byId(api.state(Map.of("inside", id)));
        for (String entity : Town.ENTITIES) {
            int crossings = model.events(entity, messages -> model.crossings(geofence, messages));
            List<String> events = events("geofence", id, entity);
            compare(entity + " enters " + id, Collections.frequency(events, "enter"), (crossings + 1) / 2);
            compare(entity + " exits " + id, Collections.frequency(events, "exit"), crossings / 2);

            boolean isShown = model.crossings(geofence, model.shown(entity)) % 2 == 1;
            List<String> listed = properties(state, entity).path("geofences").findValuesAsText("geofence");
            compare(id + " is in the state of " + entity, listed.contains(id), isShown);
            compare(entity + " is found inside " + id, inside.containsKey(entity), isShown);
        }
    }

    private void checkAlarms(Map<String, JsonNode> state, long now) {
        for (Town.Alarm rule : Town.ALARMS) {
            for (String entity : Town.ENTITIES) {
                if (rule.isOutsideDepot() && Town.PARTIAL_BUFFERS.contains(entity)) {
                    continue;
                }
                int changes = model.events(entity, live -> TownModel.changes(rule, entity, live));
                boolean isShown = TownModel.changes(rule, entity, model.shown(entity)) % 2 == 1;
                checkAlarm(rule.name(), entity, changes % 2 == 1, isShown, state);
                int events = events("rule", rule.name(), entity).size();
                int least = model.events(entity, live -> model.leastChanges(rule, entity, live));
                if (events < least || events > changes) {
                    compare("events of " + rule.name() + " for " + entity, events, changes);
                }
            }
        }
        for (String entity : Town.ENTITIES) {
            model.isWarmAndRunning(entity)
                    .ifPresent(
                            holds -> compare("warm-running of " + entity, open("warm-running", entity), holds ? 1 : 0));
        }
        boolean isEmpty = !reports(model.result(Town.PARKED, Town.DEPOT, false, now));
        checkAlarm("empty", Town.DEPOT.id(), isEmpty, isEmpty, state);
    }

    /** Checks that an alarm is raised exactly if a search with its condition lists the entity. */
    private void checkStateAlarm(Town.StateAlarm rule, Map<String, JsonNode> state) throws Exception {
        Map<String, JsonNode> found = byId(api.state(Map.of("filter", rule.filter())));
        for (String entity : Town.ENTITIES) {
            boolean isLive = !model.messages(entity, false).isEmpty();
            int expected = found.containsKey(entity) ? placesOf(rule, entity) : 0;
            compare(
                    rule.name() + " of " + entity + ", raised minus cleared",
                    open(rule.name(), entity),
                    isLive ? expected : 0);
            List<String> listed = properties(state, entity).path("alarms").findValuesAsText("rule");
            compare(
                    rule.name() + " of " + entity + " in the state",
                    Collections.frequency(listed, rule.name()),
                    expected);
        }
    }

    /** Returns for how many places a rule tests an entity. Within the hysteresis, a van is in both districts. */
    private int placesOf(Town.StateAlarm rule, String entity) {
        if (rule.isOutsideDepot()) {
            boolean hasPosition =
                    TownModel.position(entity, model.shown(entity)).isPresent();
            return hasPosition && !model.isInside(Town.DEPOT_GEOFENCE, entity) ? 1 : 0;
        }
        return rule.collection().isEmpty()
                ? 1
                : (int) Town.GEOFENCES.stream()
                        .filter(each -> each.collection().equals(rule.collection()) && model.isInside(each, entity))
                        .count();
    }

    private void checkAlarm(
            String rule, String entity, boolean isRaised, boolean isShown, Map<String, JsonNode> state) {
        String alarm = rule + " of " + entity;
        compare(alarm + ", raised minus cleared", open(rule, entity), isRaised ? 1 : 0);
        List<String> listed = properties(state, entity).path("alarms").findValuesAsText("rule");
        compare(alarm + " is in the state", listed.contains(rule), isShown);
    }

    private int open(String rule, String entity) {
        List<String> events = events("rule", rule, entity);
        return Collections.frequency(events, "raised") - Collections.frequency(events, "cleared");
    }

    /** Returns the names of the live events of an entity in which a field has a value. */
    synchronized List<String> events(String field, String value, String entity) {
        return liveEvents.stream()
                .filter(event -> event.path(field).asText().equals(value)
                        && event.path("entity").asText().equals(entity))
                .map(event -> event.path("event").asText())
                .toList();
    }

    private void checkSeries(List<String> entities, long start, long end) throws Exception {
        // The range omits the first step, so that the values before a range have to count.
        long from = Math.min(start + STEP, end - 1) / STEP * STEP;
        JsonNode samples = api.series(entities, "temp", "sample", from, end);
        JsonNode levels = api.series(entities, "load", "level", from, end);
        JsonNode counters = api.series(entities, "total", "counter", from, end);
        for (long time = from; time < end; time += STEP) {
            long to = Math.min(time + STEP, end);
            String what = " of " + entities + " at " + timestamp(time);
            compareNumbers("sample" + what, step(samples, time), model.sample(entities, "temp", time, to));
            compareNumbers("level" + what, step(levels, time), model.level(entities, "load", time, to));
            compareNumbers("counter" + what, step(counters, time), model.counter(entities, "total", time, to));
        }
    }

    private static JsonNode step(JsonNode steps, long time) {
        return steps.valueStream()
                .filter(each -> each.path("time").asText().equals(timestamp(time)))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    private void compareNumbers(String question, JsonNode answer, Map<String, Number> expected) {
        boolean agrees = answer.propertyStream()
                        .allMatch(each -> expected.containsKey(each.getKey())
                                || List.of("time", "weight").contains(each.getKey()))
                && expected.entrySet().stream()
                        .allMatch(each -> Math.abs(answer.path(each.getKey()).asDouble(Double.NaN)
                                        - each.getValue().doubleValue())
                                < 1e-6);
        if (!agrees) {
            compare(question, answer, expected);
        }
    }

    private void compare(String question, Object answer, Object expected) {
        if (!answer.equals(expected)) {
            differences.add(question + ": " + answer + ", but the model has " + expected);
        }
    }

    private static JsonNode properties(Map<String, JsonNode> features, String entity) {
        return features.getOrDefault(entity, MissingNode.getInstance()).path("properties");
    }

    private static Map<String, JsonNode> byId(JsonNode features) {
        return features.valueStream()
                .collect(Collectors.toMap(feature -> feature.path("id").asText(), feature -> feature));
    }

    static String timestamp(long second) {
        return Instant.ofEpochSecond(second).toString();
    }
}
