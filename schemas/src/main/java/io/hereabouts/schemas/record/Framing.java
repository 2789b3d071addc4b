package io.hereabouts.schemas.record;

import io.hereabouts.schemas.trust.TrustedRecord;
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
import org.apache.avro.specific.SpecificRecord;
import org.apache.avro.specific.SpecificRecordBase;

/**
 * Encodes Avro records as the values of Kafka records, and decodes them. Thread-safe.
 *
 * <p>A <em>framed</em> record is a zero byte, a schema id (4 bytes, big-endian), and the Avro binary. This is the wire
 * format of Confluent Schema Registry, but the ids are fixed in {@link SchemaIds}, so no registry is needed. A record
 * that was written with an older or newer schema is read with the current schema of the same name.
 */
public final class Framing {

    /** The number of bytes before the Avro binary: the zero byte and the schema id. */
    public static final int HEADER_BYTES = 5;

    static {
        TrustedRecord.trustAll();
    }

    private static final ThreadLocal<Codec> CODEC = ThreadLocal.withInitial(() -> new Codec(SchemaIds.TABLE));

    private Framing() {}

    /** Encodes a record with the id of its current schema. */
    public static byte[] encode(SpecificRecord record) {
        return CODEC.get().encode(record);
    }

    /** Returns the bytes that the Avro binary of a record takes. The record can be a part of another record. */
    public static int sizeOf(SpecificRecordBase record) {
        return CODEC.get().sizeOf(record);
    }

    /**
     * Decodes a framed record of any known schema.
     *
     * @throws UnknownSchemaException if only another release can read the record
     * @throws UndecodableException if the bytes are malformed
     */
    public static SpecificRecord decode(byte[] bytes) throws UndecodableException {
        return CODEC.get().decode(bytes);
    }

    /**
     * Decodes a framed record of the given class.
     *
     * @throws UndecodableException if the bytes are malformed, or contain another kind of record
     */
    public static <T extends SpecificRecord> T decode(byte[] bytes, Class<T> type) throws UndecodableException {
        SpecificRecord record = decode(bytes);
        if (!type.isInstance(record)) {
            throw new UndecodableException("expected " + type.getSimpleName() + ", found "
                    + record.getSchema().getName());
        }
        return type.cast(record);
    }

    /** Decodes a framed record of the given class from the remaining bytes of a buffer, without changing the buffer. */
    public static <T extends SpecificRecord> T decode(ByteBuffer framed, Class<T> type) throws UndecodableException {
        byte[] bytes = new byte[framed.remaining()];
        framed.duplicate().get(bytes);
        return decode(bytes, type);
    }

    /**
     * Returns a framed record in the current schema of its kind, for a reader that relies on the order of its bytes.
     *
     * @param currentId the id of that schema; a record that has this id is returned as it is
     * @throws UndecodableException if a record with another id cannot be decoded, or is of another kind
     */
    public static byte[] convertTo(int currentId, byte[] framed) throws UndecodableException {
        if (schemaId(framed) == currentId) {
            return framed;
        }
        SpecificRecord record = decode(framed);
        if (SchemaIds.currentId(record.getSchema()) != currentId) {
            throw new UndecodableException(
                    "expected " + SchemaIds.schemaOf(currentId).getName() + ", found "
                            + record.getSchema().getName());
        }
        return CODEC.get().encode(record);
    }

    /** Returns whether the record in the remaining bytes of a buffer has this schema id. */
    public static boolean hasSchemaId(ByteBuffer framed, int id) {
        return framed.remaining() >= HEADER_BYTES && framed.getInt(framed.position() + 1) == id;
    }

    /**
     * Checks that this process knows the schema of the record in the remaining bytes of a buffer. The record is not
     * decoded, so damage passes this check.
     */
    public static void requireKnownSchema(ByteBuffer framed) throws UnknownSchemaException {
        try {
            if (framed.remaining() >= HEADER_BYTES && framed.get(framed.position()) == 0) {
                var _ = SchemaIds.schemaOf(framed.getInt(framed.position() + 1));
            }
        } catch (UnknownSchemaException e) {
            throw e;
        } catch (UndecodableException damaged) {
            // Whoever decodes the record reports the damage.
        }
    }

    /**
     * Returns the schema id of a framed record without decoding the record.
     *
     * @throws UndecodableException if the bytes do not begin with a zero byte and a schema id
     */
    public static int schemaId(byte[] bytes) throws UndecodableException {
        if (bytes.length < HEADER_BYTES || bytes[0] != 0) {
            throw new UndecodableException("no frame: expected magic 0 and a 4-byte schema id, found " + bytes.length
                    + " bytes" + (bytes.length == 0 ? "" : " beginning with " + bytes[0]));
        }
        return ByteBuffer.wrap(bytes, 1, 4).getInt();
    }

    /**
     * An encoder and decoder for the schemas of one {@link SchemaTable}. It reuses its buffers, so it is not
     * thread-safe.
     */
    static final class Codec {
        private final SchemaTable schemas;
        private final IdentityHashMap<Schema, SpecificDatumReader<SpecificRecord>> readers = new IdentityHashMap<>();
        private final FastBytes out = new FastBytes();
        private final BinaryEncoder encoder = EncoderFactory.get().binaryEncoder(out, null);
        private BinaryDecoder decoder = DecoderFactory.get().binaryDecoder(new byte[0], null);

        Codec(SchemaTable schemas) {
            this.schemas = schemas;
        }

        byte[] encode(SpecificRecord record) {
            out.reset();
            out.write(0);
            out.writeInt(schemas.idOf(record.getSchema()));
            append((SpecificRecordBase) record);
            return out.toByteArray();
        }

        int sizeOf(SpecificRecordBase record) {
            out.reset();
            append(record);
            return out.size();
        }

        private void append(SpecificRecordBase record) {
            try {
                // The generated encoder writes the same bytes as a DatumWriter. It is faster, because it does not
                // interpret the schema.
                record.customEncode(encoder);
                encoder.flush();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        SpecificRecord decode(byte[] bytes) throws UndecodableException {
            int id = schemaId(bytes);
            Schema writer = schemas.schemaOf(id);
            try {
                if (id == SchemaIds.PUBLICATION) {
                    return PublicationDecoder.decode(bytes);
                }
                if (id == SchemaIds.DELIVERY) {
                    return DeliveryBytes.decode(bytes);
                }
                ClaimedLengths.check(writer, bytes, HEADER_BYTES);
                decoder = DecoderFactory.get().binaryDecoder(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES, decoder);
                return readers.computeIfAbsent(writer, w -> new SpecificDatumReader<>(w, schemas.currentOf(w)))
                        .read(null, decoder);
            } catch (UndecodableException e) {
                throw new UndecodableException("not a " + writer.getName() + ": " + e.getMessage());
            } catch (IOException | RuntimeException e) {
                // Avro throws arbitrary runtime exceptions for some malformed input.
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
