package io.hereabouts.connect;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.record.ClaimedLengths;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.avro.Conversions;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.DecoderFactory;
import org.jspecify.annotations.Nullable;

/**
 * Turns the values of a user's Kafka topic into JSON. One that begins with a zero byte has the wire format of schema
 * registries; any other is taken to be JSON already. Avro's unions become their value and its decimals numbers. Each
 * schema that exists is fetched once. Not thread-safe.
 */
final class ValueDecoder {

    private interface Format {
        byte[] json(byte[] framed) throws UndecodableException;
    }

    private final @Nullable RegistryClient registry;
    private final Map<Integer, Format> formats = new HashMap<>();
    private final GenericData data = new GenericData();

    ValueDecoder(@Nullable RegistryClient registry) {
        this.registry = registry;
        data.addLogicalTypeConversion(new Conversions.DecimalConversion());
    }

    /**
     * @throws UndecodableException if the value is bad
     * @throws ConnectorException if the registry fails; the value may be good
     */
    byte[] json(byte[] value) throws UndecodableException, ConnectorException, InterruptedException {
        if (value.length == 0 || value[0] != 0) {
            return value;
        }
        int id = Framing.schemaId(value);
        Format format = formats.get(id);
        if (format == null) {
            format = fetch(id);
            formats.put(id, format);
        }
        return format.json(value);
    }

    private Format fetch(int id) throws UndecodableException, ConnectorException, InterruptedException {
        if (registry == null) {
            throw new UndecodableException("has schema id " + id + ", but the source has no --registry");
        }
        JsonNode entry =
                registry.schema(id).orElseThrow(() -> new UndecodableException("the registry has no schema id " + id));
        String type = entry.path("schemaType").asText("AVRO");
        try {
            return switch (type) {
                case "AVRO" -> avro(parse(registry, entry, new Schema.Parser(), new TreeSet<>()));
                case "JSON" -> framed -> Arrays.copyOfRange(framed, Framing.HEADER_BYTES, framed.length);
                default -> refused("schema id " + id + " is " + type + ", expected AVRO or JSON");
            };
        } catch (RuntimeException e) {
            // Avro's parser throws whatever exception happens to come
            return refused("schema id " + id + " is no valid Avro schema: " + e.getMessage());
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
        return framed -> {
            throw new UndecodableException(reason);
        };
    }

    private Format avro(Schema schema) {
        GenericDatumReader<Object> reader = new GenericDatumReader<>(schema, schema, data);
        int from = Framing.HEADER_BYTES;
        return framed -> {
            try {
                ClaimedLengths.check(schema, framed, from);
                Object datum =
                        reader.read(null, DecoderFactory.get().binaryDecoder(framed, from, framed.length - from, null));
                return data.toString(datum).getBytes(StandardCharsets.UTF_8);
            } catch (UndecodableException | IOException | RuntimeException e) {
                // for some malformed bytes Avro throws whatever exception happens to come
                throw new UndecodableException("is not a " + schema.getName() + ": " + e.getMessage());
            } catch (StackOverflowError e) {
                throw new UndecodableException("is a " + schema.getName() + " that is nested too deeply");
            }
        };
    }
}
