package io.hereabouts.tracker.message;

import io.hereabouts.tracker.message.StateBudget.Part;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.apache.avro.specific.SpecificRecordBase;

/**
 * The rules for a short, ascending list of the spans of event time that have been replayed. Each span holds the state
 * at its end. A message within a span is a duplicate or late, and any other message continues from the span before it.
 * Files can therefore be replayed in any order, and a file that is replayed twice causes its events once. Stateless.
 *
 * @param since returns the time of a span's first message, in epoch milliseconds
 * @param until returns the time of a span's last message
 * @param withSince returns a copy of a span that begins at another time
 */
public record ReplayedSpans<S extends SpecificRecordBase>(
        ToLongFunction<S> since, ToLongFunction<S> until, BiFunction<S, Long, S> withSince) {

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
     * Adds the span of a single message to the list, or extends the span before it. A new span copies the state of
     * that span, and so needs room in the budget.
     *
     * @param before the result of {@link #indexAt} for the message, which must not lie within that span
     */
    public void add(List<S> spans, int before, S added, StateBudget budget) {
        spans.add(before + 1, added);
        if (before >= 0
                && (gapBefore(spans, before + 1) < MIN_GAP_MILLIS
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

    private long gapBefore(List<S> spans, int index) {
        return since.applyAsLong(spans.get(index)) - until.applyAsLong(spans.get(index - 1));
    }

    private void closeGapBefore(List<S> spans, int index) {
        S later = spans.remove(index);
        spans.set(index - 1, withSince.apply(later, since.applyAsLong(spans.get(index - 1))));
    }
}
