package io.hereabouts.bridge.devices;

import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.status.RuleProblem;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The items that publish rules have left out on this edge. Each rule has a count and its latest reason, which are
 * forgotten when the rules change, or after an hour without a problem. The reasons can quote payloads, so only
 * administrators may see them. Thread-safe.
 */
public final class RuleProblems {

    static final Duration MAX_AGE = Duration.ofHours(1);
    static final int MAX_LISTED = 100;
    private static final int MAX_CHARACTERS = 400;

    private record Latest(
            long count,
            long time,
            String topic,
            String client,
            @Nullable Integer index,
            String reason) {

        Latest after(Latest earlier) {
            boolean isRecent = time - earlier.time <= MAX_AGE.toMillis();
            return isRecent ? new Latest(count + earlier.count, time, topic, client, index, reason) : this;
        }

        /** Replaces the characters with which a publisher could control a terminal. */
        String describe() {
            return "has left out %s. The latest was %s on %s from client %s at %s: %s"
                    .formatted(
                            count == 1 ? "1 item" : count + " items",
                            index == null ? "a message" : "item " + index + " of a message",
                            topic,
                            client,
                            Timestamps.format(time),
                            reason)
                    .replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?");
        }
    }

    private final InstantSource clock;
    private final Map<String, Latest> byPattern = new ConcurrentHashMap<>();

    RuleProblems(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Records that a rule has left out items of a message.
     *
     * @param pattern the {@code topic} of the rule
     * @param index the position of the first such item, from 0; null if the problem concerns the whole message
     */
    public void add(String pattern, String topic, String client, @Nullable Integer index, int items, String reason) {
        var latest = new Latest(items, clock.millis(), shortened(topic), shortened(client), index, shortened(reason));
        byPattern.merge(pattern, latest, (earlier, later) -> later.after(earlier));
    }

    private static String shortened(String text) {
        return text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS) + "...";
    }

    void clear() {
        byPattern.clear();
    }

    /** Returns the problems of at most 100 rules, the latest first. */
    public List<RuleProblem> list() {
        long oldest = clock.millis() - MAX_AGE.toMillis();
        return Map.copyOf(byPattern).entrySet().stream()
                .filter(rule -> rule.getValue().time() >= oldest)
                .sorted(Comparator.comparingLong(rule -> -rule.getValue().time()))
                .limit(MAX_LISTED)
                .map(rule -> new RuleProblem(
                        "publish", rule.getKey(), rule.getValue().describe()))
                .toList();
    }
}
