package io.hereabouts.rules.device;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.cfg.MapperBuilder;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.NumericNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.cbor.CBORConstants;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORParser;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.json.NonFiniteNumbers;
import java.io.IOException;
import java.io.UnsupportedEncodingException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The key {@code format} of a mapping, which decodes a payload into JSON. Implementations are immutable. */
interface PayloadFormat {

    int MAX_DEPTH = JsonMappers.MAX_PAYLOAD_DEPTH;

    /**
     * Decodes a payload. JSON and CBOR ignore the bytes after the first value, such as the NUL that ends a string of C,
     * and give a missing node for an empty payload.
     *
     * @throws MissingValueException if the payload does not have this format, or exceeds a limit
     */
    JsonNode decode(byte[] payload) throws MissingValueException;

    /** Parses the key {@code format} of a mapping. Problems are recorded in {@code written}. */
    static PayloadFormat read(StrictObject written, MappingLimits limits) {
        int maxTokens = limits.tokens();
        // The link to a feed's next page is found by a strict parser, so a page with nan would pass for the last one.
        boolean acceptsNan = !limits.equals(MappingLimits.FEED);
        Optional<PayloadFormat> read;
        if (written.hasObjectWith("format", "protobuf")) {
            StrictObject format = written.object("format").orElseThrow();
            read = format.object("protobuf").flatMap(keys -> ProtobufFormat.read(keys, maxTokens));
            format.refuseUnknownKeys();
        } else {
            read = written.parsed("format", name -> named(name, maxTokens, acceptsNan));
        }
        return read.orElseGet(() -> named("json", maxTokens, acceptsNan));
    }

    static PayloadFormat named(String name, int maxTokens) {
        return named(name, maxTokens, /* acceptsNan= */ false);
    }

    private static PayloadFormat named(String name, int maxTokens, boolean acceptsNan) {
        StreamReadConstraints limits = StreamReadConstraints.builder()
                .maxNestingDepth(MAX_DEPTH)
                .maxTokenCount(maxTokens)
                .build();
        return switch (name) {
            case "json" -> {
                PayloadFormat strict = ofJackson("JSON", JsonMappers.untrusted(limits), maxTokens);
                yield payload -> strict.decode(acceptsNan ? NonFiniteNumbers.asNulls(payload) : payload);
            }
            case "cbor" -> {
                PayloadFormat exact = ofJackson("CBOR", untrustedCbor(limits), maxTokens);
                yield payload -> withNullForNan(exact.decode(payload));
            }
            case "gtfs-realtime" -> ProtobufFormat.gtfsRealtime(maxTokens);
            case "meshtastic" -> new MeshtasticFormat(maxTokens);
            case "senml" -> new SenmlFormat(named("json", maxTokens, acceptsNan), named("cbor", maxTokens));
            default ->
                throw new IllegalArgumentException("expected json, cbor, gtfs-realtime, meshtastic, senml or"
                        + " {protobuf: {descriptor: <base64>, message: <name>}}");
        };
    }

    /** Replaces each NaN and each infinity, which a failed sensor gives, with null. Changes the argument. */
    static JsonNode withNullForNan(JsonNode decoded) {
        if (decoded instanceof ObjectNode object) {
            object.properties().forEach(member -> member.setValue(withNullForNan(member.getValue())));
        } else if (decoded instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, withNullForNan(array.get(i)));
            }
        }
        return decoded instanceof NumericNode number && number.isNaN() ? NullNode.getInstance() : decoded;
    }

    /** The counterpart of {@link JsonMappers#untrusted} for CBOR. */
    private static CBORMapper.Builder untrustedCbor(StreamReadConstraints limits) {
        return CBORMapper.builder(CBORFactory.builder()
                .streamReadConstraints(limits)
                .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                .build());
    }

    private static PayloadFormat ofJackson(String name, MapperBuilder<?, ?> builder, int maxTokens) {
        // Stripping the zeros of a long decimal fraction takes quadratic time.
        ObjectMapper mapper = builder.disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                .build();
        return payload -> {
            try (JsonParser parser = mapper.createParser(payload)) {
                JsonNode tree = mapper.readTree(parser instanceof CBORParser cbor ? withoutReferences(cbor) : parser);
                return tree == null ? MissingNode.getInstance() : tree;
            } catch (StreamConstraintsException e) {
                throw tooLarge(maxTokens);
            } catch (UnsupportedEncodingException e) {
                throw new MissingValueException("the payload has " + e.getMessage() + ", which are not supported");
            } catch (IOException e) {
                throw new MissingValueException("the payload is not " + name);
            }
        };
    }

    /**
     * Refuses the extension "stringref" of CBOR. Jackson copies a referenced name or number for each reference, so a
     * payload of 500 kB could fill any heap.
     */
    private static JsonParser withoutReferences(CBORParser cbor) {
        return new JsonParserDelegate(cbor) {
            @Override
            public @Nullable JsonToken nextToken() throws IOException {
                JsonToken token = cbor.nextToken();
                if (cbor.getCurrentTags().contains(CBORConstants.TAG_ID_STRINGREF_NAMESPACE)) {
                    throw new UnsupportedEncodingException("string references (tag 256)");
                }
                return token;
            }
        };
    }

    static MissingValueException tooLarge(int maxTokens) {
        return new MissingValueException("the payload has more than " + MAX_DEPTH + " levels or " + maxTokens
                + " names and values, or a very long name or number");
    }
}
