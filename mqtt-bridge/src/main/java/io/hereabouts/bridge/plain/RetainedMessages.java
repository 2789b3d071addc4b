package io.hereabouts.bridge.plain;

import io.hereabouts.bridge.retained.Retained;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The retained messages on bridged topics, which are about no entity, as Kafka has them; and the topics on which the
 * broker may differ. The broker retains by itself: at once what its own clients publish, and what comes from other
 * edges when it comes. If two edges retain messages on one topic at the same time, they may end with different ones.
 * Therefore each topic on which something was written is marked dirty until it has been quiet for a while, and then the
 * broker is reconciled with Kafka. Thread-safe; time is an argument in milliseconds since 1970.
 */
final class RetainedMessages {

    /** Much longer than the broker takes to retain what it has, and shorter than anybody minds. */
    private static final long QUIET_MILLIS = 1_000;

    private static final long NOT_YET = Long.MAX_VALUE;

    private final long maxBytes;
    private final Map<String, Retained> last = new ConcurrentHashMap<>();
    private final Map<String, Long> unsettled = new ConcurrentHashMap<>();
    private final AtomicLong bytes = new AtomicLong();

    /** @param maxBytes of memory that {@link #hasCapacity} allows */
    RetainedMessages(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** The key of the retained message on a topic; it has no entity. */
    static RetainedKey key(String topic) {
        return new RetainedKey(topic, "");
    }

    /** Applies a retained message read from Kafka. */
    public void put(Retained next, long now) {
        String topic = next.key().topic();
        count(next, 1);
        count(last.put(topic, next), -1);
        written(topic, now);
    }

    /** Applies a tombstone read from Kafka. */
    public void clear(String topic, long now) {
        count(last.remove(topic), -1);
        written(topic, now);
    }

    /**
     * The broker has, or is about to have, a message that Kafka may never take. The topic is not touched until that is
     * known.
     */
    public void writing(String topic) {
        unsettled.put(topic, NOT_YET);
    }

    /**
     * Something was written on the topic, or could not be written: the topic is in doubt until it has been quiet for a
     * while.
     */
    public void written(String topic, long now) {
        unsettled.put(topic, now + QUIET_MILLIS);
    }

    /**
     * The dirty topics that have been quiet up to now, each with what to pass to {@link #settled} when the broker has
     * been reconciled.
     */
    public Map<String, Long> due(long now) {
        Map<String, Long> due = new HashMap<>();
        unsettled.forEach((topic, at) -> {
            if (at <= now) {
                due.put(topic, at);
            }
        });
        return due;
    }

    /**
     * The broker has been reconciled; unless something was written meanwhile, the topic is no longer dirty.
     *
     * @param at as {@link #due} has it
     */
    public void settled(String topic, long at) {
        unsettled.remove(topic, at);
    }

    /** What is retained, unless it has expired. */
    public Optional<Retained> get(String topic, long now) {
        return Optional.ofNullable(last.get(topic)).filter(retained -> retained.expiresAt() > now);
    }

    /** Frees the memory of those that have expired, as the broker does. */
    public void expire(long now) {
        last.values().removeIf(retained -> {
            boolean expired = retained.expiresAt() <= now;
            count(expired ? retained : null, -1);
            return expired;
        });
    }

    /** Whether there is memory to retain a record of this length. */
    public boolean hasCapacity(String topic, int framed) {
        Retained before = last.get(topic);
        return bytes.get() - (before == null ? 0 : size(before)) + Retained.bytes(key(topic), framed) <= maxBytes;
    }

    /** About how much memory they take. */
    public long bytes() {
        return bytes.get();
    }

    private void count(@Nullable Retained retained, int sign) {
        if (retained != null) {
            bytes.addAndGet(sign * size(retained));
        }
    }

    private static long size(Retained retained) {
        return Retained.bytes(retained.key(), retained.framed().length);
    }
}
