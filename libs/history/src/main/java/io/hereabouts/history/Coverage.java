package io.hereabouts.history;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes how complete the history is in a time range, so that "not recorded" is not taken for "nothing happened".
 * Immutable.
 *
 * @param until everything that Kafka stored before this time is recorded; null if no rule applies, or if the recorder
 *     has not begun yet
 * @param rules the names of the current history rules that apply
 * @param notRecorded the parts of the range that no rule covers, that have expired, or that Kafka deleted too early
 */
public record Coverage(@Nullable Instant until, List<String> rules, List<TimeRange> notRecorded) {

    /** A replayed day rarely has messages from midnight to midnight, but its quiet hours are no gap in the history. */
    private static final Duration REPLAY_MARGIN = Duration.ofDays(1);

    /** The period in which all partitions of one Kafka topic were read for one topic filter. */
    private record Read(Instant began, Instant watermark, boolean hasAllPartitions) {}

    /**
     * Computes the coverage of some recordings.
     *
     * @param replays the event times of replays, which count as recorded whenever the replays ran
     */
    static Coverage of(Sql sql, List<Recording> recordings, List<TimeRange> replays, TimeRange range, Instant now)
            throws SQLException {
        RangeSet<Instant> missing = TreeRangeSet.create(List.of(between(range.from(), range.to())));
        List<String> rules = new ArrayList<>();
        List<Optional<Instant>> watermarks = new ArrayList<>();
        for (Recording recording : recordings) {
            List<Read> reads = reads(sql, recording);
            Optional<Instant> watermark = reads.stream()
                    .filter(Read::hasAllPartitions)
                    .map(Read::watermark)
                    .max(Comparator.naturalOrder());
            Instant began = reads.stream()
                    .map(Read::began)
                    .min(Comparator.naturalOrder())
                    .orElse(now);
            Instant ended = recording.rule() == null ? watermark.orElse(began) : range.to();
            RangeSet<Instant> covered = TreeRangeSet.create(List.of(between(began, ended)));
            covered.remove(Range.lessThan(recording.keptSince(now)));
            covered.removeAll(gaps(sql, recording));
            missing.removeAll(covered);
            if (recording.rule() != null) {
                watermarks.add(watermark);
                if (!recording.isEvents()) {
                    rules.add(recording.rule());
                }
            }
        }
        for (TimeRange replay : replays) {
            missing.remove(
                    between(replay.from().minus(REPLAY_MARGIN), replay.to().plus(REPLAY_MARGIN)));
        }
        Instant until = watermarks.contains(Optional.<Instant>empty())
                ? null
                : watermarks.stream()
                        .flatMap(Optional::stream)
                        .min(Comparator.naturalOrder())
                        .orElse(null);
        return new Coverage(
                until,
                rules,
                missing.asRanges().stream()
                        .map(gap -> new TimeRange(gap.lowerEndpoint(), gap.upperEndpoint()))
                        .toList());
    }

    private static List<Read> reads(Sql sql, Recording recording) throws SQLException {
        return sql.list(
                new Select("min(began), min(watermark), count(*) >= max(partitions)", "checkpoints")
                        .where("topic_filter = ?", recording.filter().value())
                        .then("GROUP BY topic_id"),
                row -> new Read(sql.time(row, 1), sql.time(row, 2), row.getBoolean(3)));
    }

    private static List<Range<Instant>> gaps(Sql sql, Recording recording) throws SQLException {
        return sql.list(
                new Select("began, ended", "gaps")
                        .where("topic_filter = ?", recording.filter().value()),
                row -> between(sql.time(row, 1), sql.time(row, 2)));
    }

    private static Range<Instant> between(Instant from, Instant to) {
        return Range.closedOpen(from, to.isBefore(from) ? from : to);
    }
}
