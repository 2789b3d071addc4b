package io.hereabouts.connectors.source.feed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Decides how long a source waits between the end of one poll and the next poll. Not thread-safe. */
final class PollSchedule {

    private static final Duration MAX_BACKOFF = Duration.ofMinutes(5);
    private static final Duration MAX_TTL = Duration.ofDays(1);

    private final Duration every;
    private Duration ttl = Duration.ZERO;
    private Duration last;

    PollSchedule(Duration every) {
        this.every = every;
        this.last = every;
    }

    /**
     * Reads {@code ttl} from an answer in GBFS, which is the number of seconds until the feed changes. Other formats
     * may use that name with another unit, so it counts only beside {@code last_updated}.
     */
    void onAnswer(byte[] answer) {
        Long seconds = null;
        boolean isGbfs = false;
        try (JsonParser json = JsonMappers.PLAIN.createParser(answer)) {
            boolean isObject = json.nextToken() == JsonToken.START_OBJECT;
            while (isObject && !(isGbfs && seconds != null) && json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                json.nextToken();
                isGbfs |= name.equals("last_updated");
                if (name.equals("ttl")) {
                    seconds = json.getValueAsLong();
                }
                json.skipChildren();
            }
        } catch (IOException isNotJson) {
            isGbfs = false;
        }
        ttl = Duration.ofSeconds(isGbfs && seconds != null ? Math.min(seconds, MAX_TTL.toSeconds()) : 0);
    }

    /** Returns the feed's {@code ttl}, if it is longer than the user's interval. */
    Optional<Duration> longerTtl() {
        return Optional.of(ttl).filter(asked -> asked.compareTo(every) > 0);
    }

    /** Returns the wait between two polls that succeed. */
    Duration interval() {
        return Collections.max(List.of(every, ttl));
    }

    Duration afterSuccess() {
        last = interval();
        return last;
    }

    /** Doubles the wait with each failure in a row, up to five minutes, unless the server has asked for more. */
    Duration afterFailure(Duration retryAfter) {
        last = Collections.min(List.of(last.multipliedBy(2), MAX_BACKOFF));
        return Collections.max(List.of(every, ttl, last, retryAfter));
    }
}
