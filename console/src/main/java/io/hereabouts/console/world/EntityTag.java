package io.hereabouts.console.world;

import io.hereabouts.console.http.Request;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.security.Permission;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Computes the {@code ETag} of an entity, and evaluates the preconditions of a write against it (RFC 9110, section 13).
 * With preconditions, a client avoids overwriting a change that another user has saved. Stateless.
 */
final class EntityTag {

    private EntityTag() {}

    /**
     * Returns the entity's ETag: a hash of its GeoJSON, in quotes. All consoles compute the same tag for the same
     * entity.
     */
    static String of(PhysicalEntity entity) {
        return "\"" + UUID.nameUUIDFromBytes(AnswerBudget.write(Request.JSON, EntityFeature.of(entity))) + "\"";
    }

    /**
     * Checks the headers {@code If-Match} and {@code If-None-Match} of a write.
     *
     * @param current the stored entity with this id, or empty if there is none
     * @throws HttpStatusException 412 if a precondition fails; 403 if the caller lacks {@code read-world}, because the
     *     outcome reveals something about the stored entity
     */
    static void checkPreconditions(Request request, EntityId id, Optional<PhysicalEntity> current) {
        String expected = request.http().header("If-Match");
        String unexpected = request.http().header("If-None-Match");
        if (expected != null || unexpected != null) {
            request.caller().require(Permission.READ_WORLD);
        }
        if (expected != null && !matches(expected, current)) {
            throw new HttpStatusException(412, "If-Match: entity '" + id + "' has been changed or deleted meanwhile");
        }
        if (unexpected != null && matches(unexpected, current)) {
            throw new HttpStatusException(412, "If-None-Match: entity '" + id + "' already exists");
        }
    }

    /**
     * Returns whether the entity exists and the header lists its tag or {@code *}. Weak tags match too, because a proxy
     * that compresses a response marks its tag as weak.
     */
    private static boolean matches(String header, Optional<PhysicalEntity> current) {
        return current.map(EntityTag::of)
                .filter(tag -> Stream.of(header.split(",", -1))
                        .map(String::strip)
                        .anyMatch(each -> each.equals("*") || each.equals(tag) || each.equals("W/" + tag)))
                .isPresent();
    }
}
