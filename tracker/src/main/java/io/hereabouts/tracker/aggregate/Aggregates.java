package io.hereabouts.tracker.aggregate;

import io.hereabouts.rules.RuleSet;
import java.util.Map;
import java.util.Objects;

/**
 * The aggregates as they apply at one moment. Immutable.
 *
 * @param resolved the aggregates by name. An aggregate is missing until its places have been resolved once.
 */
public record Aggregates(RuleSet document, Map<String, Aggregate> resolved) {

    /** Returns a hash of the alarms that test a topic name. It is the same in every process. */
    int alarmsOn(String topic) {
        return document.alarms().stream()
                .filter(alarm -> alarm.topic().matches(topic))
                .map(alarm -> alarm.name() + " " + alarm.raise().hashCode() + " " + Objects.hashCode(alarm.clear()))
                .toList()
                .hashCode();
    }

    /**
     * Returns whether an aggregate was removed from the rules. Without any stored rules, as after the loss of their
     * Kafka topic, nothing counts as removed.
     */
    boolean hasRemoved(String name) {
        return !document.equals(RuleSet.NONE)
                && document.aggregates().stream().noneMatch(rule -> rule.name().equals(name));
    }
}
