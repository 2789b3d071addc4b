package io.hereabouts.schemas.kafka;

import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.schemas.record.JsonProperties;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;

/**
 * The Kafka header {@code properties}, which carries an entity's properties as JSON in the Kafka topic
 * {@code entities}. Stateless.
 */
public final class PropertiesHeader {

    private static final String NAME = "properties";

    private PropertiesHeader() {}

    /**
     * Adds the header to the headers of a record, unless there are no properties.
     *
     * @param json the result of {@link JsonProperties#write}, in UTF-8
     */
    public static void add(byte[] json, Headers headers) {
        if (json.length > "{}".length()) {
            headers.add(NAME, json);
        }
    }

    /**
     * Reads an entity's properties from the headers of a record. Returns no properties if the header is absent.
     *
     * @throws UndecodableException if the header is not JSON
     */
    public static EntityProperties of(Headers headers) throws UndecodableException {
        Header header = headers.lastHeader(NAME);
        if (header == null || header.value() == null) {
            return EntityProperties.NONE;
        }
        try {
            return JsonProperties.read(new String(header.value(), StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("header " + NAME + ": " + e.getMessage());
        }
    }

    /** Returns the properties as the JSON that {@link #add} has received, without parsing it. */
    public static byte[] json(Headers headers) {
        Header header = headers.lastHeader(NAME);
        return header == null || header.value() == null ? "{}".getBytes(StandardCharsets.UTF_8) : header.value();
    }
}
