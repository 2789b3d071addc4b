package io.hereabouts.bridge.neighborhood;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.json.JsonMappers;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The status of a neighborhood, as it is sent to clients.
 *
 * @param entities the number of entities in the neighborhood
 * @param worldVersion the world version in which the neighborhood was resolved
 * @param missing the references that have been deleted from the world
 * @param reason why the last attempt to resolve the neighborhood failed; empty if it succeeded
 * @param warning a hint, such as about a category without any entity; empty if there is none
 */
@JsonPropertyOrder({"neighborhood", "state", "entities", "worldVersion", "missing", "reason", "warning"})
@JsonInclude(JsonInclude.Include.NON_EMPTY)
record Status(
        @JsonSerialize(using = ToStringSerializer.class) NeighborhoodId neighborhood,
        int entities,
        long worldVersion,
        List<String> missing,
        String reason,
        String warning) {

    public Status {
        missing = List.copyOf(missing);
    }

    /**
     * Returns {@code outdated} if the last attempt to resolve failed, {@code incomplete} if a reference is missing, and
     * {@code resolved} otherwise.
     */
    public String getState() {
        if (!reason.isEmpty()) {
            return "outdated";
        }
        return missing.isEmpty() ? "resolved" : "incomplete";
    }

    Status as(NeighborhoodId shownId, String shownWarning) {
        return new Status(shownId, entities, worldVersion, missing, reason, shownWarning);
    }

    /** Encodes the whole status as JSON in UTF-8. */
    byte[] json() {
        try {
            return JsonMappers.PLAIN.writeValueAsBytes(this);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("text and numbers are JSON", e);
        }
    }

    /** Encodes only {@code neighborhood}, {@code state} and any {@code warning}, as JSON in UTF-8. */
    byte[] stateJson() {
        ObjectNode json = JsonMappers.PLAIN
                .createObjectNode()
                .put("neighborhood", neighborhood.value())
                .put("state", getState());
        return (warning.isEmpty() ? json : json.put("warning", warning))
                .toString()
                .getBytes(StandardCharsets.UTF_8);
    }
}
