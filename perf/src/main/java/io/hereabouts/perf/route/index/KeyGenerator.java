package io.hereabouts.perf.route.index;

import java.nio.charset.StandardCharsets;

/** Writes ids of entities without garbage and in a few nanoseconds, so that they are not what is measured. Not thread-safe. */
final class KeyGenerator {

    private static final byte[] DIGITS = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    private static final int LENGTH = 8;

    private final byte[] key = (IndexShape.PREFIX + "00000000").getBytes(StandardCharsets.US_ASCII);

    /** The id of this entity, valid until the next call. */
    byte[] key(int entity) {
        int rest = entity;
        for (int at = key.length - 1; at >= key.length - LENGTH; at--) {
            key[at] = DIGITS[rest & 15];
            rest >>>= 4;
        }
        return key;
    }
}
