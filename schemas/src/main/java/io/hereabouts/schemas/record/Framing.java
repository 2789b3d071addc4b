package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.TrackedEntity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.IdentityHashMap;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.specific.SpecificDatumReader;
import org.apache.avro.specific.SpecificDatumWriter;
import org.apache.avro.specific.SpecificRecord;
import org.apache.avro.specific.SpecificRecordBase;
import org.apache.avro.util.ClassSecurityValidator;

/**
 * Turns records into bytes and back: magic 0, 4 bytes of schema id (big endian), Avro binary. That is the wire format
 * of Confluent Schema Registry, but the ids come from {@link SchemaIds}, so that no registry has to run. A record
 * that was written with a retired schema is read as the current one of the same name. Thread-safe.
 */
public final class Framing {

    /** Bytes before the Avro binary. */
    public static final int HEADER_BYTES = 5;

    static {
        ClassSecurityValidator.setGlobal(ClassSecurityValidator.composite(
                ClassSecurityValidator.DEFAULT, type -> type.getName().startsWith("io.hereabouts.")));
    }

    private static final ThreadLocal<Codec> CODEC = ThreadLocal.withInitial(() -> new Codec(SchemaIds.TABLE));

    private Framing() {}

    /** The record as bytes. */
    public static byte[] encode(SpecificRecord record) {
        return CODEC.get().encode(record);
    }

    /**
     * The record in these bytes.
     *
     * @throws UndecodableException if the bytes are not a framed record of a known schema
     */
    public static SpecificRecord decode(byte[] bytes) throws UndecodableException {
        return CODEC.get().decode(bytes);
    }

    /**
     * The record in these bytes, which must be of the given class.
     *
     * @throws UndecodableException if the bytes are anything else
     */
    public static <T extends SpecificRecord> T decode(byte[] bytes, Class<T> type) throws UndecodableException {
        SpecificRecord record = decode(bytes);
        if (!type.isInstance(record)) {
            throw new UndecodableException("expected " + type.getSimpleName() + ", found "
                    + record.getSchema().getName());
        }
        return type.cast(record);
    }

    /** As {@link #decode(byte[], Class)}, for the remaining bytes of a buffer, which stays as it is. */
    public static <T extends SpecificRecord> T decode(ByteBuffer framed, Class<T> type) throws UndecodableException {
        byte[] bytes = new byte[framed.remaining()];
        framed.duplicate().get(bytes);
        return decode(bytes, type);
    }

    /**
     * The schema id of framed bytes, without decoding them.
     *
     * @throws UndecodableException if there is no frame
     */
    public static int schemaId(byte[] bytes) throws UndecodableException {
        if (bytes.length < HEADER_BYTES || bytes[0] != 0) {
            throw new UndecodableException("no frame: expected magic 0 and a 4-byte schema id, found " + bytes.length
                    + " bytes" + (bytes.length == 0 ? "" : " beginning with " + bytes[0]));
        }
        return ByteBuffer.wrap(bytes, 1, 4).getInt();
    }

    /** Encodes and decodes with the schemas of one table. For one thread. */
    static final class Codec {
        private final SchemaTable schemas;
        private final IdentityHashMap<Schema, SpecificDatumReader<SpecificRecord>> readers = new IdentityHashMap<>();
        private final IdentityHashMap<Schema, SpecificDatumWriter<SpecificRecord>> writers = new IdentityHashMap<>();
        private final FastBytes out = new FastBytes();
        private final BinaryEncoder encoder = EncoderFactory.get().binaryEncoder(out, null);
        private BinaryDecoder decoder = DecoderFactory.get().binaryDecoder(new byte[0], null);

        Codec(SchemaTable schemas) {
            this.schemas = schemas;
        }

        byte[] encode(SpecificRecord record) {
            Schema schema = record.getSchema();
            try {
                out.reset();
                out.write(0);
                out.writeInt(schemas.idOf(schema));
                if (record instanceof Publication || record instanceof TrackedEntity || record instanceof EntityState) {
                    // Avro's generated code writes the same bytes, without resolving each union at run time.
                    ((SpecificRecordBase) record).customEncode(encoder);
                } else {
                    writers.computeIfAbsent(schema, s -> new SpecificDatumWriter<>(s))
                            .write(record, encoder);
                }
                encoder.flush();
                return out.toByteArray();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        SpecificRecord decode(byte[] bytes) throws UndecodableException {
            Schema writer = schemas.schemaOf(schemaId(bytes));
            try {
                ClaimedLengths.check(writer, bytes, HEADER_BYTES);
                decoder = DecoderFactory.get().binaryDecoder(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES, decoder);
                return readers.computeIfAbsent(writer, w -> new SpecificDatumReader<>(w, schemas.currentOf(w)))
                        .read(null, decoder);
            } catch (UndecodableException e) {
                throw new UndecodableException("not a " + writer.getName() + ": " + e.getMessage());
            } catch (IOException | RuntimeException e) {
                // for some malformed bytes Avro throws whatever exception happens to come
                throw new UndecodableException("not a " + writer.getName() + ": " + e);
            }
        }
    }

    private static final class FastBytes extends java.io.ByteArrayOutputStream {
        void writeInt(int value) {
            write(value >>> 24);
            write(value >>> 16);
            write(value >>> 8);
            write(value);
        }
    }
}
