package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.http.Excerpt;
import io.hereabouts.model.text.Timestamps;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The tracker's latest live events and its latest replayed events, in one list. Each kind has its own capacity, so that
 * a replay cannot displace live events. One thread may add events while any number of threads search them.
 */
final class EventHistory {

    /** The maximum number of live events, and also of replayed events. */
    static final int CAPACITY = 10_000;

    private static final int MAX_PAYLOAD_LENGTH = 256;

    /**
     * An event of the tracker.
     *
     * @param event the kind of event, such as {@code enter}, {@code silent} or {@code raised}
     * @param rule the name of the collection, silence rule or alarm, as in the event's topic name
     * @param geofence the entity id of the geofence; null if the event has none
     * @param time the event time, as in RFC 3339
     * @param replayed whether a replayed message has caused the event
     * @param distance the meters to the entity of a moving geofence
     * @param reason why the event has occurred, unless a message or a timer has caused it; for example {@code stale}
     * @param payload the beginning of the event's member {@code payload}, as JSON
     */
    record Event(
            String event,
            String rule,
            String entity,
            @Nullable String geofence,
            String time,
            boolean replayed,
            @Nullable Double distance,
            @Nullable String reason,
            @Nullable String payload) {}

    private record Entry(long sortTime, long sequence, Event event) {}

    private final NavigableSet<Entry> newestFirst =
            new ConcurrentSkipListSet<>(Comparator.comparingLong(Entry::sortTime)
                    .thenComparingLong(Entry::sequence)
                    .reversed());

    // Only the adding thread uses the remaining fields.
    private final Queue<Entry> live =
            new PriorityQueue<>(Comparator.comparingLong(Entry::sortTime).thenComparingLong(Entry::sequence));
    private final Queue<Entry> replayed = new ArrayDeque<>();
    private long sequence;

    /**
     * Adds an event. A replayed event is sorted by its own time. A live event is sorted by the time at which it was
     * written, because the clock of its device may be wrong.
     *
     * @param writtenAt the timestamp of the Kafka record, in epoch milliseconds
     */
    void add(JsonNode payload, long writtenAt) {
        Event event = new Event(
                payload.path("event").asText(),
                payload.path(payload.has("rule") ? "rule" : "collection")
                        .asText()
                        .intern(),
                payload.path("entity").asText(),
                payload.path("geofence").textValue(),
                payload.path("time").asText(),
                payload.path("replayed").asBoolean(),
                payload.path("distance").isNumber() ? payload.path("distance").doubleValue() : null,
                payload.path("reason").textValue(),
                payload.has("payload") ? Excerpt.of(payload.path("payload").toString(), MAX_PAYLOAD_LENGTH) : null);
        long sortTime = event.replayed()
                ? Math.min(writtenAt, Timestamps.parse(event.time()).orElse(0))
                : writtenAt;
        Entry entry = new Entry(sortTime, sequence++, event);
        newestFirst.add(entry);
        Queue<Entry> ofKind = event.replayed() ? replayed : live;
        ofKind.add(entry);
        if (ofKind.size() > CAPACITY) {
            newestFirst.remove(ofKind.remove());
        }
    }

    /** Returns a predicate for one search, which accepts the first {@code count} events of each kind for each rule. */
    static Predicate<Event> firstOfEachRule(int count) {
        Map<List<String>, Integer> seen = new HashMap<>();
        return event -> seen.merge(List.of(event.rule(), event.event()), 1, Integer::sum) <= count;
    }

    /** Returns up to {@code limit} events that match the predicate, the newest first. */
    List<Event> find(Predicate<Event> isWanted, int limit) {
        return newestFirst.stream()
                .map(Entry::event)
                .filter(isWanted)
                .limit(limit)
                .toList();
    }
}
