package io.hereabouts.connectors.source.feed;

import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.RuleSet;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** How often a source must refresh its unchanged items, so that no stored rule finds them silent or too old. */
record Freshness(List<Limit> limits) {

    /** The longest time between two refreshes. It stays below the five minutes for which a position counts. */
    private static final Duration MAX_PERIOD = Duration.ofMinutes(4);

    static final Freshness WITHOUT_RULES = of(RuleSet.NONE);

    /**
     * The time for which a rule counts a publication on some topic names.
     *
     * @param key the place of that time in the rules, such as {@code silence.quiet.after}
     */
    record Limit(String key, TopicFilter topic, long millis) {}

    static Freshness of(RuleSet rules) {
        return new Freshness(Stream.concat(
                        rules.silenceRules().stream()
                                .map(rule -> new Limit(
                                        "silence." + rule.name() + ".after", rule.topic(), rule.afterMillis())),
                        rules.aggregates().stream()
                                .map(rule -> new Limit(
                                        "aggregates." + rule.name() + ".max-age", rule.topic(), rule.maxAgeMillis())))
                .toList());
    }

    /**
     * Returns the milliseconds after which an item is due for a refresh. That is half of the shortest limit, so that
     * the other half is left for a slow or failed poll.
     */
    long periodOf(String topic) {
        long period = MAX_PERIOD.toMillis();
        for (Limit limit : limits) {
            if (limit.millis / 2 < period && limit.topic.matches(topic)) {
                period = limit.millis / 2;
            }
        }
        return period;
    }

    /** Returns a warning for each rule that applies to a listed item, and whose limit the polls cannot meet. */
    List<String> warnings(FeedListing listing, Duration interval) {
        return limits.stream()
                .filter(limit -> limit.millis <= interval.toMillis())
                .filter(limit -> listing.items().keySet().stream().anyMatch(key -> limit.topic.matches(key.topic())))
                .map(limit -> "The source polls only every " + interval.toSeconds() + " s, which is too seldom for "
                        + limit.key + " of " + limit.millis / 1_000 + " s in the rules. Raise that time, or lower"
                        + " --every unless the feed's ttl sets the interval")
                .toList();
    }
}
