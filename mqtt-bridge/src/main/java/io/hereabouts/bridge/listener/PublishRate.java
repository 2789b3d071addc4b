package io.hereabouts.bridge.listener;

import io.hereabouts.edgeapi.security.RateLimit;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Holds a connection to its {@link RateLimit}, with one leaky bucket for messages and one for bytes. Each bucket allows
 * a burst of one second. A PUBLISH may overfill a bucket, so a packet above the limit on bytes passes too, and delays
 * the next packet. Confined to the connection's event loop.
 */
final class PublishRate {

    private static final double NANOS_PER_SECOND = 1e9;

    private final EventExecutor loop;
    private RateLimit limit = RateLimit.NONE;
    private double messages;
    private double bytes;
    private long leakedAt;
    private boolean isWaiting;

    PublishRate(EventExecutor loop) {
        this.loop = loop;
        this.leakedAt = loop.ticker().nanoTime();
    }

    void limitTo(RateLimit changed) {
        limit = changed;
    }

    /** Counts a PUBLISH that is being processed. */
    void charge(int packetBytes) {
        messages += limit.messagesPerSecond() > 0 ? 1 : 0;
        bytes += limit.bytesPerSecond() > 0 ? packetBytes : 0;
    }

    /** Returns whether the next PUBLISH must wait. If so, {@code retry} runs when the caller should ask again. */
    boolean delays(Runnable retry) {
        if (isWaiting || limit.equals(RateLimit.NONE)) {
            return isWaiting;
        }
        leak();
        double seconds = Math.max(
                excessSeconds(messages, limit.messagesPerSecond()), excessSeconds(bytes, limit.bytesPerSecond()));
        if (seconds > 0) {
            isWaiting = true;
            Runnable resume = () -> {
                isWaiting = false;
                retry.run();
            };
            // The timer is short, so that a changed limit applies soon, and a closed connection leaves the memory.
            long nanos = (long) Math.ceil(Math.min(seconds, 1) * NANOS_PER_SECOND);
            var unused = loop.schedule(resume, nanos, TimeUnit.NANOSECONDS);
        }
        return isWaiting;
    }

    private void leak() {
        long now = loop.ticker().nanoTime();
        double seconds = (now - leakedAt) / NANOS_PER_SECOND;
        leakedAt = now;
        messages = Math.max(0, messages - seconds * limit.messagesPerSecond());
        bytes = Math.max(0, bytes - seconds * limit.bytesPerSecond());
    }

    private static double excessSeconds(double level, double perSecond) {
        return perSecond > 0 ? level / perSecond - 1 : 0;
    }
}
