package io.hereabouts.schemas.record;

import org.apache.avro.Schema;

/**
 * Checks that Avro binary is as long as its own length fields claim, before Avro decodes it: Avro allocates whatever
 * length a string, bytes or array claims to have, so ten bytes could ask for gigabytes. Linear in the bytes; use once.
 */
public final class ClaimedLengths {

    private final AvroCursor in;

    private ClaimedLengths(AvroCursor in) {
        this.in = in;
    }

    /** Throws unless the bytes from {@code from} on are, to the last, a datum of the schema. */
    public static void check(Schema schema, byte[] bytes, int from) throws UndecodableException {
        AvroCursor in = new AvroCursor(bytes, from);
        new ClaimedLengths(in).over(schema);
        in.requireEnd(schema.getName());
    }

    private void over(Schema schema) throws UndecodableException {
        switch (schema.getType()) {
            case RECORD -> {
                for (Schema.Field field : schema.getFields()) {
                    over(field.schema());
                }
            }
            case INT -> in.nextInt();
            case LONG, ENUM -> in.nextLong();
            case BOOLEAN -> in.skip(1);
            case FLOAT -> in.skip(Float.BYTES);
            case DOUBLE -> in.skip(Double.BYTES);
            case FIXED -> in.skip(schema.getFixedSize());
            case STRING, BYTES -> in.skip(in.nextLong());
            case UNION -> {
                long index = in.nextLong();
                if (index < 0 || index >= schema.getTypes().size()) {
                    throw new UndecodableException("branch " + index + " of a union");
                }
                over(schema.getTypes().get((int) index));
            }
            case ARRAY -> elements(schema.getElementType(), false);
            case MAP -> elements(schema.getValueType(), true);
            case NULL -> {}
        }
    }

    private void elements(Schema element, boolean named) throws UndecodableException {
        for (long count = in.nextLong(); count != 0; count = in.nextLong()) {
            if (count < 0) {
                // a block that says how many bytes it has
                count = -count;
                in.nextLong();
            }
            // only nulls and empty records take less than a byte
            if (count < 0 || count > in.remaining()) {
                throw new UndecodableException("list of " + count + " elements in " + in.remaining() + " bytes");
            }
            for (long i = 0; i < count; i++) {
                if (named) {
                    in.skip(in.nextLong());
                }
                over(element);
            }
        }
    }
}
