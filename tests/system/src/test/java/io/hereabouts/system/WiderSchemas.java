package io.hereabouts.system;

import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SchemaIds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.specific.SpecificData;
import org.apache.avro.specific.SpecificDatumWriter;
import org.apache.avro.specific.SpecificRecord;

/**
 * The schemas of {@link NextRelease}. Each record, also one within another, has an additional field. That field comes
 * first, so that it misleads any reader which relies on the order of the bytes.
 */
public final class WiderSchemas {

    /** The number by which the id of a wider schema exceeds that of the current one. */
    static final int ID_OFFSET = 500;

    private static final Map<Integer, Schema> BY_ID = new ConcurrentHashMap<>();

    private static final SpecificData WITH_FIELD = new SpecificData() {
        @Override
        public Object getField(Object record, String name, int position) {
            return position == 0 ? "only the next release knows this" : super.getField(record, name, position - 1);
        }
    };

    private WiderSchemas() {}

    /** Returns the schemas of {@code others}, and the wider form of each current schema. */
    public static Map<Integer, Schema> addedTo(Map<Integer, Schema> others, Map<Integer, Schema> current) {
        current.forEach((id, schema) -> {
            if (id != SchemaIds.SCHEMA_TEXT) {
                BY_ID.putIfAbsent(id + ID_OFFSET, widen(schema, new HashMap<>()));
            }
        });
        Map<Integer, Schema> all = new HashMap<>(others);
        all.putAll(BY_ID);
        return all;
    }

    /** Encodes a record with its wider schema. Returns its current encoding if its schema must never change. */
    public static byte[] encode(SpecificRecord record, byte[] current) {
        int id = ByteBuffer.wrap(current).getInt(1) + ID_OFFSET;
        Schema schema = BY_ID.get(id);
        if (schema == null) {
            return current;
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(ByteBuffer.allocate(Framing.HEADER_BYTES).putInt(1, id).array());
        BinaryEncoder encoder = EncoderFactory.get().directBinaryEncoder(out, null);
        try {
            new SpecificDatumWriter<>(schema, WITH_FIELD).write(record, encoder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.toByteArray();
    }

    /** @param records the wider records so far by name, because a schema may define each name only once */
    private static Schema widen(Schema schema, Map<String, Schema> records) {
        return switch (schema.getType()) {
            case ARRAY -> Schema.createArray(widen(schema.getElementType(), records));
            case MAP -> Schema.createMap(widen(schema.getValueType(), records));
            case UNION ->
                Schema.createUnion(schema.getTypes().stream()
                        .map(branch -> widen(branch, records))
                        .toList());
            case RECORD -> {
                if (!records.containsKey(schema.getFullName())) {
                    List<Schema.Field> fields = new ArrayList<>();
                    fields.add(new Schema.Field("addedLater", Schema.create(Schema.Type.STRING), null, ""));
                    schema.getFields()
                            .forEach(field ->
                                    fields.add(new Schema.Field(field.name(), widen(field.schema(), records))));
                    records.put(
                            schema.getFullName(),
                            Schema.createRecord(schema.getName(), null, schema.getNamespace(), false, fields));
                }
                yield records.get(schema.getFullName());
            }
            default -> schema;
        };
    }
}
