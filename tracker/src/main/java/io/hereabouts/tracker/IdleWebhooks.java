package io.hereabouts.tracker;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.runtime.kafka.RuleProblem;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds the webhooks whose topic filter matches no event that any rule can cause. Such a webhook is valid, and has
 * neither a backlog nor an error, so nothing else would reveal a typing error in its filter.
 */
final class IdleWebhooks {

    private static final String PROBLEM = "selects no event of any rule; expected 'events' to match"
            + " <collection>/<event>/<geofence> or <rule>/<event>, as 'customers/enter/#' or 'vans/silent' does";

    private IdleWebhooks() {}

    static List<RuleProblem> in(RuleSet rules) {
        return rules.webhooks().stream()
                .filter(webhook -> topicNames(rules, geofenceIn(webhook.events()))
                        .noneMatch(name -> webhook.events().matches(TrackerTopics.EVENTS + name)))
                .map(webhook -> new RuleProblem("webhooks", webhook.name(), PROBLEM))
                .toList();
    }

    /** Returns an id of a geofence that the filter matches, if the filter matches any. */
    private static String geofenceIn(TopicFilter filter) {
        String[] ruleEventAndGeofence =
                filter.value().substring(TrackerTopics.EVENTS.length()).split("/", 3);
        return ruleEventAndGeofence.length < 3 ? "any" : ruleEventAndGeofence[2].replaceAll("[+#]", "any");
    }

    /** Returns the topic names of the events of all rules at one geofence, without their common prefix. */
    private static Stream<String> topicNames(RuleSet rules, String geofence) {
        return Stream.of(
                        rules.collections().stream().flatMap(rule -> rule.detection().events().stream()
                                .map(event -> rule.name() + "/" + event + "/" + geofence)),
                        rules.silenceRules().stream()
                                .flatMap(rule -> namesOf(rule.name(), TrackerEvent.SILENT, TrackerEvent.RESUMED)),
                        rules.alarms().stream()
                                .flatMap(rule -> namesOf(rule.name(), TrackerEvent.RAISED, TrackerEvent.CLEARED)))
                .flatMap(names -> names);
    }

    private static Stream<String> namesOf(String rule, String... events) {
        return Stream.of(events).map(event -> rule + "/" + event);
    }
}
