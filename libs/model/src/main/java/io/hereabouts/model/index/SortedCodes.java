package io.hereabouts.model.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Compresses ascending integers by Rice coding of the gaps between them. Each gap is written as a quotient in unary,
 * followed by the gap's {@code low} lowest bits. Evenly spread integers take about two bits more than the logarithm of
 * their mean gap. The packed integers can only be read as a whole. Stateless.
 */
final class SortedCodes {

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final int WORD_BITS = 56;

    private SortedCodes() {}

    /**
     * Returns a new array with {@code head} unused bytes, one byte for {@code low}, and the encoded gaps. If there are
     * no codes, the array has only the unused bytes.
     *
     * @param codes not negative, strictly ascending
     * @param head the number of bytes to leave free at the start, for the caller's header
     */
    static byte[] pack(int[] codes, int head) {
        if (codes.length == 0) {
            return new byte[head];
        }
        int mean = codes[codes.length - 1] / codes.length;
        int low = 31 - Integer.numberOfLeadingZeros(Math.max(1, mean));
        long at = 8L * (head + 1);
        long length = at;
        for (int i = 0; i < codes.length; i++) {
            length += (gap(codes, i) >>> low) + 1L + low;
        }
        byte[] bits = new byte[Math.max(Long.BYTES, Math.toIntExact((length + 7) / 8))];
        bits[head] = (byte) low;
        for (int i = 0; i < codes.length; i++) {
            int gap = gap(codes, i);
            at += gap >>> low;
            put(bits, at++, 1);
            put(bits, at, gap & ((1L << low) - 1));
            at += low;
        }
        return bits;
    }

    /** Returns the {@code size} codes that {@link #pack} has written after {@code head} bytes. */
    static int[] unpack(byte[] bits, int head, int size) {
        int[] codes = new int[size];
        int low = size == 0 ? 0 : bits[head];
        long at = 8L * (head + 1);
        int next = 0;
        for (int i = 0; i < size; i++) {
            long begin = at;
            long word = wordAt(bits, at);
            for (; word == 0; word = wordAt(bits, at)) {
                at += WORD_BITS;
            }
            at += Long.numberOfTrailingZeros(word);
            int quotient = (int) (at++ - begin);
            codes[i] = next + (quotient << low | ((int) wordAt(bits, at) & ((1 << low) - 1)));
            at += low;
            next = codes[i] + 1;
        }
        return codes;
    }

    /** Returns how many integers are skipped between the code at this index and the previous code. */
    private static int gap(int[] codes, int index) {
        return index == 0 ? codes[0] : codes[index] - codes[index - 1] - 1;
    }

    /** Writes a value at bit position {@code at}, lowest bit first. The target bits must still be zero. */
    private static void put(byte[] bits, long at, long value) {
        int index = (int) (at >>> 3);
        for (long rest = value << (at & 7); rest != 0; rest >>>= 8) {
            bits[index++] |= (byte) rest;
        }
    }

    /**
     * Reads from bit position {@code at}, lowest bit first: at least {@link #WORD_BITS} bits, or all remaining bits.
     */
    private static long wordAt(byte[] bits, long at) {
        int index = (int) Math.min(at >>> 3, bits.length - Long.BYTES);
        return (long) LONG.get(bits, index) >>> (at - 8L * index);
    }
}
