package io.hereabouts.rules.guess;

import io.hereabouts.edgeapi.Unrecognized;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Groups messages by a guessed topic pattern, such as {@code gps/{device}} for {@code gps/van7}. Stateless.
 *
 * <p>A message on which a rule has failed gets the pattern of that rule, and a message of a known format gets the
 * pattern of its {@link ReadyRule}. In any other topic name, the level that most likely names the device becomes
 * {@code {device}}, and the levels after it become {@code #}.
 */
final class PatternGuess {

    private static final String DEVICE = "{device}";
    private static final int EXAMINED_LEVELS = 10;

    /** The words that say what a message contains, and not which device it is about. */
    private static final Pattern KIND_OF_MESSAGE = Pattern.compile("(?i)v\\d+|co2|pm\\d+|(state|status|data|telemetry"
            + "|event|update|reading|measurement|message|value|report|feed|location|position|track|tracker|sensor"
            + "|device|vehicle)s?|up|uplink|in|out|live|json|raw|gps|pos|loc|fix|info|log|debug|availability|lwt|set"
            + "|get|cmd|command|config|temp|temperature|humidity|pressure|battery|power|energy|speed|free|occupancy");

    /** The levels that a pattern can contain literally. Braces would be mistaken for a placeholder. */
    private static final Pattern LITERAL = Pattern.compile("|(?! +$)[\\p{L}\\p{M}\\p{N}\\p{P}\\p{S} &&[^{}]]+");

    private static final Pattern MAC_ADDRESS = Pattern.compile("-\\p{XDigit}{12}$");
    private static final Pattern DIGIT = Pattern.compile("\\d");
    private static final Pattern NUMBER = Pattern.compile("\\d+");

    private PatternGuess() {}

    /** Returns the messages of each pattern. The patterns are in the order of their first messages. */
    static Map<String, List<Example>> group(List<Example> examples) {
        Siblings topics = new Siblings();
        examples.forEach(example -> topics.add(example, example.levels()));
        List<List<String>> drafts =
                examples.stream().map(example -> draft(example, topics)).toList();
        Siblings patterns = new Siblings();
        for (int i = 0; i < examples.size(); i++) {
            patterns.add(examples.get(i), drafts.get(i));
        }
        // A device also sends messages that its rule does not read, such as its will. They belong to the same group.
        Set<String> confirmed = new HashSet<>();
        for (Example example : examples) {
            ReadyRule.matching(example)
                    .filter(ready -> !confirmed.contains(ready.pattern()) && ready.reads(example))
                    .ifPresent(ready -> confirmed.add(ready.pattern()));
        }
        Map<String, List<Example>> groups = new LinkedHashMap<>();
        for (int i = 0; i < examples.size(); i++) {
            Example example = examples.get(i);
            List<String> draft = drafts.get(i);
            String pattern = known(example, confirmed).orElseGet(() -> generalize(example, draft, patterns));
            groups.computeIfAbsent(pattern, first -> new ArrayList<>()).add(example);
        }
        return groups;
    }

    private static Optional<String> known(Example example, Set<String> confirmed) {
        return Optional.ofNullable(example.source().failure())
                .map(Unrecognized.Failure::pattern)
                .or(() -> ReadyRule.matching(example).map(ReadyRule::pattern).filter(confirmed::contains));
    }

    /** Returns the levels of a pattern for one message. */
    private static List<String> draft(Example example, Siblings topics) {
        int device = deviceLevel(example, topics);
        List<String> pattern = new ArrayList<>();
        for (int i = 0; i < example.levels().size(); i++) {
            String level = example.levels().get(i);
            if (i == device) {
                pattern.add(DEVICE);
            } else if (i > device && device > 0) {
                pattern.add("#");
                break;
            } else if (i > 0 && i < device && NUMBER.matcher(level).matches()) {
                pattern.add(variable(i));
            } else {
                pattern.add(LITERAL.matcher(level).matches() ? level : "+");
            }
        }
        return pattern;
    }

    /** Merges the patterns that differ in one level before the device, such as the name of its site. */
    private static String generalize(Example example, List<String> draft, Siblings patterns) {
        List<String> pattern = new ArrayList<>(draft);
        for (int i = 1; i < draft.indexOf(DEVICE); i++) {
            if (patterns.differOnlyAt(i, example, draft)) {
                pattern.set(i, variable(i));
            }
        }
        return String.join("/", pattern);
    }

    private static String variable(int level) {
        return "{level" + (level + 1) + "}";
    }

    /**
     * Returns the index of the level that names the device, or -1. The last level with the most evidence wins. A level
     * without any evidence is chosen only if it is not the first level, and the payload has no id.
     */
    private static int deviceLevel(Example example, Siblings topics) {
        int best = -1;
        int bestScore = 0;
        for (int i = 0; i < Math.min(example.levels().size(), EXAMINED_LEVELS); i++) {
            String level = example.levels().get(i);
            boolean varies = topics.differOnlyAt(i, example, example.levels());
            int evidence = evidence(example, level) + (varies ? 1 : 0);
            // The pattern {device} would match every topic name of one level, so a single example does not justify it.
            boolean isPossible = example.levels().size() == 1
                    ? varies && evidence > 1
                    : evidence > 0 || (i > 0 && example.idColumn().isEmpty());
            // A first level is often the name of a product, such as esp32.
            int score = evidence + (i > 0 || varies ? 1 : 0);
            if (isPossible
                    && score >= bestScore
                    && !level.isEmpty()
                    && !KIND_OF_MESSAGE.matcher(level).matches()) {
                best = i;
                bestScore = score;
            }
        }
        return best;
    }

    /** Rates the signs within one message that a level of its topic name names the device. Returns 0 for none. */
    static int evidence(Example example, String level) {
        String id = example.idColumn().map(example::value).orElse("");
        String client = example.message().client();
        boolean isId = !id.isEmpty() && withoutLeadingZeros(id).equalsIgnoreCase(withoutLeadingZeros(level));
        boolean isClient = level.equalsIgnoreCase(client)
                || level.equals(example.message().user())
                // ESPHome and others append the MAC address to their name.
                || level.equalsIgnoreCase(MAC_ADDRESS.matcher(client).replaceFirst(""));
        return (isId ? 4 : 0) + (isClient ? 1 : 0) + (DIGIT.matcher(level).find() ? 1 : 0);
    }

    private static String withoutLeadingZeros(String text) {
        return text.substring((int) text.chars().takeWhile(c -> c == '0').count());
    }

    /** An index of topic names or patterns that differ in only one level, and whose payloads have the same fields. */
    private static final class Siblings {

        private record Key(List<String> before, List<String> after, List<String> fields) {}

        private final Map<Key, Set<String>> values = new HashMap<>();

        void add(Example example, List<String> levels) {
            IntStream.range(0, Math.min(levels.size(), EXAMINED_LEVELS))
                    .forEach(i -> values.computeIfAbsent(key(i, example, levels), first -> new HashSet<>())
                            .add(levels.get(i)));
        }

        boolean differOnlyAt(int level, Example example, List<String> levels) {
            return values.getOrDefault(key(level, example, levels), Set.of()).size() > 1;
        }

        private static Key key(int level, Example example, List<String> levels) {
            return new Key(
                    levels.subList(0, level),
                    levels.subList(level + 1, levels.size()),
                    example.fields().columns());
        }
    }
}
