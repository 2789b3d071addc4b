package io.hereabouts.console.state;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.hereabouts.console.http.Request;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.security.Permission;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The body of a POST that selects entities of the state or of the history. At most one component is given. Immutable.
 *
 * @param ids sorted and distinct. Unlike the members of a neighborhood, these entities need not be in the world model.
 */
public record SelectionBody(
        @Nullable NeighborhoodDescriptor descriptor,
        @Nullable List<EntityId> ids) {

    /** The body of a GET, which selects every entity. */
    public static final SelectionBody NONE = new SelectionBody(null, null);

    private record Listed(@Nullable List<@Nullable String> entities) {}

    /**
     * Reads a neighborhood, or a list such as <code>{"entities": ["van/7"]}</code>.
     *
     * @throws HttpStatusException 400 for an invalid list; 401 or 403 for a neighborhood if the caller lacks the
     *     permission {@code read-world}
     */
    public static SelectionBody of(Request request, DescriptorLimits limits) throws Exception {
        String text = Request.text(request.http(), Request.MAX_BODY_BYTES);
        if (!isList(text)) {
            request.caller().require(Permission.READ_WORLD);
            return new SelectionBody(new DescriptorParser(limits).parse(text), null);
        }
        List<EntityId> ids =
                ids(Request.required("entities", request.body(Listed.class).entities()));
        if (ids.isEmpty()) {
            throw new HttpStatusException(400, "entities: is empty, expected at least one id");
        }
        return new SelectionBody(null, ids.stream().distinct().sorted().toList());
    }

    private static boolean isList(String text) {
        try {
            return Request.JSON.readTree(text).has("entities");
        } catch (JsonProcessingException e) {
            // The parser of descriptors reports the error, with its position.
            return false;
        }
    }

    /** Parses the member {@code entities} of a body. */
    static List<EntityId> ids(List<@Nullable String> given) {
        if (given.size() > QueryParser.MAX_LIMIT) {
            throw new HttpStatusException(
                    400, "entities: has " + given.size() + " ids, the limit is " + QueryParser.MAX_LIMIT);
        }
        return Request.parsed(
                "entities",
                () -> given.stream()
                        .map(id -> EntityId.of(Objects.requireNonNullElse(id, "")))
                        .toList());
    }
}
