package io.hereabouts.connectors.source.feed;

import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.schemas.mqtt.FeedMark;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides the times of a listed item: its event time, when it is due for a refresh, and when a version whose time has
 * gone back counts. Times are milliseconds since 1970. Immutable.
 *
 * @param last the previous publication; null for a new item
 * @param polledAt when the feed has last confirmed the item
 * @param period the milliseconds after which the item is due for a refresh
 */
record ItemTimes(FeedItem item, @Nullable PublishedItem last, long polledAt, FeedClock.Verdict feed, long period) {

    /** The longest time for which an older version of an item is taken for the answer of a cache. */
    private static final long MAX_DOUBT = Duration.ofMinutes(5).toMillis();

    /** The items of a frozen feed must become silent, but not expire, which by default they do after 30 days. */
    private static final long FROZEN_PERIOD = Duration.ofDays(7).toMillis();

    /** Many feeds give whole seconds. */
    private static final long RESOLUTION = 1_000;

    private long read() {
        return item.metadata().time().orElse(polledAt);
    }

    /** Returns when the item's values are last known to have held, if it has no time of its own. */
    private long confirmedAt() {
        return feed.isOld() ? read() : polledAt;
    }

    /**
     * Returns the milliseconds by which the item's time has gone back. That is 0 if a clock was reset, because
     * {@link MessageTime} then dates the item by its arrival.
     */
    private long goneBack() {
        if (last == null) {
            return 0;
        }
        long newest = item.hasOwnTime() ? Math.max(last.time(), last.newestRead()) : last.newestRead();
        boolean isReset = MessageTime.isAhead(newest, polledAt) || read() < newest - MessageTime.MAX_JUMP;
        return isReset ? 0 : Math.max(0, newest - read());
    }

    /**
     * Returns whether an unchanged version that the latest state has ignored now counts. A cache that lags catches up,
     * so the version is a correction if the feed keeps it for as long as its time has gone back.
     */
    boolean isCorrectionDue() {
        if (last == null || last.outdatedSince() == 0) {
            return false;
        }
        long kept = Math.abs(polledAt - last.outdatedSince());
        return kept > 0 && kept >= Math.min(goneBack() - RESOLUTION, MAX_DOUBT);
    }

    /** Returns {@link PublishedItem#outdatedSince} after a publication with this mark. */
    long outdatedSince(FeedMark mark) {
        return switch (mark) {
            case CHANGE -> goneBack() > 0 ? polledAt : 0;
            case REFRESH -> last == null ? 0 : last.outdatedSince();
            case CORRECTION -> 0;
        };
    }

    /** Returns the event time of a publication. Only an outdated version looks older than an earlier publication. */
    long eventTime(FeedMark mark) {
        if (outdatedSince(mark) != 0) {
            return read();
        }
        if (item.hasOwnTime()) {
            return read() + goneBack();
        }
        if (last != null && mark != FeedMark.CHANGE) {
            return Math.max(confirmedAt(), believed(last.time(), polledAt));
        }
        // A change that would be due for a refresh at once gets the time of that refresh.
        long time = last == null ? read() : Math.max(read(), Math.min(last.time() + 1, polledAt));
        return time <= confirmedAt() - period ? confirmedAt() : time;
    }

    /** Returns {@link PublishedItem#time} after a publication with this mark. */
    long newestTime(FeedMark mark, long now) {
        long before = last == null ? 0 : believed(last.time(), now);
        long time = eventTime(mark);
        boolean isDatedByArrival = MessageTime.of(time, now, /* isLive= */ true, before) != time;
        return isDatedByArrival ? now : Math.max(before, time);
    }

    /** Returns {@link PublishedItem#newestRead} after the next publication. */
    long newestRead() {
        return Math.max(last == null ? 0 : believed(last.newestRead(), polledAt), believed(read(), polledAt));
    }

    private static long believed(long time, long now) {
        return MessageTime.isAhead(time, now) ? now : time;
    }

    /**
     * Returns when the item is due for a refresh. Silence counts from the publication. The age counts from the event
     * time, which a refresh may be able to renew.
     */
    long refreshAt(long now) {
        if (last == null || last.publishedAt() > now) {
            // If the clock has been set back, the item's age is unknown.
            return now;
        }
        if (feed.isFrozen()) {
            return last.publishedAt() + FROZEN_PERIOD;
        }
        boolean isRenewable =
                !item.hasOwnTime() && last.outdatedSince() == 0 && last.time() < Math.min(confirmedAt(), now);
        // The lag of an old feed does not count, because no refresh can make up for it.
        long renewedAt = isRenewable ? last.time() + polledAt - confirmedAt() : Long.MAX_VALUE;
        return Math.min(renewedAt, last.publishedAt()) + period;
    }
}
