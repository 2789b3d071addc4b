package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes how complete the history is in a time range, so that "not recorded" is not taken for "nothing happened".
 * Immutable.
 *
 * @param since the start of the history, which can lie outside the range: when the recording began, or up to when it
 *     has expired; null if nothing was ever recorded
 * @param until everything that Kafka stored before this time is recorded; null if nothing is being recorded, or if the
 *     recorder has not begun yet
 * @param rules the names of the current history rules that apply
 * @param positions whether messages that report a position are currently recorded without a rule
 * @param notRecorded the parts of the range that no rule covers, that have expired, or that Kafka deleted too early;
 *     a period that has replayed messages in the history counts as recorded
 */
public record Coverage(
        @Nullable Instant since,
        @Nullable Instant until,
        List<String> rules,
        boolean positions,
        List<TimeRange> notRecorded) {

    /** Reads the coverage of one question. */
    public interface Query {
        Coverage read() throws HistoryException;
    }

    /** A replayed day rarely has messages from midnight to midnight, but its quiet hours are no gap in the history. */
    private static final Duration REPLAY_MARGIN = Duration.ofDays(1);

    /** How many messages of each segment tell whether a rule records positions, which no index has. */
    private static final int SAMPLED_MESSAGES = 10_000;

    /** The period in which one Kafka topic was read, with the watermarks of its slowest and its fastest partition. */
    private record Read(Instant began, Instant slowest, Instant fastest, boolean hasAllPartitions) {}

    /**
     * The progress of one topic filter.
     *
     * @param reads one item for each generation of the Kafka topic, the oldest first
     */
    private record Progress(Recording recording, List<Read> reads, List<Range<Instant>> gaps) {

        static Progress load(Sql sql, Recording recording) throws SQLException {
            String filter = recording.filter().value();
            Select reads = new Select(
                            "min(began), min(watermark), max(watermark), count(*) >= max(partitions)", "checkpoints")
                    .where("topic_filter = ?", filter)
                    .then("GROUP BY topic_id ORDER BY 1");
            Select gaps = new Select("began, ended", "gaps").where("topic_filter = ?", filter);
            return new Progress(
                    recording,
                    sql.list(
                            reads,
                            row -> new Read(sql.time(row, 1), sql.time(row, 2), sql.time(row, 3), row.getBoolean(4))),
                    sql.list(gaps, row -> between(sql.time(row, 1), sql.time(row, 2))));
        }

        /** Returns {@link Instant#MIN} if some partitions have never been read. */
        Instant watermark() {
            return reads.stream()
                    .filter(Read::hasAllPartitions)
                    .map(Read::slowest)
                    .max(Comparator.naturalOrder())
                    .orElse(Instant.MIN);
        }

        /** Returns the times of arrival that have been read, or will be when the recorder has caught up. */
        RangeSet<Instant> read(Instant now) {
            RangeSet<Instant> times = TreeRangeSet.create();
            reads.forEach(read -> times.add(between(read.began, read.fastest)));
            if (recording.rule() != null) {
                times.add(Range.atLeast(reads.isEmpty() ? now : reads.getLast().began));
            }
            return times;
        }

        /** Returns those of the times that have been {@linkplain #read read} whose messages are still there. */
        RangeSet<Instant> covered(Instant now) {
            RangeSet<Instant> covered = read(now);
            covered.remove(Range.lessThan(recording.expiredBefore()));
            covered.removeAll(gaps);
            return covered;
        }
    }

    /**
     * Returns this coverage with the gaps that remain after its answer was read. A replay can be recorded meanwhile,
     * and the answer then has rows from a time that was a gap. {@link #until} stays, because the answer may lack newer
     * rows.
     */
    public Coverage afterAnswer(Query again) throws HistoryException {
        return notRecorded.isEmpty() ? this : new Coverage(since, until, rules, positions, again.read().notRecorded);
    }

    /**
     * Loads the coverage of some recordings.
     *
     * @param replays the event times of replays, which count as recorded whenever the replays ran
     * @param needsReadings whether messages without a position matter too. Where a rule is to record these, a period
     *     that has only positions is a gap.
     */
    static Coverage load(
            Sql sql,
            List<Recording> recordings,
            boolean needsReadings,
            List<TimeRange> replays,
            TimeRange range,
            Instant now)
            throws SQLException {
        List<Progress> all = new ArrayList<>();
        for (Recording recording : recordings) {
            all.add(Progress.load(sql, recording));
        }
        List<Progress> current =
                all.stream().filter(each -> each.recording.rule() != null).toList();
        List<String> rules = current.stream()
                .filter(each -> !each.recording.isEvents() && !each.recording.isPositions())
                .map(each -> requireNonNull(each.recording.rule()))
                .toList();
        if (needsReadings && !rules.isEmpty()) {
            all.removeIf(each -> each.recording.isPositions());
        }
        RangeSet<Instant> recorded = recorded(sql, all, range, now);
        return new Coverage(
                recorded.isEmpty() ? null : recorded.span().lowerEndpoint(),
                current.stream()
                        .map(Progress::watermark)
                        .min(Comparator.naturalOrder())
                        .filter(Instant.MIN::isBefore)
                        .orElse(null),
                rules,
                current.stream().anyMatch(each -> each.recording.isPositions()),
                missing(all, recorded, replays, range));
    }

    /** While a rule applies, it has the positions on its topics, so these expire with the rule's other messages. */
    private static RangeSet<Instant> recorded(Sql sql, List<Progress> all, TimeRange range, Instant now)
            throws SQLException {
        RangeSet<Instant> recorded = TreeRangeSet.create();
        all.stream().filter(each -> each.recording.isPositions()).forEach(each -> recorded.addAll(each.covered(now)));
        List<Progress> others =
                all.stream().filter(each -> !each.recording.isPositions()).toList();
        for (Progress rule : others) {
            RangeSet<Instant> expired = rule.read(now);
            expired.remove(Range.atLeast(rule.recording.expiredBefore()));
            Range<Instant> asked = between(range.from(), range.to());
            RangeSet<Instant> taken = rule.read(now);
            if (recorded.intersects(asked) && expired.intersects(asked) && hasOnlyReadings(sql, rule.recording)) {
                taken.removeAll(expired);
            }
            if (rule.recording.positionsBefore() != null) {
                taken.remove(Range.lessThan(rule.recording.positionsBefore()));
            }
            recorded.removeAll(taken);
        }
        others.forEach(each -> recorded.addAll(each.covered(now)));
        return recorded;
    }

    /** Returns whether a rule still has messages, and whether a sample of these has no reported position. */
    private static boolean hasOnlyReadings(Sql sql, Recording rule) throws SQLException {
        List<MessageSegment> segments = MessageSegment.all(sql).stream()
                .filter(segment -> segment.filters().contains(rule.filter()))
                .toList();
        for (MessageSegment segment : segments) {
            String sample = "(SELECT lon FROM " + segment.table() + " LIMIT " + SAMPLED_MESSAGES + ") sampled";
            if (!segment.hasResults() && sql.number(new Select("count(lon)", sample)) > 0) {
                return false;
            }
        }
        return !segments.isEmpty();
    }

    private static List<TimeRange> missing(
            List<Progress> all, RangeSet<Instant> recorded, List<TimeRange> replays, TimeRange range) {
        RangeSet<Instant> covered = TreeRangeSet.create();
        replays.forEach(replay -> covered.add(
                between(replay.from().minus(REPLAY_MARGIN), replay.to().plus(REPLAY_MARGIN))));
        // Any client can mark a message as replayed, so a replay must not hide a known loss.
        all.forEach(each -> covered.removeAll(each.gaps));
        covered.addAll(recorded);
        RangeSet<Instant> missing = TreeRangeSet.create(List.of(between(range.from(), range.to())));
        missing.removeAll(covered);
        return missing.asRanges().stream()
                .map(gap -> new TimeRange(gap.lowerEndpoint(), gap.upperEndpoint()))
                .toList();
    }

    private static Range<Instant> between(Instant from, Instant to) {
        return Range.closedOpen(from, to.isBefore(from) ? from : to);
    }
}
