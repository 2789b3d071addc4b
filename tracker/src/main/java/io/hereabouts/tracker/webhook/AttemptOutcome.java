package io.hereabouts.tracker.webhook;

import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.Set;
import org.eclipse.jetty.http.HttpStatus;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of one attempt to send an event. Immutable.
 *
 * @param status the HTTP status; null if the receiver has not answered
 * @param detail the outcome in words. It quotes neither the URL nor the answer, because both may contain secrets.
 * @param retryAfter the time that the receiver has asked to wait
 */
record AttemptOutcome(Kind kind, @Nullable Integer status, String detail, Optional<Duration> retryAfter) {

    enum Kind {
        DELIVERED,
        /** The event can never be delivered, and becomes a dead letter. */
        REFUSED,
        /** The event is tried again. */
        FAILED
    }

    /**
     * The statuses that refuse an event for good. Other statuses of the class 4xx, such as 401 and 404, usually come
     * from a wrong setting or a deployment in progress. They are retried, so that the backlog survives until the
     * repair.
     */
    private static final Set<Integer> PERMANENT = Set.of(400, 409, 410, 413, 422);

    private static final long MAX_RETRY_AFTER_SECONDS = 3_600;

    /**
     * Returns the outcome of an answer.
     *
     * @param retryAfter the value of the header {@code Retry-After}, in seconds or as a date (RFC 9110, 10.2.3)
     */
    static AttemptOutcome of(int status, @Nullable String retryAfter, Instant now) {
        String detail =
                "HTTP " + status + (HttpStatus.getCode(status) == null ? "" : " " + HttpStatus.getMessage(status));
        if (HttpStatus.isSuccess(status)) {
            return new AttemptOutcome(Kind.DELIVERED, status, detail, Optional.empty());
        }
        if (PERMANENT.contains(status)) {
            return new AttemptOutcome(Kind.REFUSED, status, detail, Optional.empty());
        }
        return new AttemptOutcome(
                Kind.FAILED,
                status,
                HttpStatus.isRedirection(status) ? detail + "; redirects are not followed, so correct the URL" : detail,
                Optional.ofNullable(retryAfter)
                        .map(value -> seconds(value, now))
                        .filter(seconds -> seconds > 0)
                        .map(seconds -> Duration.ofSeconds(Math.min(seconds, MAX_RETRY_AFTER_SECONDS))));
    }

    /** Returns the seconds from now that a {@code Retry-After} means, or 0 if it is malformed. */
    private static long seconds(String retryAfter, Instant now) {
        try {
            return retryAfter.matches("\\d{1,18}")
                    ? Long.parseLong(retryAfter)
                    : ZonedDateTime.parse(retryAfter, DateTimeFormatter.RFC_1123_DATE_TIME)
                                    .toEpochSecond()
                            - now.getEpochSecond();
        } catch (DateTimeParseException e) {
            return 0;
        }
    }

    /** Adds the id of the event to a failure, so that an operator can find the event, or skip it. */
    AttemptOutcome naming(WebhookEvent event) {
        return kind == Kind.FAILED
                ? new AttemptOutcome(kind, status, detail + " (event " + event.id() + ")", retryAfter)
                : this;
    }

    /** Adds the address of a proxy, because a failure or a status can come from the proxy or from the receiver. */
    AttemptOutcome through(String proxy) {
        return new AttemptOutcome(kind, status, detail + " (through the proxy " + proxy + ")", retryAfter);
    }

    static AttemptOutcome failed(String detail) {
        return new AttemptOutcome(Kind.FAILED, null, detail, Optional.empty());
    }

    static AttemptOutcome refused(String detail) {
        return new AttemptOutcome(Kind.REFUSED, null, detail, Optional.empty());
    }
}
