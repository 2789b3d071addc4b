package io.hereabouts.connectors.source.feed;

import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.model.event.MessageTime;
import java.time.Duration;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Judges by the {@linkplain FeedListing#time time of a whole feed} whether its server has frozen. Some feeds renew that
 * time with each answer, and others only with their content, so the tolerated age depends on the pauses that the feed
 * has made. Times are milliseconds since 1970. Not thread-safe.
 */
final class FeedClock {

    private static final long DAY = Duration.ofDays(1).toMillis();

    /** The age that is at least tolerated once a feed has shown how it renews its time. */
    private static final long KNOWN_MAX_AGE = Duration.ofMinutes(5).toMillis();

    /** The age that is at least tolerated before that, and for a time that lags but advances. */
    private static final long UNKNOWN_MAX_AGE = Duration.ofHours(1).toMillis();

    /** A feed may pause for so many times as long as in its longest recent pause. */
    private static final int TOLERANCE = 3;

    /** The days for which a pause is remembered. They include the last weekend. */
    private static final int RECENT_DAYS = 8;

    /** The lead of the renewals without a change that shows a time which is independent of the content. */
    private static final int MIN_HEARTBEATS = 10;

    /**
     * What a poll says about a feed.
     *
     * @param isOld whether the items with the time of the feed are only as fresh as that time
     * @param isFrozen whether the feed has also stopped changing, so that its answers are no sign of life
     * @param longestPause the milliseconds of the feed's longest recent pause
     */
    record Verdict(boolean isOld, boolean isFrozen, long longestPause) {

        static final Verdict CURRENT = new Verdict(false, false, 0);
    }

    /** The longest time for which polls have confirmed one version, by day. An outage is therefore no pause. */
    private final NavigableMap<Long, Long> pauses = new TreeMap<>();

    private long restoredPause;
    private int heartbeats;
    private long lastFreeze;
    private long startedAt;
    private long time;
    private long content;
    private long firstPoll;
    private long lastPoll;
    private long aliveAt;

    /** Takes over the longest pause from an item that an earlier run has stored. Only counts before the first poll. */
    void restore(long pause) {
        restoredPause = Math.max(restoredPause, pause);
    }

    /** Judges a listing. The call may be repeated for one poll. */
    Verdict onPoll(FeedListing listing, long polledAt) {
        if (startedAt == 0) {
            startedAt = polledAt;
            pauses.put(polledAt / DAY, restoredPause);
        }
        long read = listing.time().orElse(0);
        if (listing.time().isEmpty() || !MessageTime.isPlausible(read, polledAt)) {
            return new Verdict(false, false, longestPause());
        }
        long hash = listing.items().values().stream()
                .mapToLong(FeedItem::fingerprint)
                .sum();
        if (lastPoll != 0 && (read > time || hash != content)) {
            endPause(/* isHeartbeat= */ hash == content);
            firstPoll = polledAt;
            aliveAt = polledAt;
        } else if (lastPoll == 0 || read < time) {
            firstPoll = polledAt;
            aliveAt = read;
        }
        time = read;
        content = hash;
        lastPoll = polledAt;
        boolean isOld = polledAt - time >= Math.max(UNKNOWN_MAX_AGE, TOLERANCE * longestPause());
        return new Verdict(isOld || isFrozen(), isFrozen(), longestPause());
    }

    /** Learns from the pause that an update has ended. A single freeze must not make the next one tolerable. */
    private void endPause(boolean isHeartbeat) {
        boolean hasShownSteadiness = isHeartbeat || heartbeats >= MIN_HEARTBEATS || maxPause() == KNOWN_MAX_AGE;
        if (isFrozen() && hasShownSteadiness && lastPoll - lastFreeze > RECENT_DAYS * DAY) {
            lastFreeze = lastPoll;
        } else {
            pauses.headMap(lastPoll / DAY - RECENT_DAYS).clear();
            pauses.merge(lastPoll / DAY, lastPoll - firstPoll, Math::max);
        }
        heartbeats = Math.clamp(heartbeats + (isHeartbeat ? 1L : -1L), 0, 2 * MIN_HEARTBEATS);
    }

    private boolean isFrozen() {
        return lastPoll - Math.max(time, aliveAt) >= maxPause();
    }

    private long maxPause() {
        boolean isKnown = heartbeats >= MIN_HEARTBEATS || firstPoll - startedAt >= DAY;
        return Math.max(isKnown ? KNOWN_MAX_AGE : UNKNOWN_MAX_AGE, TOLERANCE * longestPause());
    }

    private long longestPause() {
        return Collections.max(pauses.values());
    }
}
