package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.connection.RateQuotas.Quota;
import io.netty.util.concurrent.EventExecutor;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Delays the PUBLISH packets of a connection by its user's {@link Quota}. Confined to the connection's event loop. */
final class PublishRate {

    /** The timer is short, so that a changed limit applies soon, and a closed connection leaves the memory. */
    private static final long MAX_TIMER_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long NOT_RESERVED = -1;

    private final EventExecutor loop;
    private @Nullable Quota quota;

    /** The time at which the connection's next PUBLISH is due. */
    private long due = NOT_RESERVED;

    private boolean isWaiting;
    private boolean hasLeft;

    PublishRate(EventExecutor loop) {
        this.loop = loop;
    }

    void limitTo(@Nullable Quota changed) {
        if (!Objects.equals(quota, changed)) {
            quota = changed;
            due = NOT_RESERVED;
        }
    }

    /** Notes a DISCONNECT. The user's next CONNECT waits for the delayed packets, or connections would pile up. */
    void clientLeft() {
        hasLeft = true;
        if (quota != null && due != NOT_RESERVED) {
            quota.delayConnectsUntil(due);
        }
    }

    /** Returns whether the next PUBLISH must wait. If so, {@code retry} runs when the caller should ask again. */
    boolean delays(int packetBytes, Runnable retry) {
        if (isWaiting || quota == null) {
            return isWaiting;
        }
        if (due == NOT_RESERVED) {
            due = quota.reserve(packetBytes);
        }
        if (hasLeft) {
            quota.delayConnectsUntil(due);
        }
        long nanos = quota.nanosUntil(due);
        if (nanos > 0) {
            isWaiting = true;
            Runnable resume = () -> {
                isWaiting = false;
                retry.run();
            };
            var unused = loop.schedule(resume, Math.min(nanos, MAX_TIMER_NANOS), TimeUnit.NANOSECONDS);
        }
        return isWaiting;
    }

    /**
     * Counts a PUBLISH that is being processed. The last packets of a closed connection are processed before they are
     * due, so the user's next CONNECT waits in their place.
     */
    void charge(int packetBytes) {
        if (quota != null) {
            quota.delayConnectsUntil(due == NOT_RESERVED ? quota.reserve(packetBytes) : due);
            due = NOT_RESERVED;
        }
    }
}
