package io.hereabouts.rules.event;

import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A rule that reports an entity as silent after no publication about it has matched the topic filter for
 * {@code afterMillis} milliseconds.
 *
 * @param entities selects the entities to watch, whether or not they have published; null to watch every entity that
 *     has published on the topic filter
 */
public record SilenceRule(
        String name,
        TopicFilter topic,
        long afterMillis,
        @Nullable NeighborhoodDescriptor entities) {

    /** Reads one entry of {@code silence}. Returns empty if it has a problem, which is then recorded in the entry. */
    public static Optional<SilenceRule> read(String name, StrictObject entry, DescriptorParser parser) {
        RuleKeys.checkName(name, entry);
        TopicFilter topic = RuleKeys.topic(entry);
        Optional<Double> after = entry.require("after").parsed("after", text -> RuleKeys.number(text, 1, "seconds"));
        NeighborhoodDescriptor entities = RuleKeys.descriptor(entry, "entities", parser, /* alternative= */ "")
                .orElse(null);
        entry.refuseUnknownKeys();
        return after.map(seconds -> new SilenceRule(name, topic, Math.round(seconds * 1_000), entities));
    }
}
