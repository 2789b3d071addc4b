package io.hereabouts.tracker.webhook;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.Publication;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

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

    /**
     * Returns the payload with the members {@code entityName} and {@code geofenceName}. The payload itself has no
     * names, because every subscriber gets it, even one that may not read the world model. The members are appended as
     * text, so that no number of the payload is rounded.
     */
    String jsonWithNames(@Nullable String entityName, @Nullable String geofenceName) {
        String names = JsonNodeFactory.instance
                .objectNode()
                .put("entityName", entityName)
                .put("geofenceName", geofenceName)
                .toString();
        return json.substring(0, json.lastIndexOf('}')) + "," + names.substring(1);
    }

    /** Returns a test event at a time in epoch milliseconds. */
    static WebhookEvent test(String id, long time) {
        return new WebhookEvent(
                id,
                "{\"event\":\"test\",\"entity\":\"test/entity\",\"geofence\":\"test/geofence\","
                        + "\"collection\":\"test\",\"rule\":\"test\",\"time\":\""
                        + Timestamps.format(time) + "\"}");
    }
}
