package io.hereabouts.tracker.message;

import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.tracker.message.StateBudget.Part;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.avro.specific.SpecificRecordBase;
import org.jspecify.annotations.Nullable;

/**
 * The rules for a short, ascending list of the spans of event time that have been replayed. Each span holds the state
 * at its end. A message within a span of its own replay is a duplicate or late, and any other message continues from
 * the span before it. Files can therefore be replayed in any order. A replay {@linkplain #vacate displaces} the spans
 * of other replays as it reaches them, so it is evaluated anew. Stateless.
 *
 * @param since returns the time of a span's first message, in epoch milliseconds
 * @param until returns the time of a span's last message
 * @param replay returns the {@link ReplayId} of a span's last message
 * @param withSince returns a copy of a span that begins at another time
 */
public record ReplayedSpans<S extends SpecificRecordBase>(
        ToLongFunction<S> since,
        ToLongFunction<S> until,
        Function<S, String> replay,
        BiFunction<S, Long, S> withSince) {

    /** The shortest gap between two messages that separates two spans, so that a later replay can fill the gap. */
    private static final long MIN_GAP_MILLIS = Duration.ofHours(1).toMillis();

    private static final int MAX_SPANS = 8;

    /** Returns the index of the last span that begins at or before a time; -1 if there is none. */
    public int indexAt(List<S> spans, long time) {
        int index = spans.size() - 1;
        while (index >= 0 && since.applyAsLong(spans.get(index)) > time) {
            index--;
        }
        return index;
    }

    /**
     * Removes the times up to a message from the spans of other replays, as far back as the message's own replay
     * reaches. A message without an id displaces nothing.
     *
     * @return whether the list has changed
     */
    public boolean vacate(List<S> spans, long time, String id) {
        int index = indexAt(spans, time);
        if (id.equals(ReplayId.NONE) || index < 0) {
            return false;
        }
        int own = index;
        while (own >= 0 && !replay.apply(spans.get(own)).equals(id)) {
            own--;
        }
        S last = spans.get(index);
        if (own == index || (own < 0 && until.applyAsLong(last) < time)) {
            return false;
        }
        // The state in the middle of a span is unknown, so a replay that begins there must continue from no span.
        int first = own < 0 && since.applyAsLong(last) == time ? index : own + 1;
        spans.subList(first, index + 1).clear();
        if (until.applyAsLong(last) > time) {
            spans.add(first, withSince.apply(last, time + 1));
        }
        return true;
    }

    /**
     * Adds the span of a single message to the list, or extends the span before it. A new span copies the state of
     * that span, and so needs room in the budget.
     *
     * @param before the result of {@link #indexAt} for the message, which must not lie within that span
     */
    public void add(List<S> spans, int before, S added, StateBudget budget) {
        spans.add(before + 1, added);
        if (before >= 0
                && ((gapBefore(spans, before + 1) < MIN_GAP_MILLIS
                                && replay.apply(spans.get(before)).equals(replay.apply(added)))
                        || !budget.grow(Part.PAST, StateBudget.bytesOf(added)))) {
            closeGapBefore(spans, before + 1);
        } else if (spans.size() > MAX_SPANS) {
            // The gap after the added span stays open for the next messages of the running replay.
            int closest = IntStream.range(1, spans.size())
                    .filter(index -> index != before + 2)
                    .boxed()
                    .min(Comparator.comparingLong(index -> gapBefore(spans, index)))
                    .orElseThrow();
            closeGapBefore(spans, closest);
        }
    }

    /** Returns the newest of a replay's spans in the list and of one that was kept earlier; null if there is none. */
    public @Nullable S newestOf(String id, List<S> spans, @Nullable S kept) {
        for (S span : spans.reversed()) {
            if (replay.apply(span).equals(id)) {
                return kept == null || until.applyAsLong(span) >= until.applyAsLong(kept) ? span : kept;
            }
        }
        return kept;
    }

    /**
     * Returns the spans after the undo of a replay.
     *
     * @param kept the {@linkplain #newestOf newest span} of each other replay, the most recently active replay first.
     *     It comes back as far as it reaches beyond the remaining spans.
     */
    public List<S> without(String id, List<S> spans, Stream<@Nullable S> kept) {
        List<S> rest = new ArrayList<>(spans);
        rest.removeIf(span -> replay.apply(span).equals(id));
        kept.forEachOrdered(span -> {
            long end = rest.isEmpty() ? Long.MIN_VALUE : until.applyAsLong(rest.getLast());
            if (span != null && until.applyAsLong(span) > end) {
                rest.add(withSince.apply(span, Math.max(since.applyAsLong(span), end + 1)));
            }
        });
        return rest;
    }

    private long gapBefore(List<S> spans, int index) {
        return since.applyAsLong(spans.get(index)) - until.applyAsLong(spans.get(index - 1));
    }

    private void closeGapBefore(List<S> spans, int index) {
        S later = spans.remove(index);
        spans.set(index - 1, withSince.apply(later, since.applyAsLong(spans.get(index - 1))));
    }
}
