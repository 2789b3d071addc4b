package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * An HTTP feed of a {@link Town}, whose answers a seed chooses. Its items change, lose fields, repeat unchanged,
 * vanish, return, and move between pages. Some are corrected with an earlier time, or listed again at 0,0. All
 * times are in seconds since 1970.
 */
final class TownFeed {

    /** @param time the item's own time, which only the mapping of {@link #CARS} reads */
    record Item(String entity, long time, double lon, Map<String, Integer> fields) {

        /** Returns the item, sometimes followed by its next trip, which has no position yet. */
        private String toListings() {
            String nextTrip = "," + toJson(0, 0);
            return toJson(lon, Town.LATITUDE) + (fields.size() == 1 ? nextTrip : "");
        }

        private String toJson(double x, double y) {
            return fields.entrySet().stream()
                    .map(field -> ",\"" + field.getKey() + "\":" + field.getValue())
                    .collect(Collectors.joining(
                            "",
                            "{\"id\":\"%s\",\"time\":\"%s\",\"lon\":%s,\"lat\":%s"
                                    .formatted(entity.split("/", -1)[1], Agreement.timestamp(time), x, y),
                            "}"));
        }
    }

    record Answer(List<List<Item>> pages) {

        List<byte[]> bodies() {
            return pages.stream()
                    .map(page ->
                            page.stream().map(Item::toListings).collect(Collectors.joining(",", "{\"items\":[", "]}")))
                    .map(json -> json.getBytes(UTF_8))
                    .toList();
        }
    }

    /** The kind of the items that have a time of their own. */
    static final String CARS = "car";

    /** The kind of the items that have the time of the poll. */
    static final String BIKES = "bike";

    /** The seconds between two answers. */
    static final int INTERVAL = 30;

    /** The seconds by which the time of each item lags. */
    private static final List<Long> LAGS = List.of(
            15L,
            15L,
            15L,
            15L,
            Duration.ofDays(2).toSeconds(),
            Duration.ofDays(2_000).toSeconds());

    /** The middle of each district, and a place outside the town. */
    private static final List<Double> STOPS = List.of(13.405, 13.415, 13.39);

    final String kind;

    private final Random random;
    private final Random corrections;
    private int answers;

    /** The entities whose present version is a correction. */
    private final Set<String> corrected = new HashSet<>();

    private final Map<Integer, Item> present = new HashMap<>();
    private final Map<Integer, Integer> absences = new HashMap<>();

    /** An earlier version of each listed item, which a cache in front of the feed can give again. */
    private final Map<String, Item> cached = new HashMap<>();

    TownFeed(String kind, long seed) {
        this.kind = kind;
        this.random = new Random(31 * seed + kind.hashCode());
        this.corrections = new Random(seed);
    }

    boolean hasOwnTimes() {
        return kind.equals(CARS);
    }

    String mapping() {
        return """
               each: /items
               to: 'feed/%1$s/{item.id}'
               entity: '%1$s/{item.id}'
               location: {lon: item.lon, lat: item.lat}
               fields: {load: item.load, temp: item.temp}
               %2$s
               """.formatted(kind, hasOwnTimes() ? "time: item.time" : "");
    }

    /** Returns the next answer, which the feed gives at this time. */
    Answer answer(long now) {
        List<Item> items = new ArrayList<>();
        boolean isGlitch = oneIn(12);
        // A real source polls the last answer of a round for an unknown time, so an old version could count.
        boolean endsRound = ++answers % (Town.ROUND / INTERVAL) == 0;
        for (int number = 0; number < LAGS.size(); number++) {
            Item item = next(number, now);
            if (absences.merge(number, -1, Integer::sum) < 0 && oneIn(10)) {
                absences.put(number, random.nextInt(5));
            }
            if (isGlitch || absences.getOrDefault(number, 0) >= 0) {
                cached.remove(item.entity());
            } else if (hasOwnTimes() && cached.containsKey(item.entity()) && oneIn(4) && !endsRound) {
                items.add(cached.remove(item.entity()));
            } else {
                items.add(item);
                cached.putIfAbsent(item.entity(), item);
            }
        }
        Collections.shuffle(items, random);
        if (items.isEmpty() || oneIn(2)) {
            return new Answer(List.of(items));
        }
        // An item that moves to the next page during a poll is on both pages.
        items.add(items.get(0));
        return new Answer(Lists.partition(items, 3));
    }

    /** Returns the present version of an item. The first item never changes, and the second has a new id each time. */
    private Item next(int number, long now) {
        Item last = present.get(number);
        if (last != null && (number == 0 || (number != 1 && !oneIn(3)))) {
            return number > 1 && hasOwnTimes() && corrections.nextInt(4) == 0 ? correct(number, last) : last;
        }
        Map<String, Integer> fields = new TreeMap<>();
        for (String field : List.of("load", "temp")) {
            if (!oneIn(3)) {
                fields.put(field, 4 + random.nextInt(4));
            }
        }
        String entity = kind + "/" + number + (number == 1 ? "-" + now : "");
        Item item = last != null && number != 1 && oneIn(3) && !corrected.contains(entity)
                ? new Item(entity, last.time, last.lon, fields)
                : new Item(entity, now - LAGS.get(number), STOPS.get(random.nextInt(STOPS.size())), fields);
        corrected.remove(entity);
        present.put(number, item);
        return item;
    }

    /** Gives an item another temperature and a time that is a second earlier, unless it is a correction already. */
    private Item correct(int number, Item last) {
        if (!corrected.add(last.entity)) {
            return last;
        }
        Map<String, Integer> fields = new TreeMap<>(last.fields);
        fields.merge("temp", 1, Integer::sum);
        Item item = new Item(last.entity, last.time - 1, last.lon, fields);
        present.put(number, item);
        return item;
    }

    private boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }
}
