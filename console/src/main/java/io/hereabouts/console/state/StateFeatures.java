package io.hereabouts.console.state;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.StatePayload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/** Writes the state of an entity as a GeoJSON Feature. The OpenAPI document describes it as {@code StateFeature}. */
final class StateFeatures {

    /** A payload that is nested more deeply counts as text, because the JSON parsers of clients have limits too. */
    private static final int MAX_DEPTH = 64;

    private static final JsonFactory PAYLOADS = JsonFactory.builder()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
            // Devices choose the field names, so Jackson must not keep them in its shared table.
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    private StateFeatures() {}

    /** The geometry stays a JTS object in the tree, so the mapper that writes the tree needs a serializer for it. */
    static ObjectNode of(StateRow entity, OptionalDouble metres) {
        ObjectNode feature =
                JsonNodeFactory.instance.objectNode().put("type", "Feature").put("id", entity.id());
        feature.putPOJO("geometry", entity.hasPlace() ? entity.geometry() : null);

        ObjectNode properties = feature.putObject("properties");
        metres.ifPresent(distance -> properties.put("distance", Math.round(distance * 1_000) / 1_000.0));
        properties
                .put("lastHeard", Timestamps.format(entity.lastHeard()))
                .put("fixTime", entity.hasFix() ? Timestamps.format(entity.fixTime()) : null)
                .put("accuracy", entity.accuracy() > 0 ? Float.valueOf(entity.accuracy()) : null);
        ArrayNode categories = properties.putArray("categories");
        PhysicalEntity physical = entity.physical();
        if (physical != null) {
            physical.categories().forEach(category -> categories.add(category.path()));
        }
        ArrayNode geofences = properties.putArray("geofences");
        entity.geofences().forEach(each -> geofences
                .addObject()
                .put("collection", each.collection())
                .put("geofence", each.geofence())
                .put("since", Timestamps.format(each.since())));
        entity.silent().forEach(properties.putArray("silent")::add);
        entity.payloads()
                .read()
                .ifPresentOrElse(
                        all -> properties
                                .putArray("payloads")
                                .addAll(all.stream().map(StateFeatures::payload).toList()),
                        () -> properties.putNull("payloads"));
        return feature;
    }

    private static ObjectNode payload(StatePayload last) {
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("topic", last.getTopic())
                .put("time", Timestamps.format(last.getTime()));
        ByteBuffer bytes = last.getPayload();
        if (bytes == null) {
            return json.put("encoding", "omitted").putNull("payload");
        }
        String text = text(bytes);
        if (text == null) {
            ByteBuffer base64 = Base64.getEncoder().encode(bytes);
            return json.put("encoding", "base64")
                    .put("payload", StandardCharsets.US_ASCII.decode(base64).toString());
        }
        // JSON is copied as it is, so that numbers keep their digits.
        return isJson(text)
                ? json.put("encoding", "json").putRawValue("payload", new RawValue(text))
                : json.put("encoding", "text").put("payload", text);
    }

    /** Returns null if the bytes are not UTF-8, or have control characters other than white space. */
    private static @Nullable String text(ByteBuffer bytes) {
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(bytes.duplicate())
                    .toString();
            return text.chars().anyMatch(c -> c < ' ' && !Character.isWhitespace(c)) ? null : text;
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    private static boolean isJson(String text) {
        try (JsonParser parser = PAYLOADS.createParser(text)) {
            return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
        } catch (IOException e) {
            return false;
        }
    }
}
