package io.hereabouts.bridge.listener;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * An {@link EmbeddedChannel} that behaves like a socket on an event loop. It reads only while the pipeline wants bytes,
 * writes only while the client reads, and never runs a task inside another. Its time is frozen.
 */
final class EmbeddedSocket extends EmbeddedChannel implements ClientSocket {

    private static final int READ_BYTES = 8 << 10;

    private final Deque<byte[]> unread = new ArrayDeque<>();
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private boolean isReadRequestedInPause;
    private boolean clientReads = true;
    private byte[] refill = {};

    EmbeddedSocket(ByteBufAllocator allocator) {
        config().setAllocator(allocator);
        freezeTime();
    }

    void receive(byte[] bytes) {
        receiveUnnoticed(bytes);
        runEventLoop();
    }

    /** Puts bytes into the socket while the event loop is busy, so that its next tasks run before it reads them. */
    void receiveUnnoticed(byte[] bytes) {
        for (int start = 0; start < bytes.length; start += READ_BYTES) {
            unread.add(Arrays.copyOfRange(bytes, start, Math.min(bytes.length, start + READ_BYTES)));
        }
    }

    /** Makes the client send these bytes again whenever the socket is about to be empty. */
    void refillWith(byte[] bytes) {
        refill = bytes;
    }

    /** Runs tasks and reads bytes until there is nothing more to do. */
    void runEventLoop() {
        runTasks();
        while (isOpen() && !unread.isEmpty() && (config().isAutoRead() || isReadRequestedInPause)) {
            isReadRequestedInPause = false;
            byte[] bytes = unread.remove();
            if (unread.isEmpty()) {
                receiveUnnoticed(refill);
            }
            pipeline()
                    .fireChannelRead(alloc().buffer(bytes.length).writeBytes(bytes))
                    .fireChannelReadComplete();
            runTasks();
        }
        checkException();
    }

    private void runTasks() {
        super.runPendingTasks();
        // The timers, which run last, may have added tasks.
        super.runPendingTasks();
    }

    /** Does nothing, because the superclass calls this method in the middle of a write or a close. */
    @Override
    public void runPendingTasks() {}

    void advance(Duration time) {
        for (long second = 0; second < time.toSeconds(); second++) {
            advanceTimeBy(1, TimeUnit.SECONDS);
            runEventLoop();
        }
    }

    void setClientReads(boolean reads) {
        clientReads = reads;
        flush();
        runEventLoop();
    }

    void closeByClient() {
        unsafe().close(voidPromise());
        runEventLoop();
    }

    /** Returns whether some of the client's bytes are still in the socket. */
    boolean hasUnread() {
        return !unread.isEmpty();
    }

    @Override
    public int unreadBytes() {
        return unread.stream().mapToInt(bytes -> bytes.length).sum();
    }

    /** Returns all bytes that the client has read so far. */
    byte[] output() {
        return output.toByteArray();
    }

    /** Releases what passes the last handler, as a real pipeline does. */
    @Override
    protected void handleInboundMessage(Object message) {
        ReferenceCountUtil.release(message);
    }

    @Override
    protected void doBeginRead() {
        isReadRequestedInPause = !config().isAutoRead();
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer pending) {
        while (clientReads && !pending.isEmpty()) {
            output.writeBytes(ByteBufUtil.getBytes((ByteBuf) pending.current()));
            pending.remove();
        }
    }
}
