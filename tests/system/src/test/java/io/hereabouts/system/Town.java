package io.hereabouts.system;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A small town whose garages, meter and vans send the messages that a seed chooses. Everything lies on one parallel, so
 * a position is a longitude, and 0.0001° are 6.8 m. All times are in seconds since 1970.
 */
final class Town {

    /**
     * A message about an entity.
     *
     * @param fields the fields of the JSON object, in which an empty value is null
     * @param isPlain whether the payload is a text instead of a JSON object
     */
    record Message(
            String entity,
            String topic,
            long time,
            Optional<Double> lon,
            Map<String, Optional<Object>> fields,
            boolean isPlain,
            boolean replayed) {

        String payload() {
            return isPlain
                    ? "restarting"
                    : fields.entrySet().stream()
                            .map(field -> '"' + field.getKey() + "\":"
                                    + field.getValue().map(this::json).orElse(spelling(NULLS)))
                            .collect(Collectors.joining(",", "{", "}"));
        }

        /** Chooses by the time, so that a duplicate has the same payload. */
        private String spelling(List<String> choices) {
            return choices.get(Math.floorMod(time, choices.size()));
        }

        private String json(Object value) {
            String quote = value instanceof String ? "\"" : spelling(List.of("", "", "\""));
            return quote + value + quote;
        }
    }

    record Arrival(long time, Message message) {}

    record Place(String id, double west, double east) {

        boolean contains(Optional<Double> position) {
            return position.filter(lon -> lon > west && lon < east).isPresent();
        }
    }

    /**
     * What the model has to know about an aggregate of the {@link #rules}.
     *
     * @param prefix the beginning of the ids of the entities that can be members
     * @param field the field whose sum, minimum, maximum and mean are computed; empty for an aggregate without fields
     */
    record Aggregate(String name, List<Place> places, boolean isOnCollection, String prefix, String field) {}

    /** A geofence of a collection, and the same place with the 20 m of its hysteresis. */
    record Geofence(String collection, Place place, Place withHysteresis) {

        boolean contains(Optional<Double> position, boolean wasInside) {
            return (wasInside ? withHysteresis : place).contains(position);
        }
    }

    /** An alarm that is raised when a field has exceeded the {@link #THRESHOLD} for some seconds. */
    record Alarm(String name, String field, boolean isOutsideDepot, double seconds) {}

    /**
     * An alarm with {@code test: state}.
     *
     * @param level the last level of the topic names that it reads, or {@code +} for all
     * @param collection the collection inside whose geofences it is tested; empty if there is none
     */
    record StateAlarm(String name, String level, String raise, String collection, boolean isOutsideDepot) {

        /** Returns the filter for {@code /api/state} that asks the same question, apart from the place. */
        String filter() {
            return level.equals("+") ? raise : "topic.endsWith('/%s') && (%s)".formatted(level, raise);
        }

        private String toYaml() {
            String place =
                    isOutsideDepot ? ", outside: depots" : collection.isEmpty() ? "" : ", collection: " + collection;
            return "  %s: {topic: 'town/+/+/%s', test: state, raise: '%s'%s}\n".formatted(name, level, raise, place);
        }
    }

    /** The seconds of a round. Messages are measured and sent only in its first half, so nothing expires at its end. */
    static final int ROUND = 120;

    /** The seconds by which the feed of {@code van/4} lags. */
    static final int LAG = 7_200;

    static final double LATITUDE = 52.5;
    static final int THRESHOLD = 5;
    static final List<String> GARAGES = List.of("garage/1", "garage/2", "garage/3");
    static final List<String> ENTITIES =
            List.of("garage/1", "garage/2", "garage/3", "meter/1", "van/1", "van/2", "van/3", "van/4");
    static final Map<String, Double> FIXED =
            Map.of("garage/1", 13.405, "garage/2", 13.408, "garage/3", 13.417, "van/1", 13.416, "depot/1", 13.405);

    static final List<Place> DISTRICTS =
            List.of(new Place("district/west", 13.40, 13.41), new Place("district/east", 13.41, 13.42));

    /** The 50 m around the depot. */
    static final Place DEPOT = new Place("depot/1", 13.40426, 13.40574);

    static final Geofence DEPOT_GEOFENCE = geofence("depots", DEPOT);
    static final List<Geofence> GEOFENCES =
            List.of(DEPOT_GEOFENCE, geofence("districts", DISTRICTS.get(0)), geofence("districts", DISTRICTS.get(1)));

    /**
     * The vans whose buffers can have messages without a position or without {@code rpm}. The tracker tests a message
     * only once, so for these vans an alarm with {@code outside} can depend on the order of a buffer.
     */
    static final List<String> PARTIAL_BUFFERS = List.of("van/3", "van/4");

