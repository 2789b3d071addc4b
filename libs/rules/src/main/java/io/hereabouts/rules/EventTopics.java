package io.hereabouts.rules;

import static io.hereabouts.schemas.mqtt.TrackerTopics.EVENTS;

import io.hereabouts.model.text.Spelling;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The topic names on which a {@link RuleSet} can cause events. A topic filter that matches none of them is valid, but
 * probably misspelled. The ids of geofences are not checked, because they depend on the world model. Immutable.
 */
public final class EventTopics {

    private static final String SILENT = "silent";
    private static final String RESUMED = "resumed";
    private static final String RAISED = "raised";
    private static final String CLEARED = "cleared";

    private static final int MAX_CORRECTED_LENGTH = 500;
    private static final Set<String> WITHOUT_GEOFENCE = Set.of(SILENT, RESUMED, RAISED, CLEARED);

    /** The kinds of event by the name of their rule. */
    private final Map<String, Set<String>> byRule = new TreeMap<>();

    private final Set<String> ofAllRules = new TreeSet<>();

    public EventTopics(RuleSet rules) {
        rules.collections()
                .forEach(rule -> add(
                        rule.name(),
                        rule.detection().events().stream().map(Object::toString).toList()));
        rules.silenceRules().forEach(rule -> add(rule.name(), List.of(SILENT, RESUMED)));
        rules.alarms().forEach(rule -> add(rule.name(), List.of(RAISED, CLEARED)));
    }

    private void add(String rule, List<String> events) {
        byRule.computeIfAbsent(rule, name -> new TreeSet<>()).addAll(events);
        ofAllRules.addAll(events);
    }

    /** Returns whether a topic filter that begins with {@link TrackerTopics#EVENTS} matches any of the topic names. */
    public boolean anyMatch(TopicFilter filter) {
        return anyMatch(levels(filter.value()));
    }

    private boolean anyMatch(String[] levels) {
        Set<String> events = eventsOf(levels[0]);
        if (levels.length < 3 && levels[levels.length - 1].equals("#")) {
            return !events.isEmpty();
        }
        return levels.length > 1
                && events.stream()
                        .filter(event -> levels[1].equals("+") || levels[1].equals(event))
                        .anyMatch(event -> WITHOUT_GEOFENCE.contains(event)
                                ? levels.length == 2 || levels[2].equals("#")
                                : levels.length == 3);
    }

    /**
     * Returns a similar topic filter that matches a topic name. It corrects the spelling of the rule and of the event,
     * and adds a missing {@code /#}.
     */
    public Optional<TopicFilter> correct(TopicFilter filter) {
        if (filter.value().length() > MAX_CORRECTED_LENGTH) {
            return Optional.empty();
        }
        String[] levels = levels(filter.value());
        levels[0] = nearest(levels[0], byRule.keySet());
        if (levels.length > 1) {
            levels[1] = nearest(levels[1], eventsOf(levels[0]));
        }
        String corrected = EVENTS + String.join("/", levels);
        return Stream.of(corrected, corrected + "/#")
                .filter(each -> anyMatch(levels(each)))
                .findFirst()
                .map(TopicFilter::parse);
    }

    private static String nearest(String level, Set<String> known) {
        return isWildcard(level) || known.contains(level)
                ? level
                : Spelling.nearest(level, known).orElse(level);
    }

    private Set<String> eventsOf(String rule) {
        return isWildcard(rule) ? ofAllRules : byRule.getOrDefault(rule, Set.of());
    }

    private static boolean isWildcard(String level) {
        return level.equals("+") || level.equals("#");
    }

    /** Splits a topic filter into up to three parts: the rule, the event and the id of the geofence. */
    private static String[] levels(String filter) {
        return filter.substring(EVENTS.length()).split("/", 3);
    }
}
