package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.schemas.mqtt.DropReason;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs at most one warning a minute for each client that loses messages. Memory is bounded. Thread-safe. */
final class DropLog {

    private static final Logger LOG = LoggerFactory.getLogger(DropLog.class);
    private static final long INTERVAL_MILLIS = 60_000;
    private static final long MAX_BYTES = 2L << 20;
    private static final int ENTRY_BYTES = 120;
    private static final int MAX_LOGGED_CHARACTERS = 200;

    private final LruCache<String, Long> loggedAt =
            new LruCache<>(MAX_BYTES, (receiver, at) -> ENTRY_BYTES + 2 * receiver.length());

    /**
     * Logs a warning about a dropped message, unless one was logged for this receiver within the last minute.
     *
     * @param receiver a client id or a shared subscription
     */
    synchronized void dropped(String receiver, DropReason reason, String cause, long now) {
        Long last = loggedAt.get(receiver);
        if (last == null || now - last >= INTERVAL_MILLIS) {
            loggedAt.put(receiver, now);
            LOG.warn(
                    "Dropping messages for {} as {}: {}",
                    receiver.substring(0, Math.min(receiver.length(), MAX_LOGGED_CHARACTERS)),
                    reason.tag(),
                    cause);
        }
    }
}
