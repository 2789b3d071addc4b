package io.hereabouts.bridge.listener;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/**
 * Splits a large first WebSocket frame into two fragments (RFC 6455 §5.4), and then removes itself.
 *
 * <p>Netty's decoder passes on nothing of a frame until all of it has arrived, and {@link UnauthenticatedBytes} may
 * close the connection before that. The first fragment contains the length and the protocol version of the CONNECT, so
 * the edge can refuse the client with a CONNACK in the right format. Confined to the connection's event loop.
 */
final class FirstFrameSplitter extends ByteToMessageDecoder {

    /** Enough for {@link PacketFramer}, and a multiple of the mask's length, so that both fragments share the mask. */
    private static final int FRAGMENT_BYTES = 16;

    /** A smaller frame is within every limit. */
    private static final int MIN_FRAME_BYTES = 512;

    private static final int FIN = 0x80;
    private static final int BINARY = 0x02;
    private static final int MASKED = 0x80;
    private static final int LENGTH_IN_16_BITS = MASKED | 126;
    private static final int LENGTH_IN_64_BITS = MASKED | 127;

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        ByteBuf frame = in.slice();
        if (!frame.isReadable(2)) {
            return;
        }
        int first = frame.readUnsignedByte();
        int second = frame.readUnsignedByte();
        if ((first & ~FIN) == BINARY && second >= LENGTH_IN_16_BITS) {
            int lengthBytes = second == LENGTH_IN_16_BITS ? Short.BYTES : Long.BYTES;
            if (!frame.isReadable(lengthBytes + Integer.BYTES + FRAGMENT_BYTES)) {
                return;
            }
            long length = second == LENGTH_IN_16_BITS ? frame.readUnsignedShort() : frame.readLong();
            if (length >= MIN_FRAME_BYTES) {
                out.add(split(frame, first & FIN, length, ctx.alloc().buffer()));
                in.skipBytes(frame.readerIndex());
            }
        }
        // The removal passes on the remaining bytes, after the bytes in out.
        ctx.pipeline().remove(this);
    }

    /** Writes the first fragment and the header of the second. {@code frame} is read from its mask on. */
    private static ByteBuf split(ByteBuf frame, int fin, long length, ByteBuf fragments) {
        int mask = frame.readInt();
        fragments.writeByte(BINARY).writeByte(MASKED | FRAGMENT_BYTES).writeInt(mask);
        fragments.writeBytes(frame, FRAGMENT_BYTES).writeByte(fin);
        long rest = length - FRAGMENT_BYTES;
        if (rest <= 0xFFFF) {
            fragments.writeByte(LENGTH_IN_16_BITS).writeShort((int) rest);
        } else {
            fragments.writeByte(LENGTH_IN_64_BITS).writeLong(rest);
        }
        return fragments.writeInt(mask);
    }
}
