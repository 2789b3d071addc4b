package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.connection.RateQuotas.Quota;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Charges the records of a connection to its user's {@link Quota}, one after the other. Confined to the connection's
 * event loop.
 */
final class PublishRate {

    /** A wait is short, so that a changed limit applies soon. */
    private static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long NOT_RESERVED = -1;

    private @Nullable Quota quota;

    /** The time at which the connection's next record is due. */
    private long due = NOT_RESERVED;

    private boolean hasLeft;

    void limitTo(@Nullable Quota changed) {
        if (!Objects.equals(quota, changed)) {
            quota = changed;
            due = NOT_RESERVED;
        }
    }

    /**
     * Notes that the client has left. Its user's next CONNECT waits for the delayed record, or queues would pile up.
     */
    void clientLeft() {
        hasLeft = true;
        if (quota != null && due != NOT_RESERVED) {
            quota.delayConnectsUntil(due);
        }
    }

    /**
     * Returns zero if the next record is due, or else the time after which the caller should ask again. Only the first
     * call after {@link #passed} charges the record.
     */
    Duration delayOfNext(int bytes) {
        if (quota == null) {
            return Duration.ZERO;
        }
        if (due == NOT_RESERVED) {
            due = quota.reserve(bytes);
        }
        if (hasLeft) {
            quota.delayConnectsUntil(due);
        }
        return Duration.ofNanos(Math.clamp(quota.nanosUntil(due), 0, MAX_DELAY_NANOS));
    }

    /** Notes that the charged record is being written. */
    void passed() {
        due = NOT_RESERVED;
    }
}
