package io.hereabouts.schemas.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;

/**
 * The JSON mappers that all modules share. They are thread-safe, and nobody may reconfigure them. A format that needs
 * serializers or options of its own derives a copy with {@link JsonMapper#rebuild}.
 */
public final class JsonMappers {

    /** The greatest nesting depth of a payload that counts as JSON. Deeper payloads could overflow a parser's stack. */
    public static final int MAX_PAYLOAD_DEPTH = 64;

    /** Has Jackson's defaults. It ignores any text after the first value. */
    public static final JsonMapper PLAIN = new JsonMapper();

    /** Ignores unknown fields, for documents that a newer release may have written. */
    public static final JsonMapper TOLERANT = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    /** Refuses any text after the first value. */
    public static final JsonMapper SINGLE_VALUE = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    /** Refuses any text after the first value, and an object that has the same field twice. */
    public static final JsonMapper STRICT = SINGLE_VALUE
            .rebuild()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    /**
     * Reads the payloads of clients, after {@link NonFiniteNumbers}. It refuses any text after the first value, and too
     * deep a nesting.
     */
    public static final JsonMapper PAYLOADS = untrusted(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_PAYLOAD_DEPTH)
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    /** Reads our own documents that contain parts of payloads, such as events. They can be deeper than a payload. */
    public static final JsonMapper WITH_PAYLOADS =
            untrusted(StreamReadConstraints.defaults()).build();

    private JsonMappers() {}

    /**
     * Begins a mapper for documents whose field names a stranger chooses. The mapper does not cache these names, because
     * there can be any number of them, and because Jackson's cache fails if their hashes collide.
     */
    public static JsonMapper.Builder untrusted(StreamReadConstraints limits) {
        return JsonMapper.builder(JsonFactory.builder()
                .streamReadConstraints(limits)
                .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                .build());
    }
}