    static final Aggregate PARKED = new Aggregate("parked", List.of(DEPOT), true, "van/", "");
    static final List<Aggregate> AGGREGATES = List.of(
            new Aggregate("garage-load", DISTRICTS, false, "garage/", "load"),
            new Aggregate("garages", DISTRICTS, false, "garage/", ""),
            new Aggregate("district-load", DISTRICTS, true, "", "load"),
            new Aggregate("present", DISTRICTS, true, "", ""),
            PARKED);
    static final List<Alarm> ALARMS = List.of(
            new Alarm("warm", "temp", false, 0),
            new Alarm("still-warm", "temp", false, 12.5),
            new Alarm("running", "rpm", true, 0),
            new Alarm("still-running", "rpm", true, 12.5));

    static final List<StateAlarm> STATE_ALARMS = List.of(
            new StateAlarm("loaded", "+", "payload.load > 5", "", false),
            new StateAlarm("aux-loaded", "aux", "payload.load > 5", "", false),
            new StateAlarm("both", "+", "payload.load > 3 && payload.temp > 3", "", false),
            new StateAlarm("unknown", "+", "!has(payload.rpm)", "", false),
            new StateAlarm("away", "main", "payload.rpm > 5", "", true),
            new StateAlarm("in-district", "+", "payload.load > 5", "districts", false));

    /** The same alarms after a change of the rules, which replaces the condition of the first, and adds two more. */
    static final List<StateAlarm> LATER_STATE_ALARMS = Stream.concat(
                    STATE_ALARMS.stream().skip(1),
                    Stream.of(
                            new StateAlarm("loaded", "+", "payload.load < 5", "", false),
                            new StateAlarm("either", "+", "payload.load > 8 || payload.temp > 8", "", false),
                            new StateAlarm("in-depot", "main", "payload.rpm > 2", "depots", false)))
            .toList();

    /** Where vans stop: 60, 40 and 0 m from the depot, outside the town, and 10 m on either side of the borders. */
    private static final List<Double> STOPS =
            List.of(13.4059, 13.4056, 13.405, 13.39, 13.40985, 13.41015, 13.415, 13.41985, 13.42015);

    /** The ways in which devices write that a field has no value. */
    private static final List<String> NULLS = List.of("null", "nan", "null", "NaN", "-inf");

    private static final long YEARS = 300_000_000;

    private final Random random;
    private final List<Message> sent = new ArrayList<>();
    private final Map<String, Integer> silentRounds = new HashMap<>();
    private final Map<String, Integer> counters = new HashMap<>();

    Town(long seed) {
        random = new Random(seed);
        ENTITIES.forEach(entity -> silentRounds.put(entity, random.nextInt(3)));
    }

    private static Geofence geofence(String collection, Place place) {
        return new Geofence(collection, place, new Place(place.id, place.west - 0.00029, place.east + 0.00029));
    }

    /** @param itemAge the seconds after which the item of a feed is silent, and a bike is too old for its aggregate */
    static String rules(long maxAge, long itemAge, List<StateAlarm> stateAlarms) {
        return """
               publish:
                 - {topic: 'town/{kind}/{id}/+', entity: '{kind}/{id}', locates-client: true}
               history:
                 town: {topic: 'town/#'}
                 feeds: {topic: 'feed/#'}
               silence:
                 item-quiet: {topic: 'feed/#', after: ITEM_AGE}
               collections:
                 cars: {geofences: {stages: [{categories: [district]}]}, topic: 'feed/car/#', max-speed: off}
                 bikes: {geofences: {stages: [{categories: [district]}]}, topic: 'feed/bike/#', max-speed: off}
                 districts: {geofences: {stages: [{categories: [district]}]}, topic: 'town/#', max-speed: off}
                 depots: {geofences: {stages: [{categories: [depot]}]}, distance: 50, topic: 'town/van/#',
                          max-speed: off}
               aggregates:
                 garage-load: {GARAGES, TIMES, LOAD}
                 garages: {GARAGES, TIMES}
                 district-load: {collection: districts, TIMES, LOAD}
                 present: {collection: districts, TIMES}
                 parked: {collection: depots, TIMES}
                 car-load: {collection: cars, TIMES, LOAD}
                 bike-load: {collection: bikes, every: 1, max-age: ITEM_AGE, LOAD}
               alarms:
                 item-loaded: {topic: 'feed/#', test: state, raise: payload.load > 5}
                 item-reports-load: {topic: 'feed/#', raise: payload.load > 5}
                 warm: {topic: 'town/+/+/main', raise: payload.temp > 5}
                 still-warm: {topic: 'town/+/+/main', raise: payload.temp > 5, for: 12.5}
                 warm-running: {topic: 'town/+/+/main', raise: payload.temp > 5 && payload.rpm > 5}
                 running: {topic: 'town/+/+/main', raise: payload.rpm > 5, outside: depots}
                 still-running: {topic: 'town/+/+/main', raise: payload.rpm > 5, outside: depots, for: 12.5}
                 empty: {topic: '$hereabouts/aggregates/parked/#', raise: payload.reporting == 0}
               """.concat(stateAlarms.stream().map(StateAlarm::toYaml).collect(Collectors.joining()))
                .replace(
                        "GARAGES",
                        "for: {stages: [{categories: [district]}]},"
                                + " members: {stages: [{references: ['{id}'], categories: [garage]}]}")
                .replace("ITEM_AGE", "" + itemAge)
                .replace("TIMES", "every: 1, max-age: " + maxAge)
                .replace(
                        "LOAD",
                        "fields: {sum: {sum: payload.load}, min: {min: payload.load}, max: {max: payload.load},"
                                + " mean: {mean: payload.load}}");
    }

