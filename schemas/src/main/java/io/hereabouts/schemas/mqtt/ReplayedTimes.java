package io.hereabouts.schemas.mqtt;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.base.Joiner;
import com.google.common.base.Splitter;
import com.google.common.collect.Comparators;
import com.google.common.collect.Lists;
import io.hereabouts.schemas.avro.Publication;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The event times that the rows of a replay cover. They consist of <em>runs</em>, which are separated by more than a day
 * without a row. A row with a wrong date thus has a run of its own, and does not make the replay cover the weeks between
 * that date and the other rows. Times are milliseconds since 1970. Immutable.
 *
 * @param bounds the first and the last time of each run, both inclusive, in ascending order
 */
public record ReplayedTimes(List<Long> bounds) {

    /** The longest time without a row within a run. */
    public static final Duration MAX_PAUSE = Duration.ofDays(1);

    /** If there are more runs, the closest ones are joined. */
    private static final int MAX_RUNS = 8;

    /** Both ends are inclusive. */
    public record Run(long first, long last) {}

    public ReplayedTimes {
        checkArgument(
                !bounds.isEmpty() && bounds.size() % 2 == 0 && Comparators.isInOrder(bounds, Long::compare),
                "expected pairs of ascending times");
        bounds = List.copyOf(bounds);
    }

    public static ReplayedTimes at(long time) {
        return new ReplayedTimes(List.of(time, time));
    }

    /** Returns the times between a first and a last one, without some {@link #gaps}. */
    public static ReplayedTimes of(long first, List<Long> gaps, long last) {
        List<Long> bounds = new ArrayList<>(gaps);
        bounds.addFirst(first);
        bounds.addLast(last);
        return new ReplayedTimes(bounds);
    }

    /** Joins at least one run, in any order. */
    public static ReplayedTimes of(Stream<Run> runs) {
        List<Long> bounds = new ArrayList<>();
        runs.sorted(Comparator.comparingLong(Run::first)).forEachOrdered(run -> {
            if (!bounds.isEmpty() && run.first - bounds.getLast() <= MAX_PAUSE.toMillis()) {
                bounds.add(Math.max(bounds.removeLast(), run.last));
            } else {
                bounds.addAll(List.of(run.first, run.last));
            }
        });
        while (bounds.size() > 2 * MAX_RUNS) {
            int closest = IntStream.range(1, bounds.size() / 2)
                    .mapToObj(run -> 2 * run)
                    .min(Comparator.comparingLong(index -> bounds.get(index) - bounds.get(index - 1)))
                    .orElseThrow();
            bounds.subList(closest - 1, closest + 1).clear();
        }
        return new ReplayedTimes(bounds);
    }

    /**
     * Returns the times that the replayed result of an aggregate stands for, which are in its correlation data. A result
     * without them stands for its own time.
     */
    public static ReplayedTimes ofResult(Publication result, long time) {
        ByteBuffer data = result.getCorrelationData();
        return data == null
                ? at(time)
                : parse(US_ASCII.decode(data.duplicate()).toString()).upTo(time);
    }

    public ByteBuffer toCorrelationData() {
        return US_ASCII.encode(toString());
    }

    /** @throws IllegalArgumentException if the text is not from {@link #toString} */
    public static ReplayedTimes parse(String text) {
        return new ReplayedTimes(Lists.transform(Splitter.on(' ').splitToList(text), Long::valueOf));
    }

    public long first() {
        return bounds.getFirst();
    }

    public long last() {
        return bounds.getLast();
    }

    /** Returns the bounds without the first and the last one. */
    public List<Long> gaps() {
        return bounds.subList(1, bounds.size() - 1);
    }

    public Stream<Run> runs() {
        return Lists.partition(bounds, 2).stream().map(run -> new Run(run.getFirst(), run.getLast()));
    }

    public boolean contains(long time) {
        return runs().anyMatch(run -> run.first <= time && time <= run.last);
    }

    public ReplayedTimes union(@Nullable ReplayedTimes other) {
        return other == null || other.equals(this) ? this : of(Stream.concat(runs(), other.runs()));
    }

    /** Returns these times as far as they precede a time, together with that time. */
    public ReplayedTimes upTo(long time) {
        return of(Stream.concat(
                runs().filter(run -> run.first < time).map(run -> new Run(run.first, Math.min(run.last, time))),
                at(time).runs()));
    }

    @Override
    public String toString() {
        return Joiner.on(' ').join(bounds);
    }
}
