package io.hereabouts.rules.webhook;

import io.hereabouts.schemas.kafka.TopicCatalogue;

/**
 * A webhook of the stored rules. A webhook that is removed and added again is a new webhook, with a new consumer group.
 * Immutable.
 *
 * @param since the time at which Kafka stored the version of the rules that added the webhook, in epoch milliseconds.
 *     The webhook sends the events that Kafka has stored from then on.
 */
public record StoredWebhook(WebhookRule rule, long since) {

    public String name() {
        return rule.name();
    }

    /** Returns the consumer group in which the trackers share the work of this webhook. */
    public String group(TopicCatalogue topics) {
        return topics.webhookGroup(name(), since);
    }
}
