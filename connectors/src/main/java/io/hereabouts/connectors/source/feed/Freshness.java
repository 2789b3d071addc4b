package io.hereabouts.connectors.source.feed;

import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.SilenceRule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** How often a source must refresh its unchanged items, so that no stored rule finds them silent or too old. */
record Freshness(List<Limit> limits) {

    /** The longest time between two refreshes. It stays below the five minutes for which a position counts. */
    private static final Duration MAX_PERIOD = Duration.ofMinutes(4);

    static final Freshness WITHOUT_RULES = of(RuleSet.NONE);

    /**
     * The time for which a rule counts a publication on some topic names.
     *
     * @param key the place of that time in the rules, such as {@code silence.quiet.after}
     * @param ofMembers the topic names that make an entity a member of an aggregate; otherwise equal to {@code topic}
     */
    record Limit(String key, TopicFilter topic, TopicFilter ofMembers, long millis) {

        /** The tracker ignores a message with a geofence. */
        boolean appliesTo(FeedItem item) {
            return item.metadata().geofence() == null
                    && topic.matches(item.key().topic());
        }
    }

    static Freshness of(RuleSet rules) {
        List<Limit> limits = new ArrayList<>();
        for (SilenceRule rule : rules.silenceRules()) {
            limits.add(new Limit("silence." + rule.name() + ".after", rule.topic(), rule.topic(), rule.afterMillis()));
        }
        for (AggregateRule rule : rules.aggregates()) {
            TopicFilter ofMembers = rules.collections().stream()
                    .filter(collection -> collection.name().equals(rule.collection()))
                    .map(CollectionRule::topic)
                    .findAny()
                    .orElse(rule.topic());
            limits.add(
                    new Limit("aggregates." + rule.name() + ".max-age", rule.topic(), ofMembers, rule.maxAgeMillis()));
        }
        return new Freshness(limits);
    }

    /**
     * Returns the milliseconds after which an item is due for a refresh. That is half of the shortest limit, so that
     * the other half is left for a slow or failed poll.
     */
    long periodOf(FeedItem item) {
        long period = MAX_PERIOD.toMillis();
        for (Limit limit : limits) {
            if (limit.millis / 2 < period && limit.appliesTo(item)) {
                period = limit.millis / 2;
            }
        }
        return period;
    }

    /**
     * Returns a warning for each rule that applies to a listed item, and whose limit the polls cannot meet. An item
     * outside the topic filter of an aggregate's collection causes no warning. It is still refreshed for that
     * aggregate, because another publisher can make its entity a member.
     */
    List<String> warnings(FeedListing listing, Duration interval) {
        return limits.stream()
                .filter(limit -> limit.millis <= interval.toMillis())
                .filter(limit -> listing.items().values().stream()
                        .anyMatch(item -> limit.appliesTo(item)
                                && limit.ofMembers.matches(item.key().topic())))
                .map(limit -> "The source polls only every " + interval.toSeconds() + " s, which is too seldom for "
                        + limit.key + " of " + limit.millis / 1_000 + " s in the rules. Raise that time, or lower"
                        + " --every unless the feed's ttl sets the interval")
                .toList();
    }
}
