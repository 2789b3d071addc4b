package io.hereabouts.connectors.source.kafka;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.RegistryClient;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.record.ClaimedLengths;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Converts the record values of a user's Kafka topic to JSON. A value that begins with a zero byte is decoded as the
 * wire format of Confluent Schema Registry. Confluent's serializers can instead name the schema in the record header
 * {@code __value_schema_id}. Any other value is assumed to be JSON, and is returned unchanged.
 *
 * <p>An Avro union becomes its plain value, and an Avro decimal becomes a JSON number. Schemas are fetched from the
 * registry once and then cached. Not thread-safe.
 */
final class ValueDecoder {

    /** The size above which the mapping refuses a value. */
    private static final int MAX_JSON_BYTES = 1 << 20;

    private static final String SCHEMA_HEADER = "__value_schema_id";
    private static final int GUID_HEADER_BYTES = 17;

    private interface Format {
        /** Converts the part of the value that begins at the index {@code from}. */
        byte[] json(byte[] value, int from) throws UndecodableException;
    }

    /** The name of a schema in the registry: its id, unless it has a GUID. */
    private record SchemaId(int id, @Nullable UUID guid) {

        static SchemaId ofHeader(byte[] header) throws UndecodableException {
            ByteBuffer bytes = ByteBuffer.wrap(header);
            if (header.length >= Framing.HEADER_BYTES && header[0] == 0) {
                return new SchemaId(bytes.getInt(1), null);
            }
            if (header.length >= GUID_HEADER_BYTES && header[0] == 1) {
                return new SchemaId(0, new UUID(bytes.getLong(1), bytes.getLong(1 + Long.BYTES)));
            }
            throw new UndecodableException("the header " + SCHEMA_HEADER
                    + " is malformed, expected the byte 0 and a schema id, or the byte 1 and a GUID");
        }

        Optional<JsonNode> findIn(RegistryClient registry) throws ConnectorException, InterruptedException {
            return guid == null ? registry.schema(id) : registry.schema(guid);
        }

        @Override
        public String toString() {
            return guid == null ? String.valueOf(id) : guid.toString();
        }
    }

    private final @Nullable RegistryClient registry;
    private final Map<SchemaId, Format> formats = new HashMap<>();
    private final GenericData data = new GenericData();

    ValueDecoder(@Nullable RegistryClient registry) {
        this.registry = registry;
        data.addLogicalTypeConversion(new Conversions.DecimalConversion());
    }

    /**
     * Returns a record value as JSON in UTF-8.
     *
     * @throws UndecodableException if the value is malformed, or its schema is unknown or not supported
     * @throws ConnectorException if the request to the registry fails; the value may be valid, so the caller should
     *     retry
     */
    byte[] json(byte[] value, Headers headers) throws UndecodableException, ConnectorException, InterruptedException {
        Header header = headers.lastHeader(SCHEMA_HEADER);
        if (header != null && header.value() != null) {
            // The serializer for JSON Schema then writes plain JSON, which needs no registry. A job that turns Avro
            // into
            // JSON may also have forwarded the header. A short value such as 7 can be both JSON and Avro.
            boolean isObject = value.length > 0 && value[0] == '{';
            return (isObject || registry == null) && isJson(value)
                    ? value
                    : format(SchemaId.ofHeader(header.value())).json(value, 0);
        }
        if (value.length == 0 || value[0] != 0) {
            return value;
        }
        return format(new SchemaId(Framing.schemaId(value), null)).json(value, Framing.HEADER_BYTES);
    }

    private static boolean isJson(byte[] value) {
        try {
            return !JsonMappers.PLAIN.readTree(value).isMissingNode();
        } catch (IOException e) {
            return false;
        }
    }

    private Format format(SchemaId id) throws UndecodableException, ConnectorException, InterruptedException {
        Format format = formats.get(id);
        if (format == null) {
            format = fetch(id);
            formats.put(id, format);
        }
        return format;
    }

    private Format fetch(SchemaId id) throws UndecodableException, ConnectorException, InterruptedException {
        if (registry == null) {
            throw new UndecodableException("has schema id " + id + ", but the source has no --registry");
        }
        JsonNode entry =
                id.findIn(registry).orElseThrow(() -> new UndecodableException("the registry has no schema id " + id));
        String type = entry.path("schemaType").asText("AVRO");
        try {
            return switch (type) {
                case "AVRO" -> avro(parse(registry, entry, new Schema.Parser(), new TreeSet<>()));
                case "JSON" -> (value, from) -> Arrays.copyOfRange(value, from, value.length);
                default -> refused("schema id " + id + " is " + type + ", expected AVRO or JSON");
            };
        } catch (RuntimeException e) {
            // Avro's parser reports an invalid schema with many different runtime exceptions.
            return refused("schema id " + id + " is not a valid Avro schema: " + e.getMessage());
        }
    }

    private static Schema parse(RegistryClient registry, JsonNode entry, Schema.Parser parser, Set<String> parsed)
            throws UndecodableException, ConnectorException, InterruptedException {
        for (JsonNode reference : entry.path("references")) {
            if (parsed.add(reference.path("name").asText())) {
                JsonNode referenced = registry.referenced(reference)
                        .orElseThrow(() ->
                                new UndecodableException("the registry has no schema for the reference " + reference));
                parse(registry, referenced, parser, parsed);
            }
        }
        return parser.setValidateDefaults(false).parse(entry.path("schema").asText());
    }

    private static Format refused(String reason) {
        return (_, _) -> {
            throw new UndecodableException(reason);
        };
    }

    private Format avro(Schema schema) {
        GenericDatumReader<Object> reader = new GenericDatumReader<>(schema, schema, data);
        return (value, from) -> {
            try {
                ClaimedLengths.check(schema, value, from, MAX_JSON_BYTES);
                Object datum =
                        reader.read(null, DecoderFactory.get().binaryDecoder(value, from, value.length - from, null));
                return data.toString(datum).getBytes(StandardCharsets.UTF_8);
            } catch (UndecodableException | IOException | RuntimeException e) {
                // Avro reports malformed bytes with many different runtime exceptions.
                throw new UndecodableException("is not a " + schema.getName() + ": " + e.getMessage());
            } catch (StackOverflowError e) {
                throw new UndecodableException("is a " + schema.getName() + " that is nested too deeply");
            }
        };
    }
}
