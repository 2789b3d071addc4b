package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.InvalidPacketException.malformed;
import static io.hereabouts.bridge.listener.InvalidPacketException.protocolError;

import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a connection into whole packets, and passes those that satisfy {@link RawPackets} to Netty's
 * decoder. A packet that is too large is refused as soon as its length has arrived.
 *
 * <p>The first packet must be a CONNECT. The framer reports its {@link MqttProtocol} as a user event, before any other
 * fault of that packet, so that the refusal has the format that the client expects. Confined to the connection's event
 * loop.
 */
final class PacketFramer extends ByteToMessageDecoder {

    /** The size of the longest protocol name, which is {@code MQIsdp}, with its length and the protocol level. */
    private static final int PROTOCOL_BYTES = 9;

    /** The bit of the protocol level that Mosquitto's bridges set. */
    private static final int BRIDGE_BIT = 0x80;

    /**
     * The decoded bytes after which other connections get their turn. One WebSocket frame can have a million packets,
     * and by a Topic Alias, a PUBLISH of 8 bytes can have a topic name of 64 KiB.
     */
    private static final long BYTES_PER_TURN = 1 << 20;

    private static final long BYTES_PER_PACKET = 128;

    private final MqttDecoder decoder;
    private int maxPacketBytes;
    private @Nullable ChannelHandlerContext context;
    private @Nullable MqttProtocol protocol;
    private boolean hasPassedConnect;
    private boolean isPaused;
    private boolean isStopped;
    private boolean awaitsTurn;
    private long bytesInTurn;

    PacketFramer(int maxPacketBytes, MqttDecoder decoder) {
        this.maxPacketBytes = maxPacketBytes;
        this.decoder = decoder;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
    }

    int maxPacketBytes() {
        return maxPacketBytes;
    }

    void raiseLimit(int bytes) {
        maxPacketBytes += bytes;
    }

