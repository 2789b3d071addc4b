package io.hereabouts.rules.webhook;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.hereabouts.schemas.json.JsonMappers;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a webhook in one or more partitions of the Kafka topic {@code events}. A tracker commits it as the
 * metadata of the partition's offset, where the next owner of the partition, the console and {@code doctor} read it.
 * Times are epoch milliseconds, or 0 for never. Immutable.
 *
 * @param backlog the number of events that the webhook selects and has not sent yet
 * @param oldestAt when Kafka stored the oldest event of the backlog
 * @param deliveredAt when the receiver last accepted an event
 * @param failing whether the webhook currently cannot send, for the reason in {@code error}
 * @param error the last failure, refusal or loss, without any secret; null if there has been none
 * @param refused the number of events that have become dead letters
 * @param lost an upper bound of the number of events that Kafka deleted before they were sent
 */
public record WebhookProgress(
        long backlog,
        long oldestAt,
        long deliveredAt,
        boolean failing,
        @Nullable String error,
        long errorAt,
        long refused,
        long lost) {

    public static final WebhookProgress NONE = new WebhookProgress(0, 0, 0, false, null, 0, 0, 0);

    /** Keeps the metadata of an offset well below the 4,096 bytes that Kafka allows by default. */
    private static final int MAX_ERROR_CHARACTERS = 500;

    public WebhookProgress {
        if (error != null && error.length() > MAX_ERROR_CHARACTERS) {
            error = error.substring(0, MAX_ERROR_CHARACTERS);
        }
    }

    /** Reads the metadata of an offset. An offset that an operator has reset has none, which gives {@link #NONE}. */
    public static WebhookProgress fromMetadata(String metadata) {
        try {
            return JsonMappers.TOLERANT.readValue(metadata, WebhookProgress.class);
        } catch (JsonProcessingException e) {
            return NONE;
        }
    }

    public String toMetadata() {
        return JsonMappers.TOLERANT.valueToTree(this).toString();
    }

    public WebhookProgress afterDelivery(long now) {
        return new WebhookProgress(backlog, oldestAt, now, false, error, errorAt, refused, lost);
    }

    public WebhookProgress afterFailure(String why, boolean isLasting, long now) {
        return new WebhookProgress(backlog, oldestAt, deliveredAt, failing || isLasting, why, now, refused, lost);
    }

    public WebhookProgress afterRefusal(String why, long now) {
        return new WebhookProgress(backlog, oldestAt, deliveredAt, false, why, now, refused + 1, lost);
    }

    public WebhookProgress afterLoss(String why, long events, long now) {
        return new WebhookProgress(backlog, oldestAt, deliveredAt, failing, why, now, refused, lost + events);
    }

    /** Returns a copy with this backlog. Without a backlog, no event is being retried, so the copy is not failing. */
    public WebhookProgress withBacklog(long events, long oldest) {
        return new WebhookProgress(events, oldest, deliveredAt, failing && events > 0, error, errorAt, refused, lost);
    }

    /** Adds the progress in other partitions. The sum has the newest error, preferably one of a failing partition. */
    public WebhookProgress plus(WebhookProgress other) {
        boolean keepsError = failing == other.failing ? errorAt >= other.errorAt : failing;
        WebhookProgress worse = keepsError ? this : other;
        return new WebhookProgress(
                backlog + other.backlog,
                oldestAt == 0 || other.oldestAt == 0 ? oldestAt + other.oldestAt : Math.min(oldestAt, other.oldestAt),
                Math.max(deliveredAt, other.deliveredAt),
                worse.failing,
                worse.error,
                worse.errorAt,
                refused + other.refused,
                lost + other.lost);
    }
}
