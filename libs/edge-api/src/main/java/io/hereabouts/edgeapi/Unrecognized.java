package io.hereabouts.edgeapi;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message that an edge has received without an entity, although no rule says that it needs none. Immutable.
 *
 * @param count about how many messages this message stands for, which had the same or a similar topic name
 * @param failure null if no publish rule matches the message
 */
public record Unrecognized(
        SampleMessage message, long count, @Nullable Failure failure) {

    /**
     * The reason why the publish rule that matches a message has derived no entity from it.
     *
     * @param pattern the {@code topic} of the rule
     */
    public record Failure(String pattern, String reason) {}

    /** Truncates the large payloads whose JSON no longer fits into {@link SampleMessage#LARGE_PAYLOADS_BYTES}. */
    public static List<Unrecognized> withinLimit(List<Unrecognized> messages) {
        List<Unrecognized> limited = new ArrayList<>();
        int left = SampleMessage.LARGE_PAYLOADS_BYTES;
        for (Unrecognized each : messages) {
            SampleMessage message = each.message;
            int bytes = message.exceedsSmallSize() && !message.truncated()
                    ? JsonStringEncoder.getInstance().quoteAsUTF8(message.payload()).length
                    : 0;
            limited.add(bytes > left ? new Unrecognized(message.excerpt(), each.count, each.failure) : each);
            left -= bytes > left ? 0 : bytes;
        }
        return limited;
    }
}
