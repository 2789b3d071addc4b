package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;
import io.hereabouts.system.Town.Place;
import io.hereabouts.system.TownFeed.Item;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Asks Hereabouts every question about the items of a {@link TownFeed}, and compares the answers with those of a
 * {@link TownFeedModel}. Times are in seconds since 1970. Not thread-safe.
 */
final class FeedAgreement {

    final TownFeed feed;
    final TownFeedModel model;

    private final Agreement publications;
    private final Agreement.Api api;
    private final long maxAge;
    private final Map<Instant, Map<String, Item>> past = new LinkedHashMap<>();

    /**
     * @param publications has the events, and the results of aggregates
     * @param maxAge the seconds that the rules allow for the age of an item
     */
    FeedAgreement(TownFeed feed, Agreement publications, Agreement.Api api, long maxAge) {
        this.feed = feed;
        this.model = new TownFeedModel(feed.hasOwnTimes());
        this.publications = publications;
        this.api = api;
        this.maxAge = maxAge;
    }

    /** Notes what the model has, for {@link #checkPast}. */
    void remember(Instant now) {
        past.put(now, model.shown());
    }

    void checkPast() throws Exception {
        assertThat(past).isNotEmpty();
        for (Map.Entry<Instant, Map<String, Item>> then : past.entrySet()) {
            checkState(
                    Map.of("at", then.getKey().toString()),
                    then.getValue(),
                    then.getKey().getEpochSecond());
        }
    }

    /**
     * Checks all live answers.
     *
     * @param start the time of the first answer
     * @param exactUntil the time up to which the model knows the second of each removal and each return
     * @param settled a time since which the feed has not changed
     */
    void check(long start, long exactUntil, long settled, long now) throws Exception {
        Map<String, Item> shown = model.shown();
        checkState(Map.of(), shown, now);
        for (Place district : Town.DISTRICTS) {
            checkAggregate(district, shown, now);
        }
        for (String entity : model.entities()) {
            List<String> alarms = publications.events("rule", "item-loaded", entity);
            boolean isRaised = shown.containsKey(entity) && TownFeedModel.isLoaded(shown.get(entity));
            assertThat(List.of(Collections.frequency(alarms, "raised"), Collections.frequency(alarms, "cleared")))
                    .as("raised and cleared alarms of " + entity)
                    .containsExactly(model.raisedAlarms(entity), model.raisedAlarms(entity) - (isRaised ? 1 : 0));
            assertThat(publications.events("rule", "item-quiet", entity))
                    .as("silences of " + entity)
                    .isEmpty();
            checkLevel(entity, settled, now, time -> Optional.ofNullable(shown.get(entity)));
            if (feed.hasOwnTimes()) {
                checkLevel(entity, start, exactUntil, time -> model.versionAt(entity, time));
            }
        }
    }

    private boolean isFresh(Item item, long now) {
        return !feed.hasOwnTimes() || now - item.time() < maxAge;
    }

    private static boolean isIn(Place district, Item item) {
        return district.contains(Optional.of(item.lon()));
    }

    private void checkState(Map<String, String> time, Map<String, Item> items, long now) throws Exception {
        Place west = Town.DISTRICTS.get(0);
        Map<Map<String, String>, Predicate<Item>> searches = Map.of(
                Map.of(), item -> true,
                Map.of("max-age", "" + maxAge), item -> isFresh(item, now),
                Map.of("filter", "payload.load >= 0"), item -> item.fields().containsKey("load"),
                Map.of("within", "ENTITY (" + west.id() + ")"), item -> isIn(west, item),
                Map.of("inside", west.id()), item -> isIn(west, item));
        for (Map.Entry<Map<String, String>, Predicate<Item>> search : searches.entrySet()) {
            Map<String, String> parameters = new HashMap<>(time);
            parameters.putAll(search.getKey());
            parameters.put("prefix", feed.kind + "/");
            Map<String, String> found = new TreeMap<>();
            api.state(parameters)
                    .forEach(feature -> found.put(feature.path("id").asText(), describe(feature)));
            assertThat(found)
                    .as("the state with " + parameters)
                    .isEqualTo(Maps.transformValues(Maps.filterValues(items, search.getValue()::test), this::describe));
        }
    }

    private String describe(JsonNode feature) {
        JsonNode properties = feature.path("properties");
        Map<String, JsonNode> fields = new TreeMap<>();
        properties.path("payloads").forEach(each -> each.path("payload").forEachEntry(fields::put));
        return List.of(
                        feature.at("/geometry/coordinates/0").asDouble(),
                        feed.hasOwnTimes() ? properties.path("eventTime").asText() : "",
                        fields,
                        properties.path("alarms").findValuesAsText("rule").stream()
                                .sorted()
                                .toList(),
                        properties.path("silent").size())
                .toString();
    }

    private String describe(Item item) {
        int silences = 0;
        return List.of(
                        item.lon(),
                        feed.hasOwnTimes() ? Agreement.timestamp(item.time()) : "",
                        item.fields(),
                        TownFeedModel.isLoaded(item) ? List.of("item-loaded", "item-reports-load") : List.of(),
                        silences)
                .toString();
    }

    private void checkAggregate(Place district, Map<String, Item> items, long now) {
        List<Item> members =
                items.values().stream().filter(item -> isIn(district, item)).toList();
        IntSummaryStatistics loads = members.stream()
                .filter(item -> isFresh(item, now) && item.fields().containsKey("load"))
                .mapToInt(item -> item.fields().getOrDefault("load", 0))
                .summaryStatistics();
        String topic = "$hereabouts/aggregates/" + feed.kind + "-load/" + district.id();
        JsonNode result = publications.liveResult(topic);
        assertThat(List.of("members", "reporting", "sum"))
                .as(topic)
                .map(name -> result.path(name).asLong())
                .containsExactly((long) members.size(), loads.getCount(), loads.getSum());
    }

    /** Compares the seconds in which an item has had a load, and the sum of the loads of these seconds. */
    private void checkLevel(String entity, long from, long to, LongFunction<Optional<Item>> versionAt)
            throws Exception {
        assertThat(to).isGreaterThan(from);
        IntSummaryStatistics expected = LongStream.range(from, to)
                .mapToObj(time -> versionAt.apply(time).filter(item -> isFresh(item, time)))
                .flatMap(Optional::stream)
                .map(item -> item.fields().get("load"))
                .filter(Objects::nonNull)
                .mapToInt(load -> load)
                .summaryStatistics();
        double seconds = 0;
        double sum = 0;
        for (JsonNode step : api.series(List.of(entity), "load", "level", from, to)) {
            seconds += step.path("seconds").asDouble();
            sum += step.path("seconds").asDouble() * step.path("mean").asDouble();
        }
        assertThat(new double[] {seconds, sum})
                .as("the level of " + entity)
                .containsExactly(new double[] {expected.getCount(), expected.getSum()}, within(1e-6));
    }
}
