package io.hereabouts.console.world;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.hereabouts.console.http.Request;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.HttpStatusException;
import io.javalin.http.Context;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Makes the {@code ETag} of an entity, and evaluates the preconditions of a write against it (RFC 9110, section 13).
 * With these a client avoids overwriting what somebody else has saved. No state.
 */
final class EntityTag {

    private EntityTag() {}

    /** A hash of the entity's GeoJSON, in quotes. All consoles give the same tag to the same entity. */
    static String of(PhysicalEntity entity) {
        try {
            return "\"" + UUID.nameUUIDFromBytes(Request.JSON.writeValueAsBytes(Feature.of(entity))) + "\"";
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("every entity can be written as JSON", e);
        }
    }

    /**
     * @param current the entity that has this id now
     * @throws HttpStatusException 412 if {@code If-Match} or {@code If-None-Match} does not hold
     */
    static void checkPreconditions(Context http, EntityId id, Optional<PhysicalEntity> current) {
        String expected = http.header("If-Match");
        if (expected != null && !matches(expected, current)) {
            throw new HttpStatusException(412, "If-Match: entity '" + id + "' has been changed or deleted meanwhile");
        }
        String unexpected = http.header("If-None-Match");
        if (unexpected != null && matches(unexpected, current)) {
            throw new HttpStatusException(412, "If-None-Match: entity '" + id + "' already exists");
        }
    }

    /** Weak tags match too, because a proxy that compresses the answer marks its tag as weak. */
    private static boolean matches(String header, Optional<PhysicalEntity> current) {
        return current.map(EntityTag::of)
                .filter(tag -> Stream.of(header.split(",", -1))
                        .map(String::strip)
                        .anyMatch(each -> each.equals("*") || each.equals(tag) || each.equals("W/" + tag)))
                .isPresent();
    }
}