    /** Pauses or resumes the reading of the socket, and the decoding of the bytes that have been read already. */
    void pause(boolean pauses) {
        if (pauses == isPaused || isStopped) {
            return;
        }
        ChannelHandlerContext ctx = Objects.requireNonNull(context);
        isPaused = pauses;
        ctx.channel().config().setAutoRead(!pauses && !awaitsTurn);
        if (!pauses && hasUndecodedBytes()) {
            // This is a task of its own, because the caller may be processing a packet from this framer.
            ctx.executor().execute(() -> decodeBuffered(ctx));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) throws Exception {
        bytesInTurn = 0;
        super.channelRead(ctx, bytes);
    }

    boolean isPaused() {
        return isPaused;
    }

    boolean isStopped() {
        return isStopped;
    }

    boolean hasUndecodedBytes() {
        return actualReadableBytes() > 0;
    }

    /** Returns whether bytes that have been read already wait for the end of a pause, or for the next turn. */
    boolean holdsBackBytes() {
        return (isPaused || awaitsTurn) && hasUndecodedBytes();
    }

    /** Counts the size of a decoded packet toward the end of this turn. */
    void charge(long bytes) {
        bytesInTurn += bytes;
    }

    private void awaitTurn(ChannelHandlerContext ctx) {
        awaitsTurn = true;
        ctx.channel().config().setAutoRead(false);
        // Unlike an ordinary task, a scheduled task lets the event loop read from its sockets first.
        var _ = ctx.executor().schedule(() -> takeTurn(ctx), 0, TimeUnit.NANOSECONDS);
    }

    private void takeTurn(ChannelHandlerContext ctx) {
        awaitsTurn = false;
        if (!isPaused && !isStopped) {
            ctx.channel().config().setAutoRead(true);
            decodeBuffered(ctx);
        }
    }

    private void decodeBuffered(ChannelHandlerContext ctx) {
        try {
            if (!ctx.isRemoved()) {
                channelRead(ctx, Unpooled.EMPTY_BUFFER);
                channelReadComplete(ctx);
            }
        } catch (Exception e) {
            ctx.fireExceptionCaught(e);
        }
    }

    /**
     * Decodes the bytes that have been read already, even in a pause. Must not be called while a packet is processed.
     */
    void decodeRest() {
        isPaused = false;
        awaitsTurn = false;
        decodeBuffered(Objects.requireNonNull(context));
    }

    /** Discards all further bytes. */
    void stop() {
        isStopped = true;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (isStopped) {
            in.skipBytes(in.readableBytes());
            return;
        }
        // The remaining packets of a closed connection are decoded even in a pause, so that its last messages are not
        // lost.
        if ((isPaused || awaitsTurn) && ctx.channel().isActive()) {
            return;
        }
        if (bytesInTurn > BYTES_PER_TURN && ctx.channel().isActive()) {
            awaitTurn(ctx);
            return;
        }
        try {
            int size = checkNextPacket(ctx, in.slice());
            if (size > 0) {
                // With this limit, the decoder refuses a field that extends beyond the packet, and does not wait for
                // it.
                decoder.setMaxBytesInMessage(size);
                out.add(in.readRetainedSlice(size));
                hasPassedConnect = true;
                charge(BYTES_PER_PACKET);
            }
        } catch (InvalidPacketException e) {
            isStopped = true;
            in.skipBytes(in.readableBytes());
            throw e;
        }
    }

    /** Checks as much of the next packet as has arrived. Returns its size, or 0 if it is incomplete. */
    private int checkNextPacket(ChannelHandlerContext ctx, ByteBuf bytes) {
        boolean isConnect = bytes.readUnsignedByte() >> 4 == MqttMessageType.CONNECT.value();
        if (!hasPassedConnect && !isConnect) {
            throw protocolError("the first packet is not a CONNECT");
        }
        if (hasPassedConnect && isConnect) {
            throw protocolError("the client has sent a second CONNECT");
        }
        int length = VariableByteInteger.read(bytes);
        if (length == VariableByteInteger.INCOMPLETE) {
            return 0;
        }
        if (protocol == null) {
            int needed = Math.min(length, PROTOCOL_BYTES);
            if (!bytes.isReadable(needed)) {
                return 0;
            }
            protocol = readProtocol(bytes.slice(bytes.readerIndex(), needed));
            ctx.fireUserEventTriggered(protocol);
        }
        int size = bytes.readerIndex() + length;
        if (size > maxPacketBytes) {
            throw new InvalidPacketException(
                    ReasonCode.PACKET_TOO_LARGE, "the packet has " + size + " bytes, the limit is " + maxPacketBytes);
        }
        if (!bytes.isReadable(length)) {
            return 0;
        }
        RawPackets.check(bytes.writerIndex(size), protocol);
        return size;
    }

    /**
     * Reads the protocol name and level of a CONNECT, and clears the bridge bit, which Netty's decoder would refuse.
     */
    private static MqttProtocol readProtocol(ByteBuf connect) {
        int nameLength = connect.isReadable(Short.BYTES) ? connect.readUnsignedShort() : 0;
        String name = connect.isReadable(nameLength + 1) ? connect.readString(nameLength, StandardCharsets.UTF_8) : "";
        if (!name.equals("MQTT") && !name.equals("MQIsdp")) {
            throw malformed("the protocol name is not MQTT; does the client use TLS on a port without TLS?");
        }
        int sent = connect.getUnsignedByte(connect.readerIndex());
        int level = sent & ~BRIDGE_BIT;
        connect.setByte(connect.readerIndex(), level);
        if (name.equals("MQIsdp") && level == 3) {
            return new MqttProtocol("3.1", sent != level);
        } else if (name.equals("MQTT") && level == 4) {
            return new MqttProtocol("3.1.1", sent != level);
        } else if (name.equals("MQTT") && sent == 5) {
            return new MqttProtocol("5.0", false);
        }
        throw new InvalidPacketException(
                ReasonCode.UNSUPPORTED_PROTOCOL_VERSION, "protocol level " + sent + " is not supported");
    }
}
