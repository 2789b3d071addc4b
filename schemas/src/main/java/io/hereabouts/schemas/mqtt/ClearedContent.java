package io.hereabouts.schemas.mqtt;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of a retained message, which travels with the empty publication that clears the message. Content filters
 * test this content, so that a subscriber who was told of a warning is also told of its end. The subscriber's edge
 * could not look the message up, because it may read the empty publication long after the message was deleted.
 *
 * <p>The content is encoded as user properties that edges never send to subscribers. Immutable.
 *
 * @param payload null if the payload is unknown or too large, so that a filter that needs it must accept the message
 */
public record ClearedContent(
        List<UserProperty> properties, @Nullable ByteBuffer payload) {

    public static final ClearedContent UNKNOWN = new ClearedContent(List.of(), null);

    /** One empty message can clear a thousand retained messages, so the content of each must be small. */
    public static final int MAX_BYTES = 8 << 10;

    private static final int PROPERTY_BYTES = 128;

    /** The name of the user property with the payload in Base64. */
    private static final String PAYLOAD = UserPropertyNames.INTERNAL + "cleared";

    /** The prefix of the names of the cleared message's own user properties. */
    private static final String PROPERTY = PAYLOAD + "/";

    /** Returns as much of a message's content as fits into {@link #MAX_BYTES}. */
    public static ClearedContent of(List<UserProperty> properties, ByteBuffer payload) {
        var whole = new ClearedContent(properties, payload.duplicate());
        var withoutPayload = new ClearedContent(properties, null);
        return whole.bytes() <= MAX_BYTES ? whole : withoutPayload.bytes() <= MAX_BYTES ? withoutPayload : UNKNOWN;
    }

    /**
     * Returns the content that an empty publication has; null for any other publication. The publication's own user
     * properties follow those of the cleared message.
     */
    public static @Nullable ClearedContent in(Publication publication) {
        if (publication.getPayload().hasRemaining()) {
            return null;
        }
        String payload = null;
        List<UserProperty> cleared = new ArrayList<>();
        List<UserProperty> own = new ArrayList<>();
        for (UserProperty each : publication.getUserProperties()) {
            if (each.getName().equals(PAYLOAD)) {
                payload = each.getValue();
            } else if (each.getName().startsWith(PROPERTY)) {
                cleared.add(new UserProperty(each.getName().substring(PROPERTY.length()), each.getValue()));
            } else {
                own.add(each);
            }
        }
        cleared.addAll(own);
        return payload == null ? null : new ClearedContent(cleared, decode(payload));
    }

    private static @Nullable ByteBuffer decode(String base64) {
        try {
            return base64.isEmpty() ? null : ByteBuffer.wrap(Base64.getDecoder().decode(base64));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /** Returns the user properties of an empty publication, with this content in place of any other. */
    public List<UserProperty> addTo(List<UserProperty> own) {
        List<UserProperty> all = new ArrayList<>(own);
        all.removeIf(each -> each.getName().startsWith(PAYLOAD));
        String base64 = payload == null
                ? ""
                : StandardCharsets.US_ASCII
                        .decode(Base64.getEncoder().encode(payload.duplicate()))
                        .toString();
        all.add(new UserProperty(PAYLOAD, base64));
        properties.forEach(each -> all.add(new UserProperty(PROPERTY + each.getName(), each.getValue())));
        return all;
    }

    /** Returns an estimate of the content's size. */
    public int bytes() {
        int bytes = payload == null ? 0 : payload.remaining();
        for (UserProperty each : properties) {
            bytes += PROPERTY_BYTES + each.getName().length() + each.getValue().length();
        }
        return bytes;
    }
}
