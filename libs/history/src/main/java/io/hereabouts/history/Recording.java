package io.hereabouts.history;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A topic filter that is or was recorded. The tables refer to topic filters and not to rules, so renaming a rule has no
 * effect on them. The messages of a removed rule are kept for the rule's last {@code keep}. Immutable.
 *
 * @param rule the name of the rule; null if the rule has been removed
 * @param expiredBefore rows that arrived before this time may have been deleted, even if {@code keep} was raised since
 * @param positionsBefore the positions on these topics that arrived before this time are kept as {@link #POSITIONS}
 *     too, because they were recorded before the rule was added; null if no such time is known
 */
record Recording(
        TopicFilter filter,
        @Nullable String rule,
        int keepDays,
        Instant expiredBefore,
        @Nullable Instant positionsBefore) {

    /** The topic filter that stands for events and visits. No rule can have it, because it begins with a dollar. */
    static final TopicFilter EVENTS = TopicFilter.parse(TrackerTopics.EVENTS + "#");

    /** The topic filter that stands for the messages that report a position, and that no rule selects. */
    static final TopicFilter POSITIONS = TopicFilter.parse("$hereabouts/positions/#");

    /** Returns whether the recording of a topic filter can have messages with this topic name. */
    static boolean mayHave(TopicFilter filter, String topic) {
        // The events and results of the tracker have locations too, but no device has reported these.
        return filter.equals(POSITIONS) ? !topic.startsWith("$") : filter.matches(topic);
    }

    static List<Recording> all(Sql sql) throws SQLException {
        return sql.list(
                new Select("topic_filter, rule, keep_days, expired_before, positions_before", "recordings")
                        .then("ORDER BY topic_filter"),
                row -> new Recording(
                        TopicFilter.parse(row.getString(1)),
                        row.getString(2),
                        row.getInt(3),
                        sql.time(row, 4),
                        sql.optionalTime(row, 5)));
    }

    /** Stores the current rules, and marks all other rules as removed. */
    static void replaceAll(Sql sql, List<HistoryRule> rules) throws SQLException {
        sql.update("UPDATE recordings SET rule = NULL");
        store(sql, rules, "DO UPDATE SET rule = excluded.rule, keep_days = excluded.keep_days");
    }

    /** Stores the rules whose topic filters are new. Without its row, a topic filter's segments would be dropped. */
    static void addMissing(Sql sql, List<HistoryRule> rules) throws SQLException {
        store(sql, rules, "DO NOTHING");
    }

    private static void store(Sql sql, List<HistoryRule> rules, String onConflict) throws SQLException {
        String watermarkOfPositions = "(SELECT max(slowest) FROM (SELECT min(watermark) AS slowest FROM checkpoints"
                + " WHERE topic_filter = ? GROUP BY topic_id HAVING count(*) >= max(partitions)) generations)";
        sql.batch(
                "INSERT INTO recordings (topic_filter, rule, keep_days, expired_before, positions_before)"
                        + " VALUES (?, ?, ?, ?, " + watermarkOfPositions + ") ON CONFLICT (topic_filter) " + onConflict,
                rules,
                rule -> List.of(rule.topic().value(), rule.name(), rule.keepDays(), Instant.EPOCH, POSITIONS.value()));
    }

    /** Advances {@link #expiredBefore}. Call this method before deleting expired rows. */
    static void markExpired(Sql sql, Instant now) throws SQLException {
        sql.batch(
                "UPDATE recordings SET expired_before = ? WHERE topic_filter = ?",
                all(sql).stream()
                        .filter(each -> each.keptSince(now).isAfter(each.expiredBefore))
                        .toList(),
                each -> List.of(each.keptSince(now), each.filter.value()));
    }

    /** Advances {@link #expiredBefore} for topic filters whose rows are deleted before their {@code keep} has ended. */
    static void markDeleted(Sql sql, List<TopicFilter> filters, Instant before) throws SQLException {
        sql.batch(
                "UPDATE recordings SET expired_before = ? WHERE topic_filter = ? AND expired_before < ?",
                filters,
                filter -> List.of(before, filter.value(), before));
    }

    /** Notes that positions from before these rules were added are deleted together with the rules' messages. */
    static void clearPositionsBefore(Sql sql, List<TopicFilter> filters) throws SQLException {
        sql.batch(
                "UPDATE recordings SET positions_before = NULL WHERE topic_filter = ?",
                filters,
                filter -> List.of(filter.value()));
    }

    boolean isEvents() {
        return filter.equals(EVENTS);
    }

    boolean isPositions() {
        return filter.equals(POSITIONS);
    }

    /** Returns the start of the oldest day of arrival, in UTC, that is still kept. */
    Instant keptSince(Instant now) {
        return now.minus(Duration.ofDays(keepDays)).truncatedTo(ChronoUnit.DAYS);
    }
}
