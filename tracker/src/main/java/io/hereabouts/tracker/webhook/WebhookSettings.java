package io.hereabouts.tracker.webhook;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The settings that all webhooks of a tracker share. Immutable.
 *
 * @param secrets the only directory from which webhooks read files; empty if they may read none
 */
public record WebhookSettings(
        KafkaConnection kafka, TopicCatalogue topics, UserPropertyNames names, Optional<Path> secrets) {}
