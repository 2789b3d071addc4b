package io.hereabouts.rules.history;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.event.RuleKeys;
import io.hereabouts.runtime.settings.StrictObject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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

    private static final int MAX_COMBINATIONS = 64;
    private static final int DEFAULT_KEEP_DAYS = 90;

    /** The topic filters that fit into a key of the database's index, and into one line. */
    private static final Pattern STORABLE_FILTER = Pattern.compile("\\P{Cc}{1,512}");

    /** Reads one entry of {@code history}. Any problem is recorded in the entry. */
    public static Optional<HistoryRule> read(String name, StrictObject entry) {
        RuleKeys.checkName(name, entry);
        TopicFilter topic = RuleKeys.topicOrAggregates(entry);
        if (!STORABLE_FILTER.matcher(topic.value()).matches()) {
            entry.problem("topic", "expected at most 512 characters, and no control characters");
        }
        int keepDays = entry.parsed("keep", HistoryRule::days).orElse(DEFAULT_KEEP_DAYS);
        entry.refuseUnknownKeys();
        return Optional.of(new HistoryRule(name, topic, keepDays));
    }

    /**
     * Records a problem in the document if topic names can match the rules in too many combinations. Each combination
     * has its own tables, so a publisher could otherwise create 65,535 tables a day.
     */
    public static void checkOverlaps(List<HistoryRule> rules, StrictObject document) {
        Set<List<String>> combinations = new HashSet<>();
        for (HistoryRule rule : rules) {
            List<String> levels = List.of(rule.topic.value().split("/", -1));
            List.copyOf(combinations)
                    .forEach(other -> intersection(levels, other).ifPresent(combinations::add));
            combinations.add(levels);
            if (combinations.size() > MAX_COMBINATIONS) {
                document.problem(
                        "history",
                        "the topic filters overlap in more than " + MAX_COMBINATIONS + " ways; use fewer wildcards");
                return;
            }
        }
    }

    /** Returns the levels of the topic filter that matches what both filters match; empty if they are disjoint. */
    private static Optional<List<String>> intersection(List<String> one, List<String> other) {
        List<String> both = new ArrayList<>();
        for (int i = 0; i < Math.max(one.size(), other.size()); i++) {
            String a = i < one.size() ? one.get(i) : null;
            String b = i < other.size() ? other.get(i) : null;
            if ("#".equals(a) || "#".equals(b)) {
                List<String> narrower = "#".equals(a) ? other : one;
                both.addAll(narrower.subList(i, narrower.size()));
                break;
            }
            if (a == null || b == null || !(a.equals(b) || a.equals("+") || b.equals("+"))) {
                return Optional.empty();
            }
            both.add(a.equals("+") ? b : a);
        }
        return Optional.of(both);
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
