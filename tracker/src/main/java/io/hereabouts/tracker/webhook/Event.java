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
record Event(String id, String json) {

    static Event of(Publication publication) {
        return new Event(
                publication.getPublicationId(),
                StandardCharsets.UTF_8.decode(publication.getPayload()).toString());
    }

    /** Returns a test event at a time in epoch milliseconds. */
    static Event test(String id, long time) {
        return new Event(
                id,
                "{\"event\":\"test\",\"entity\":\"test/entity\",\"geofence\":\"test/geofence\",\"time\":\""
                        + Timestamps.format(time) + "\"}");
    }
}
