/**
 * Posts the events of the Kafka topic {@code events} to the receivers of webhooks. {@code Webhooks} runs a
 * {@code WebhookConsumer} for each webhook, which has a {@code PartitionSender} for each of its partitions.
 * {@code Requests} makes the single HTTP requests. Start reading at {@code WebhookConsumer}.
 */
@NullMarked
package io.hereabouts.tracker.webhook;

import org.jspecify.annotations.NullMarked;
