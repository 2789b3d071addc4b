package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.EventTopics;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.Optional;

/**
 * Warns of a subscription to events that no rule causes. Such a subscription is not refused, because its client may
 * connect before the rule is added, and would then miss the events. Thread-safe.
 */
record EventSpelling(Devices devices, Security security) {

    private static final int MAX_QUOTED_LENGTH = 200;

    /**
     * Returns a warning for the SUBACK about the first such subscription, or an empty string. The warning is also
     * logged, because MQTT 3 has no Reason String, and many tools do not show it.
     *
     * @param authorized subscriptions that the client may make, so that it learns nothing about other rules
     */
    String check(Client client, List<Subscription> authorized) {
        List<TopicFilter> filters = authorized.stream()
                .map(Subscription::topicFilter)
                .filter(filter -> TrackerTopics.isEvent(filter.value()))
                .toList();
        if (filters.isEmpty()) {
            return "";
        }
        return devices.eventTopics()
                .flatMap(topics -> filters.stream()
                        .filter(filter -> !topics.anyMatch(filter))
                        .findFirst()
                        .map(filter -> warn(client, filter, topics)))
                .orElse("");
    }

    private String warn(Client client, TopicFilter filter, EventTopics topics) {
        security.audit().subscribedToUnknownEvents(client.id(), filter.value());
        Optional<String> meant = topics.correct(filter)
                .filter(corrected -> client.acl()
                        .map(acl -> acl.hasSubscribeGrantOn(corrected, false))
                        .orElse(true))
                .map(TopicFilter::value);
        return "no rule causes events on '" + Excerpt.of(filter.value(), MAX_QUOTED_LENGTH) + "'"
                + Spelling.didYouMean(meant);
    }
}
