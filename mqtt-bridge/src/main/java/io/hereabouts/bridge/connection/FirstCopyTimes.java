package io.hereabouts.bridge.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.hash.Hashing;
import java.nio.ByteBuffer;

/**
 * The times of the recent messages that have a {@code message-id} from their rule. Each gateway of a radio network
 * stamps its copy of a packet with its own clock. With the time of the first copy, the others are ordinary duplicates.
 * They are still published, because the write of the first copy can fail. Thread-safe.
 */
final class FirstCopyTimes {

    /** The time after which a device may use an id again. */
    static final long WINDOW_MILLIS = 600_000;

    private record First(long time, long arrival) {}

    private final Cache<Long, First> byHash =
            CacheBuilder.newBuilder().maximumSize(50_000).build();

    /** Returns the time of the first copy of a message, which is {@code time} if this copy is the first. */
    long timeOf(String entity, String topic, String id, ByteBuffer payload, long time, long now) {
        long hash = Hashing.sha256()
                .newHasher()
                .putString(entity + '\0' + topic + '\0' + id + '\0', UTF_8)
                .putBytes(payload.duplicate())
                .hash()
                .asLong();
        return byHash.asMap()
                .merge(hash, new First(time, now), (first, copy) -> now - first.arrival < WINDOW_MILLIS ? first : copy)
                .time();
    }
}
