package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.hereabouts.connectors.replay.BadLineException.Kind;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Converts the records of one Kafka topic into publications, in the same way as {@link Replay} converts lines of
 * NDJSON. The columns of a record are the fields of its value, plus {@code kafka.key}, {@code kafka.timestamp} and
 * {@code kafka.value}. A record that is mapped again gets the same publication id. Not thread-safe.
 */
public final class RecordMapper {

    private static final String PUBLISHER = "hereabouts-source";

    private final Mapping mapping;
    private final JsonParser parser = new JsonParser();
    private final CharsetDecoder utf8 = StandardCharsets.UTF_8.newDecoder();
    private final OverlapOrder overlaps = new OverlapOrder();
    private final Map<Integer, PublicationIds> idsByPartition = new HashMap<>();

    /**
     * The publication that a record was converted into, and its entity.
     *
     * @param isNoFix whether the record's location was 0,0, which means "no GPS fix" and was omitted from the
     *     publication
     */
    public record Mapped(EntityId entity, Publication publication, boolean isNoFix) {}

    /** Creates a mapper with a mapping from {@link Mapping#parseForRecords}. */
    public RecordMapper(Mapping mapping) {
        this.mapping = mapping;
    }

    /**
     * Converts a record into a publication. The records of each partition must be passed in order.
     *
     * @param json the record's value as a JSON object in UTF-8, of at most 1 MiB
     * @param properties the user properties of the publication
     * @throws BadLineException if the value is not such an object, or does not fit the mapping
     */
    public Mapped map(ConsumerRecord<byte[], byte[]> record, byte[] json, List<UserProperty> properties)
            throws BadLineException {
        requireShort("value as JSON", json.length);
        String value = text(json);
        Row row = new RecordRow(record, value, parser.parse(value));
        EntityId entity = mapping.entityOf(row);
        long time = mapping.time().of(row, entity, overlaps).millis();
        TopicName topic = mapping.topicOf(row);
        String id = idsByPartition
                .computeIfAbsent(record.partition(), partition -> new PublicationIds(record.topic() + "-" + partition))
                .of(record.offset(), entity, topic, json);
        String payload = mapping.payload().of(row, time);
        Reading reading = new Reading(time, 0, record.offset(), entity, topic, id, payload, mapping.locationOf(row));
        Publication publication = reading.publication(mapping, PUBLISHER, properties);
        requireShort("payload", publication.getPayload().remaining());
        return new Mapped(entity, publication, reading.isNoFix());
    }

    private static void requireShort(String what, int bytes) throws BadLineException {
        if (bytes > ByteLines.MAX_BYTES) {
            throw new BadLineException(
                    Kind.TOO_LONG, what + " has " + bytes + " bytes, expected at most " + ByteLines.MAX_BYTES);
        }
    }

    private String text(byte[] bytes) throws BadLineException {
        try {
            return utf8.decode(ByteBuffer.wrap(bytes)).toString();
        } catch (CharacterCodingException e) {
            throw new BadLineException(Kind.ENCODING, "is not UTF-8");
        }
    }

    private record RecordRow(ConsumerRecord<byte[], byte[]> record, String value, Row fields) implements Row {

        @Override
        public String text(String column) throws BadLineException {
            JsonNode own = ofRecord(column);
            if (own.isNull()) {
                throw new BadLineException(Kind.COLUMNS, "has no " + column);
            }
            return own.isMissingNode() ? fields.text(column) : own.asText();
        }

        @Override
        public JsonNode json(String column) {
            JsonNode own = ofRecord(column);
            return own.isMissingNode() ? fields.json(column) : own;
        }

        private JsonNode ofRecord(String column) {
            JsonNodeFactory nodes = JsonNodeFactory.instance;
            return switch (column) {
                case "kafka.key" ->
                    record.key() == null
                            ? nodes.nullNode()
                            : nodes.textNode(new String(record.key(), StandardCharsets.UTF_8));
                case "kafka.timestamp" ->
                    record.timestamp() < 0 ? nodes.nullNode() : nodes.numberNode(record.timestamp());
                case "kafka.value" -> nodes.textNode(value);
                default -> nodes.missingNode();
            };
        }
    }
}
