package io.hereabouts.tracker.message;

import io.hereabouts.schemas.avro.LateMessage;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.message.StateBudget.Part;
import io.hereabouts.tracker.time.Uptime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The late messages of one entity, while its device uploads its buffer. Devices send a buffer oldest first, newest
 * first or in no order, so the messages wait here until the upload has ended, and are then applied oldest first.
 *
 * <p>An instance is a working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not
 * thread-safe.
 */
public final class LateBuffer {

    private static final Logger LOG = LoggerFactory.getLogger(LateBuffer.class);

    /** The size from which the messages are applied at once. It is enough for 2,000 to 5,000 of them. */
    private static final int MAX_BYTES = 384 << 10;

    private static final int MESSAGE_BYTES = 50;

    /** The longest wait, for a device all of whose messages are late. */
    private static final long MAX_WAIT_MILLIS = Duration.ofMinutes(15).toMillis();

    private final String entity;
    private final List<LateMessage> messages;
    private final StateBudget budget;

    /** The message that exceeds the budget, and so cannot wait for another working copy. */
    private @Nullable LateMessage excess;

    public LateBuffer(String entity, List<LateMessage> stored, StateBudget budget) {
        this.budget = budget;
        this.entity = entity;
        this.messages = new ArrayList<>(stored);
    }

    /**
     * Adds a message, without the parts that no rule will read. If the buffer {@linkplain #isFull is full} then, the
     * caller must {@link #drain} it.
     *
     * @param fix the location of the message, if the collections must test it
     * @param keepsPayload whether the events at geofences can have fields of the payload
     */
    public void add(Report report, @Nullable StateFix fix, boolean isForAlarms, boolean keepsPayload) {
        LateMessage message = StoredMessages.of(report, fix, isForAlarms, keepsPayload);
        messages.add(message);
        excess = budget.grow(Part.PAST, StateBudget.bytesOf(message)) ? null : message;
    }

    public boolean isEmpty() {
        return messages.isEmpty();
    }

    public boolean isFull() {
        long bytes = 0;
        for (LateMessage message : messages) {
            bytes += MESSAGE_BYTES
                    + message.getTopic().length()
                    + message.getPayload().remaining();
            for (Map.Entry<String, String> property :
                    message.getUserProperties().entrySet()) {
                bytes += property.getKey().length() + property.getValue().length();
            }
        }
        return bytes > MAX_BYTES || excess != null;
    }

    /** Returns when the upload counts as ended; {@link Uptime#NEVER} if no message waits. */
    public long nextDue(Uptime uptime) {
        LongSummaryStatistics arrivals =
                messages.stream().mapToLong(LateMessage::getAppendedAt).summaryStatistics();
        return isEmpty()
                ? Uptime.NEVER
                : Math.min(
                        uptime.due(arrivals.getMax(), Gaps.SETTLE_MILLIS),
                        uptime.due(arrivals.getMin(), MAX_WAIT_MILLIS));
    }

    /** Removes the messages oldest first, and passes each to {@code apply}, until that returns false. */
    public void drain(Predicate<Report> apply) {
        // A position also applies to the values that other messages report for the same time.
        messages.sort(Comparator.comparingLong(LateMessage::getTime).thenComparing(each -> each.getFix() == null));
        int drained = 0;
        for (boolean continues = true; continues && drained < messages.size(); drained++) {
            LateMessage message = messages.get(drained);
            continues =
                    apply.test(StoredMessages.toReport(entity, message, /* isLive= */ true, message.getAppendedAt()));
        }
        messages.subList(0, drained).clear();
        if (excess != null && messages.remove(excess)) {
            LOG.warn("A late message of {} causes no events: {}", entity, StateBudget.EXCEEDED);
        }
        excess = null;
    }

    /** Returns the waiting fixes, which are in the order of their times during {@link #drain}. */
    public Stream<StateFix> fixes() {
        return messages.stream().map(LateMessage::getFix).filter(Objects::nonNull);
    }

    public List<LateMessage> toRecords() {
        return messages;
    }
}
