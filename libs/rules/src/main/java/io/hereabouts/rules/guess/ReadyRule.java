package io.hereabouts.rules.guess;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A rule for a known format, from the file docs/examples/devices.yaml. Immutable.
 *
 * @param format the heading under which the rule stands
 * @param yaml the text of the rule
 * @param keys the keys and values of the rule
 * @param onAnyTopic the same rule with the topic pattern {@code #}; null unless the rule derives publications from the
 *     payload alone
 * @param withoutWhen the same rule without its key {@code when}; null if it has none
 * @param doubts the comments above the rule that begin with "Check"
 */
record ReadyRule(
        String format,
        String yaml,
        Map<String, Object> keys,
        PublishRule rule,
        @Nullable PublishRule onAnyTopic,
        @Nullable PublishRule withoutWhen,
        List<String> doubts) {

    private static final Pattern COMMENTS_AND_RULE =
            Pattern.compile("(?m)((?:^ {2}#.*\\R)*)^ {2}-( .*\\R(?: {4}.*\\R)*)");
    private static final int TRIED_ITEMS = 4;
    private static final ByteBuffer NO_FIELDS = ByteBuffer.wrap("{}".getBytes(UTF_8));
    private static final YAMLMapper YAML = new YAMLMapper();
    private static final List<ReadyRule> ALL = load();

    private static List<ReadyRule> load() {
        try (InputStream file = ReadyRule.class.getResourceAsStream("/META-INF/hereabouts/devices.yaml")) {
            Matcher found = COMMENTS_AND_RULE.matcher(
                    new String(Objects.requireNonNull(file).readAllBytes(), UTF_8));
            List<ReadyRule> rules = new ArrayList<>();
            String format = "";
            while (found.find()) {
                if (found.group(1).startsWith("  ## ")) {
                    format = found.group(1).lines().findFirst().orElseThrow().substring("  ## ".length());
                }
                String yaml = "   " + found.group(2);
                Map<String, Object> keys = YAML.readValue(yaml, new TypeReference<>() {});
                List<String> doubts = found.group(1)
                        .lines()
                        .filter(line -> line.startsWith("  # Check "))
                        .map(line -> line.substring("  # ".length()))
                        .toList();
                rules.add(new ReadyRule(
                        format,
                        yaml,
                        keys,
                        PublishRule.parse(yaml),
                        parseForAnyTopic(keys),
                        parseWithoutWhen(keys),
                        doubts));
            }
            return List.copyOf(rules);
        } catch (IOException | InvalidDocumentException e) {
            throw new IllegalStateException("Cannot read the ready rules", e);
        }
    }

    private static @Nullable PublishRule parseForAnyTopic(Map<String, Object> keys) throws IOException {
        try {
            return keys.containsKey("to") ? PublishRule.parse(YAML.writeValueAsString(withTopic(keys, "#"))) : null;
        } catch (InvalidDocumentException usesLevelOfTopic) {
            return null;
        }
    }

    private static @Nullable PublishRule parseWithoutWhen(Map<String, Object> keys)
            throws IOException, InvalidDocumentException {
        Map<String, Object> copy = new LinkedHashMap<>(keys);
        return copy.remove("when") == null ? null : PublishRule.parse(YAML.writeValueAsString(copy));
    }

    private static Map<String, Object> withTopic(Map<String, Object> keys, String pattern) {
        Map<String, Object> copy = new LinkedHashMap<>(keys);
        copy.put("topic", pattern);
        return copy;
    }

    static List<ReadyRule> all() {
        return ALL;
    }

    /** Returns the first rule whose topic pattern matches a message, whatever its payload is. */
    static Optional<ReadyRule> matching(Example example) {
        DeviceMessage input = example.input();
        return ALL.stream().filter(ready -> ready.rule.match(input) != null).findFirst();
    }

    /** Returns the rule with this topic pattern, or else any rule, that reads a message. */
    static Optional<ReadyRule> reading(Example example, String pattern) {
        return matching(example)
                .filter(ready -> ready.pattern().equals(pattern) && ready.reads(example))
                .or(() -> ALL.stream()
                        .filter(ready -> ready.onAnyTopic != null && ready.reads(ready.onAnyTopic, example))
                        .findFirst());
    }

    /** Returns the position in the file of the rule with a topic pattern, or a higher number if there is none. */
    static int positionOf(String pattern) {
        return (int) ALL.stream()
                .takeWhile(ready -> !ready.pattern().equals(pattern))
                .count();
    }

    String pattern() {
        return String.valueOf(keys.get("topic"));
    }

    /**
     * Returns whether the rule finds its entity and its location in a message. A rule with {@code to} must derive a
     * publication with a location or a field, or match the topic name of a payload that was too large to keep.
     */
    boolean reads(Example example) {
        return reads(rule, example) || skipsOnPurpose(example);
    }

    /** Returns whether the rule finds an entity and a location in a message that its {@code when} leaves out. */
    private boolean skipsOnPurpose(Example example) {
        PublishRule.Match match = withoutWhen == null ? null : withoutWhen.match(example.input());
        return match != null
                && match.deriveFirst(TRIED_ITEMS).publications().stream()
                        .anyMatch(one -> one.metadata().entity() != null
                                && one.metadata().location() != null);
    }

    private boolean reads(PublishRule variant, Example example) {
        PublishRule.Match match = variant.match(example.input());
        if (match == null) {
            return false;
        }
        if (match.derives()) {
            if (example.message().truncated()) {
                return variant.equals(rule);
            }
            return match.deriveFirst(TRIED_ITEMS).publications().stream()
                    .anyMatch(one ->
                            one.metadata().location() != null || !one.payload().equals(NO_FIELDS));
        }
        Metadata read = match.metadata();
        return !read.missing().containsKey("entity") && !read.missing().containsKey("location");
    }

    /** Returns the keys for another topic pattern. Omits {@code time} if the device has been set up to send none. */
    Map<String, Object> keysFor(String pattern, Example example) {
        Map<String, Object> adapted = withTopic(keys, pattern);
        PublishRule.Match match = rule.match(example.input());
        if (match != null && match.metadata().missing().containsKey("time")) {
            adapted.keySet().removeIf(key -> key.startsWith("time"));
        }
        return adapted;
    }
}