    /** Returns the geometry of each entity in the world model, as WKT. */
    static Map<String, String> world() {
        Map<String, String> world = new TreeMap<>();
        FIXED.forEach((id, lon) -> world.put(id, point(lon)));
        DISTRICTS.forEach(district -> world.put(
                district.id,
                "POLYGON ((%1$s 52.49, %2$s 52.49, %2$s 52.51, %1$s 52.51, %1$s 52.49))"
                        .formatted(district.west, district.east)));
        return world;
    }

    static String point(double lon) {
        return "POINT (" + lon + " " + LATITUDE + ")";
    }

    /** Returns the messages of the round that begins at this time, in the order in which they are sent. */
    List<Arrival> round(long start) {
        List<Arrival> round = new ArrayList<>();
        for (String entity : ENTITIES) {
            if (silentRounds.merge(entity, -1, Integer::sum) < 0) {
                round.addAll(report(entity, start));
                silentRounds.put(entity, oneIn(4) ? random.nextInt(10) : 0);
            }
            if (oneIn(6)) {
                // Two vans are replayed with the present time, which is newer than their live values.
                long time = entity.matches("van/[13]") ? start + 58 : start - YEARS;
                round.add(new Arrival(start + 58, message(entity, time, true, false)));
            }
        }
        for (int i = 0; i < 3 && !sent.isEmpty(); i++) {
            round.add(new Arrival(start + 59, sent.get(random.nextInt(sent.size()))));
        }
        round.sort(Comparator.comparingLong(Arrival::time));
        return round;
    }

    /** Chooses an entity that is to be forgotten before the next round. Its earlier messages are not sent again. */
    String forget() {
        String entity = ENTITIES.get(random.nextInt(ENTITIES.size()));
        sent.removeIf(each -> each.entity.equals(entity));
        return entity;
    }

    /** Returns up to four live messages, which are sent either at once or as a buffer in any order. */
    private List<Arrival> report(String entity, long start) {
        boolean isBuffer = oneIn(3) && sent.stream().anyMatch(each -> each.entity.equals(entity));
        long lag = entity.equals("van/4") ? LAG : 0;
        boolean isComplete = isBuffer && entity.startsWith("van/") && !PARTIAL_BUFFERS.contains(entity);
        List<Message> messages = IntStream.range(0, 1 + random.nextInt(4))
                .mapToObj(i -> message(entity, start - lag + 15L * i + random.nextInt(8), false, isComplete))
                .collect(Collectors.toCollection(ArrayList::new));
        sent.addAll(messages);
        if (isBuffer) {
            Collections.shuffle(messages, random);
        }
        return messages.stream()
                .map(each -> new Arrival(isBuffer ? start + 55 : each.time + lag, each))
                .toList();
    }

    /** Returns a random message. A complete one has a position and {@code rpm}. */
    private Message message(String entity, long time, boolean replayed, boolean isComplete) {
        boolean isMain = isComplete || !oneIn(4);
        boolean isPlain = !isComplete && oneIn(20);
        Map<String, Optional<Object>> fields = new TreeMap<>();
        for (String field : isPlain ? List.<String>of() : isMain ? List.of("load", "temp", "rpm") : List.of("load")) {
            if (random.nextBoolean()) {
                fields.put(field, oneIn(8) ? Optional.empty() : Optional.of(oneIn(10) ? "n/a" : random.nextInt(12)));
            }
        }
        if (isComplete) {
            fields.put("rpm", Optional.of(random.nextInt(12)));
        }
        if (isMain && !isPlain && !replayed && random.nextBoolean()) {
            int reading = random.nextInt(50) + (oneIn(8) ? 0 : counters.getOrDefault(entity, 0));
            counters.put(entity, reading);
            fields.put("total", Optional.of(reading));
        }
        // Within the hysteresis, it would depend on the order of a buffer whether the van is in the depot.
        List<Double> stops = isComplete ? STOPS.subList(1, STOPS.size()) : STOPS;
        Optional<Double> lon = entity.startsWith("van/") && (isComplete || !oneIn(3))
                ? Optional.of(stops.get(random.nextInt(stops.size())))
                : Optional.empty();
        String topic = "town/" + entity + (isPlain ? "/status" : isMain ? "/main" : "/aux");
        return new Message(entity, topic, time, lon, fields, isPlain, replayed);
    }

    private boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }
}
