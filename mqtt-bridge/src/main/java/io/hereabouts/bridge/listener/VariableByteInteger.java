package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.InvalidPacketException.malformed;

import io.netty.buffer.ByteBuf;

/** The encoding of lengths in one to four bytes, with seven bits in each (MQTT 5.0 §1.5.5). */
final class VariableByteInteger {

    static final int MAX_BYTES = 4;

    /** The result of {@link #read} if the buffer ends within the integer. */
    static final int INCOMPLETE = -1;

    private static final int CONTINUES = 0x80;
    private static final int BITS = 7;

    private VariableByteInteger() {}

    /**
     * Reads an integer, or returns {@link #INCOMPLETE}.
     *
     * @throws InvalidPacketException if the integer has more than four bytes, or more bytes than its value needs
     */
    static int read(ByteBuf bytes) {
        int value = 0;
        for (int i = 0; i < MAX_BYTES; i++) {
            if (!bytes.isReadable()) {
                return INCOMPLETE;
            }
            int next = bytes.readUnsignedByte();
            value |= (next & ~CONTINUES) << (BITS * i);
            if (next == 0 && i > 0) {
                throw malformed("a Variable Byte Integer has more bytes than its value needs");
            }
            if (next < CONTINUES) {
                return value;
            }
        }
        throw malformed("a Variable Byte Integer has more than four bytes");
    }

    static void write(ByteBuf bytes, int value) {
        int rest = value;
        for (; rest >= CONTINUES; rest >>>= BITS) {
            bytes.writeByte(rest | CONTINUES);
        }
        bytes.writeByte(rest);
    }

    static int sizeOf(int value) {
        return value < CONTINUES ? 1 : 1 + sizeOf(value >>> BITS);
    }
}
