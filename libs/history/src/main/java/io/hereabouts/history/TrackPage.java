package io.hereabouts.history;

import io.hereabouts.runtime.http.AnswerBudget;
import java.time.Instant;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Collects the earliest points of a track from several segments, in bounded memory. Not thread-safe. */
final class TrackPage {

    private static final Comparator<TrackPoint> ORDER = Comparator.comparing(TrackPoint::cursor);

    private final int limit;
    private final Queue<TrackPoint> latestFirst = new PriorityQueue<>(ORDER.reversed());
    private long bytes;

    /** The earliest point that did not fit on the page. */
    private @Nullable Cursor omitted;

    TrackPage(int limit) {
        this.limit = limit;
    }

    /** Returns whether a point with this time may still belong on the page. */
    boolean reaches(Instant time) {
        return omitted == null || !time.isAfter(omitted.time());
    }

    /** Offers a point. Returns false if neither this point nor any later point belongs on the page. */
    boolean offer(TrackPoint point) {
        if (omitted != null && point.cursor().compareTo(omitted) >= 0) {
            return false;
        }
        latestFirst.add(point);
        bytes += point.size();
        while (latestFirst.size() > limit || bytes > AnswerBudget.PAGE_BYTES) {
            TrackPoint latest = latestFirst.remove();
            bytes -= latest.size();
            omitted = latest.cursor();
        }
        return true;
    }

    HistoryPage<TrackPoint> toPage() {
        return new HistoryPage<>(latestFirst.stream().sorted(ORDER).toList(), omitted != null);
    }
}
