package io.hereabouts.history;

import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.event.CollectionRule;
import java.sql.SQLException;
import java.util.List;

/**
 * The {@code max-speed} of the current geofence collections, by which queries find the stray fixes that the tracker
 * discards. The recorder stores the speeds, so that a query needs only the database. Immutable.
 */
final class MaxSpeeds {

    private record TopicSpeed(TopicFilter filter, StrayRule rule) {}

    private final List<TopicSpeed> slowestFirst;

    private MaxSpeeds(List<TopicSpeed> slowestFirst) {
        this.slowestFirst = slowestFirst;
    }

    static void replaceAll(Sql sql, List<CollectionRule> collections) throws SQLException {
        sql.update("DELETE FROM max_speeds");
        sql.batch(
                "INSERT INTO max_speeds VALUES (?, ?)",
                collections,
                each -> List.of(
                        each.topic().value(), StrayRule.of(each.detection()).maxSpeed()));
    }

    static MaxSpeeds load(Sql sql) throws SQLException {
        List<TopicSpeed> speeds = sql.list(
                new Select("DISTINCT topic_filter, max_speed", "max_speeds").then("ORDER BY max_speed"),
                row -> new TopicSpeed(TopicFilter.parse(row.getString(1)), new StrayRule(row.getDouble(2))));
        boolean areDefault = speeds.stream().allMatch(each -> each.rule.equals(StrayRule.DEFAULT));
        return new MaxSpeeds(areDefault ? List.of() : speeds);
    }

    /** Returns whether every topic name has the default rule. */
    boolean areDefault() {
        return slowestFirst.isEmpty();
    }

    /** Returns a rule by which every fix is a jump that is one by the rule of its topic name. */
    StrayRule slowest() {
        double lowest = slowestFirst.isEmpty()
                ? Double.POSITIVE_INFINITY
                : slowestFirst.getFirst().rule.maxSpeed();
        return new StrayRule(Math.min(lowest, StrayRule.DEFAULT.maxSpeed()));
    }

    /** Returns the rule with the lowest speed of the collections that select a topic name, or else the default. */
    StrayRule ruleFor(String topic) {
        for (TopicSpeed each : slowestFirst) {
            if (each.filter.matches(topic)) {
                return each.rule;
            }
        }
        return StrayRule.DEFAULT;
    }
}
