package io.hereabouts.bridge.outbox;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.runtime.ops.CacheBounds;
import io.hereabouts.schemas.mqtt.DropReason;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs at most one warning a minute for each client that loses messages. Memory is bounded. Thread-safe. */
final class DropLog {

    private static final Logger LOG = LoggerFactory.getLogger(DropLog.class);
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final long MAX_BYTES = 2L << 20;
    private static final int ENTRY_BYTES = 120;
    private static final int MAX_LOGGED_CHARACTERS = 200;

    /** The receivers that were logged within the interval. The calling thread evicts, so no thread is started. */
    private final Cache<String, Boolean> logged = Caffeine.newBuilder()
            .expireAfterWrite(INTERVAL)
            .maximumWeight(CacheBounds.effective(MAX_BYTES))
            .<String, Boolean>weigher((receiver, _) -> ENTRY_BYTES + 2 * receiver.length())
            .executor(Runnable::run)
            .build();

    /**
     * Logs a warning about a dropped message, unless one was logged for this receiver within the last minute.
     *
     * @param receiver a client id or a shared subscription
     */
    void dropped(String receiver, DropReason reason, String cause) {
        if (logged.asMap().putIfAbsent(receiver, true) == null) {
            LOG.warn(
                    "Dropping messages for {} as {}: {}",
                    receiver.substring(0, Math.min(receiver.length(), MAX_LOGGED_CHARACTERS)),
                    reason.tag(),
                    cause);
        }
    }
}
