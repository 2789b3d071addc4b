package io.hereabouts.bridge.devices;

import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.schemas.status.RuleProblem;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The problems of publish rules on this edge: the items that a rule has left out, and the values that it keeps missing.
 * A problem has its latest reason, and is forgotten when the rules change, or after an hour in which it has not
 * occurred. The reasons can quote payloads, so only administrators may see them. Thread-safe.
 */
public final class RuleProblems {

    static final Duration MAX_AGE = Duration.ofHours(1);
    static final int MAX_LISTED = 100;

    /**
     * The consecutive messages that may lack a value once a rule has found it. Devices also send messages of other
     * kinds, such as a status without a position.
     */
    static final int TOLERATED = 1_000;

    private static final int MAX_CHARACTERS = 400;

    /** The keys of a rule that are watched. Many devices send an accuracy only sometimes. */
    private static final List<String> VALUES = List.of("entity", "location", "time", "geofence", "expires");

    /** @param value one of {@link #VALUES}; null for the items that were left out */
    private record Key(String pattern, @Nullable String value) {}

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
        String describe(@Nullable String value) {
            String problem = value == null
                    ? "has left out " + (count == 1 ? "1 item" : count + " items")
                    : "finds no %s in its %s; correct or remove its key '%s'"
                            .formatted(
                                    switch (value) {
                                        case "location" -> "position";
                                        case "expires" -> "expiry";
                                        default -> value;
                                    },
                                    count == 1 ? "last message" : "recent messages",
                                    value);
            return "%s. The latest was %s on %s from client %s at %s: %s"
                    .formatted(
                            problem,
                            index == null ? "a message" : "item " + index + " of a message",
                            topic,
                            client,
                            Timestamps.format(time),
                            reason)
                    .replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?");
        }
    }

    private final InstantSource clock;
    private final Map<Key, Latest> problems = new ConcurrentHashMap<>();

    /** For each rule and each of the {@link #VALUES}, the further misses that are tolerated; negative if none are. */
    private final Map<String, AtomicLongArray> tolerances = new ConcurrentHashMap<>();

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
        add(new Key(pattern, null), topic, client, index, items, reason);
    }

    private void add(Key key, String topic, String client, @Nullable Integer index, int items, String reason) {
        var latest = new Latest(items, clock.millis(), shortened(topic), shortened(client), index, shortened(reason));
        problems.merge(key, latest, (earlier, later) -> later.after(earlier));
    }

    /**
     * Notes what a rule has read from a message, or from one of its items. A missing value is a problem if the rule has
     * never found it, or has missed it more than {@link #TOLERATED} times in a row. A position that the rule rejects on
     * purpose, such as 0,0, does not count. If all values are found, this method usually writes nothing.
     *
     * @param pattern the {@code topic} of the rule
     * @param index the position of the item, from 0; null for a whole message
     * @param isSent tells whether the message has its own value in place of a key of the rule, such as {@code entity}
     */
    public void noteValues(
            String pattern,
            String topic,
            String client,
            @Nullable Integer index,
            Metadata read,
            Predicate<String> isSent) {
        AtomicLongArray tolerance = tolerances.get(pattern);
        if (tolerance == null) {
            tolerance = tolerances.computeIfAbsent(pattern, unused -> new AtomicLongArray(VALUES.size()));
        }
        for (int i = 0; i < VALUES.size(); i++) {
            String value = VALUES.get(i);
            String reason = read.missing().get(value);
            if (reason == null) {
                if (tolerance.get(i) != TOLERATED && tolerance.getAndSet(i, TOLERATED) < 0) {
                    problems.remove(new Key(pattern, value));
                }
            } else if (isMiss(read, value) && !isSent.test(value) && tolerance.getAndDecrement(i) <= 0) {
                add(new Key(pattern, value), topic, client, index, 1, reason);
            }
        }
    }

    private static boolean isMiss(Metadata read, String value) {
        return value.equals("location")
                ? !read.hasRejectedPosition() || read.hasInvalidPosition()
                : read.problems().containsKey(value);
    }

    private static String shortened(String text) {
        return text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS) + "...";
    }

    void clear() {
        tolerances.clear();
        problems.clear();
    }

    /** Returns at most 100 problems, the latest first. */
    public List<RuleProblem> list() {
        long oldest = clock.millis() - MAX_AGE.toMillis();
        return Map.copyOf(problems).entrySet().stream()
                .filter(each -> each.getValue().time() >= oldest && !hasEnded(each.getKey()))
                .sorted(Comparator.comparingLong(each -> -each.getValue().time()))
                .limit(MAX_LISTED)
                .map(each -> new RuleProblem(
                        "publish",
                        each.getKey().pattern(),
                        each.getValue().describe(each.getKey().value())))
                .toList();
    }

    /** One thread can record a miss just after another one has found the value. */
    private boolean hasEnded(Key key) {
        AtomicLongArray tolerance = tolerances.get(key.pattern());
        return key.value() != null && (tolerance == null || tolerance.get(VALUES.indexOf(key.value())) >= 0);
    }
}
