package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.replay.BadLineException.Kind;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Converts the records of one Kafka topic into publications, in the same way as {@link Replay} converts lines of
 * NDJSON. The mapping can also read {@code kafka.key} and {@code kafka.timestamp}. A record that is mapped again gets
 * the same publication ids. Not thread-safe.
 */
public final class RecordMapper {

    /** The client id that is recorded as the publisher of a source's publications. */
    public static final String PUBLISHER = "hereabouts-source";

    private final RowMapping mapping;
    private final UserPropertyNames names;
    private final JsonParser parser = new JsonParser();
    private final CharsetDecoder utf8 = StandardCharsets.UTF_8.newDecoder();
    private final Map<Integer, RowMapper> byPartition = new HashMap<>();

    /**
     * A publication that a record was converted into, and its entity.
     *
     * @param isNoFix whether the location was omitted, because it was 0,0 or {@code when} was false
     */
    public record Mapped(EntityId entity, Publication publication, boolean isNoFix) {

        public void sendTo(PublicationSink sink) throws SinkFailedException, InterruptedException {
            if (isNoFix) {
                sink.sendWithoutFix(entity, publication);
            } else {
                sink.send(entity, publication);
            }
        }
    }

    /**
     * The publications of one record.
     *
     * @param problem why the record, or the first bad item of {@code each}, gave no publication; null if all is well
     */
    public record Result(
            List<Mapped> publications, @Nullable BadLineException problem) {}

    /** Creates a mapper with a mapping from {@link RowMapping#parseForRecords}. */
    public RecordMapper(RowMapping mapping, UserPropertyNames names) {
        this.names = names;
        this.mapping = mapping;
    }

    /**
     * Converts a record. The records of each partition must be passed in order.
     *
     * @param value the record's value in the mapping's {@code format}, of at most 1 MiB
     * @param properties the user properties of the publications
     */
    public Result map(ConsumerRecord<byte[], byte[]> record, byte[] value, List<UserProperty> properties) {
        RowMapper mapper = byPartition.computeIfAbsent(
                record.partition(),
                partition -> new RowMapper(mapping, EventWindow.ALL, 0, record.topic() + "-" + partition));
        try {
            RowMapper.Result result = mapper.map(new RowMapper.Row(record.offset(), value, json(value), kafka(record)));
            long now = System.currentTimeMillis();
            List<Mapped> publications = result.readings.stream()
                    .filter(each -> !each.hasEnded(now))
                    .map(each -> new Mapped(
                            each.entity(),
                            each.publication(mapping, PUBLISHER, properties, names, now),
                            each.isNoFix()))
                    .toList();
            return new Result(publications, result.problem);
        } catch (BadLineException e) {
            return new Result(List.of(), e);
        }
    }

    /** Returns whether the records of a partition begin with a local time, although the mapping names no zone. */
    public boolean needsZone(int partition) {
        RowMapper mapper = byPartition.get(partition);
        return mapper != null && mapper.needsZone();
    }

    /** Parses a value with the exact numbers of NDJSON, unless the mapping reads another format or only the text. */
    private JsonNode json(byte[] value) throws BadLineException {
        if (value.length > ByteLines.MAX_BYTES) {
            throw new BadLineException(
                    Kind.TOO_LONG, "value has " + value.length + " bytes, expected at most " + ByteLines.MAX_BYTES);
        }
        if (!mapping.isJson() || (!mapping.keepsPayload() && mapping.columns().isEmpty())) {
            return MissingNode.getInstance();
        }
        try {
            return parser.parse(utf8.decode(ByteBuffer.wrap(value)).toString());
        } catch (CharacterCodingException e) {
            throw new BadLineException(Kind.ENCODING, "is not UTF-8");
        }
    }

    private static JsonNode kafka(ConsumerRecord<byte[], byte[]> record) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("key", record.key() == null ? null : new String(record.key(), StandardCharsets.UTF_8))
                .put("timestamp", record.timestamp() < 0 ? null : Long.valueOf(record.timestamp()));
    }
}
