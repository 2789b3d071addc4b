package io.hereabouts.schemas.state;

import io.hereabouts.schemas.avro.FieldTime;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StatePayload;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * When a value or a position was measured, and when Kafka stored its message, in epoch milliseconds. An age always
 * counts from {@code time}.
 */
public record Measured(long time, long arrival) {

    /** The order in which values replace each other. */
    static final Comparator<Measured> ORDER =
            Comparator.comparingLong(Measured::time).thenComparingLong(Measured::arrival);

    /**
     * Returns the time from which the age of a whole entity counts: that of its fix, or else that of its newest
     * message.
     *
     * @param lastHeard when the last message arrived. A will is among the values, but must not make a sensor look
     *     fresh.
     */
    public static Measured ofEntity(@Nullable StateFix fix, Values values, long lastHeard) {
        long time = fix == null ? Math.min(lastHeard, values.newestTime().orElse(lastHeard)) : fix.getTime();
        return new Measured(time, lastHeard);
    }

    static Measured of(StatePayload payload) {
        return new Measured(payload.getTime(), payload.getTime() + payload.getDelay());
    }

    static Measured of(FieldTime field) {
        return new Measured(field.getTime(), field.getTime() + field.getDelay());
    }

    long delay() {
        return arrival - time;
    }
}
