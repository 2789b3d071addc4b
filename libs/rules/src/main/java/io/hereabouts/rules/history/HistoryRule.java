package io.hereabouts.rules.history;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.event.RuleKeys;
import io.hereabouts.runtime.settings.StrictObject;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A rule that records every publication that has an entity and matches a topic filter. Immutable.
 *
 * @param keepDays the days for which a publication is kept after its arrival, from 1 to {@link #MAX_KEEP_DAYS}
 */
public record HistoryRule(String name, TopicFilter topic, int keepDays) {

    /** The maximum number of history rules. It is low because each rule adds up to 200 tables to the database. */
    public static final int MAX_RULES = 16;

    public static final int MAX_KEEP_DAYS = 3_650;

    private static final int DEFAULT_KEEP_DAYS = 90;

    /** The topic filters that fit into a key of the database's index, and into one line. */
    private static final Pattern STORABLE_FILTER = Pattern.compile("\\P{Cc}{1,512}");

    /** Reads one entry of {@code history}. Any problem is recorded in the entry. */
    public static Optional<HistoryRule> read(String name, StrictObject entry) {
        RuleKeys.checkName(name, entry);
        TopicFilter topic = RuleKeys.topic(entry);
        if (!STORABLE_FILTER.matcher(topic.value()).matches()) {
            entry.problem("topic", "expected at most 512 characters, and no control characters");
        }
        int keepDays = entry.parsed("keep", HistoryRule::days).orElse(DEFAULT_KEEP_DAYS);
        entry.refuseUnknownKeys();
        return Optional.of(new HistoryRule(name, topic, keepDays));
    }

    private static int days(String text) {
        int days = text.matches("[1-9]\\d{0,3}d") ? Integer.parseInt(text, 0, text.length() - 1, 10) : 0;
        if (days < 1 || days > MAX_KEEP_DAYS) {
            throw new IllegalArgumentException(
                    "is '" + text + "', expected whole days from 1d to " + MAX_KEEP_DAYS + "d");
        }
        return days;
    }
}
