package io.hereabouts.tracker.webhook;

import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.Publication;
import java.nio.charset.StandardCharsets;

/**
 * An event as a webhook sends it.
 *
 * @param id the publication id, which is sent as {@code webhook-id}
 * @param json the payload
 */
record WebhookEvent(String id, String json) {

    static WebhookEvent of(Publication publication) {
        return new WebhookEvent(
                publication.getPublicationId(),
                StandardCharsets.UTF_8.decode(publication.getPayload()).toString());
    }

    /** Returns a test event at a time in epoch milliseconds. */
    static WebhookEvent test(String id, long time) {
        return new WebhookEvent(
                id,
                "{\"event\":\"test\",\"entity\":\"test/entity\",\"geofence\":\"test/geofence\",\"time\":\""
                        + Timestamps.format(time) + "\"}");
    }
}
