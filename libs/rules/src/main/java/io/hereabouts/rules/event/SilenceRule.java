package io.hereabouts.rules.event;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.settings.StrictObject;
import java.util.Optional;

/**
 * A rule that reports an entity as silent after no publication about it has matched the topic filter for
 * {@code afterMillis} milliseconds.
 */
public record SilenceRule(String name, TopicFilter topic, long afterMillis) {

    /** Reads one entry of {@code silence}. Returns empty if it has a problem, which is then recorded in the entry. */
    public static Optional<SilenceRule> read(String name, StrictObject entry) {
        RuleKeys.checkName(name, entry);
        TopicFilter topic = RuleKeys.topic(entry);
        Optional<Double> after = entry.require("after").parsed("after", text -> RuleKeys.number(text, 1, "seconds"));
        entry.refuseUnknownKeys();
        return after.map(seconds -> new SilenceRule(name, topic, Math.round(seconds * 1_000)));
    }
}
