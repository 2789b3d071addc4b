package io.hereabouts.history;

import io.hereabouts.runtime.http.AnswerBudget;
import java.time.Instant;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Collects the earliest messages of an entity from several segments, in bounded memory. Not thread-safe. */
final class MessagePage {

    /** The order in which {@link MessageSearch} reads each segment. */
    private static final Comparator<Cursor> CURSORS =
            Comparator.<Cursor>naturalOrder().thenComparingLong(MessagePage::hashOf);

    private static final Comparator<RecordedMessage> ORDER = Comparator.comparing(RecordedMessage::cursor, CURSORS);

    private final int limit;
    private final Queue<RecordedMessage> latestFirst = new PriorityQueue<>(ORDER.reversed());
    private long bytes;

    /** The earliest message that did not fit on the page. */
    private @Nullable Cursor omitted;

    MessagePage(int limit) {
        this.limit = limit;
    }

    /** Returns the column {@code hash} of a cursor's message. The cursor of a deleted message has no key. */
    static long hashOf(Cursor cursor) {
        return cursor.key().isEmpty() ? Long.MIN_VALUE : Long.parseLong(cursor.key());
    }

    /** Returns whether a message with this time may still belong on the page. */
    boolean reaches(Instant time) {
        return omitted == null || !time.isAfter(omitted.time());
    }

    /** Offers a message. Returns false if neither this message nor any later message belongs on the page. */
    boolean offer(RecordedMessage message) {
        if (omitted != null && CURSORS.compare(message.cursor(), omitted) >= 0) {
            return false;
        }
        latestFirst.add(message);
        bytes += message.size();
        while (latestFirst.size() > limit || bytes > AnswerBudget.PAGE_BYTES) {
            RecordedMessage latest = latestFirst.remove();
            bytes -= latest.size();
            omitted = latest.cursor();
        }
        return true;
    }

    HistoryPage<RecordedMessage> toPage() {
        return new HistoryPage<>(latestFirst.stream().sorted(ORDER).toList(), omitted != null);
    }
}
