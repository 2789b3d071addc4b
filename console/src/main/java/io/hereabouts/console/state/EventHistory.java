package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.text.Timestamps;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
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

    /**
     * An event of the tracker.
     *
     * @param event the kind of event, such as {@code enter}, {@code silent} or {@code raised}
     * @param rule the name of the collection, silence rule or alarm, as in the event's topic name
     * @param geofence the entity id of the geofence; null if the event has none
     * @param time the event time, as in RFC 3339
     * @param replayed whether a replayed message has caused the event
     */
    record Event(String event, String rule, String entity, @Nullable String geofence, String time, boolean replayed) {}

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
                payload.path("replayed").asBoolean());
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

    /** Returns up to {@code limit} events that match the predicate, the newest first. */
    List<Event> find(Predicate<Event> isWanted, int limit) {
        return newestFirst.stream()
                .map(Entry::event)
                .filter(isWanted)
                .limit(limit)
                .toList();
    }
}
