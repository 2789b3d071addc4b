package io.hereabouts.rules.guess;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A ready rule that reads a list from a payload alone, and therefore also serves as the mapping of an HTTP feed.
 *
 * @param format the name of the format, such as {@code GBFS 2 and 3, stations}
 * @param mapping the rule in YAML, without its topic pattern, and with what the user should check as comments
 */
public record ListRule(String format, String mapping) {

    /** Returns these rules in the order of the file docs/examples/devices.yaml. */
    public static List<ListRule> all() {
        return ReadyRule.all().stream()
                .filter(ready -> ready.onAnyTopic() != null
                        && String.valueOf(ready.keys().get("each")).startsWith("/"))
                .map(ready -> new ListRule(ready.format(), mappingOf(ready)))
                .toList();
    }

    private static String mappingOf(ReadyRule ready) {
        Stream<String> keys = ready.yaml()
                .stripTrailing()
                .stripIndent()
                .lines()
                .filter(line -> !line.strip().startsWith("topic:"));
        return Stream.concat(ready.doubts().stream().map(doubt -> "# " + doubt), keys)
                .collect(Collectors.joining("\n"));
    }
}
