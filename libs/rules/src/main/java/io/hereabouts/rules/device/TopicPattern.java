package io.hereabouts.rules.device;

import io.hereabouts.model.topic.TopicFilter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A topic filter whose wildcards may have names: {@code {name}} matches one level, and {@code {name...}} matches one or
 * more. At most one wildcard has a variable length, so matching takes time linear in the length of the topic name.
 * Immutable.
 */
public final class TopicPattern {

    private static final Pattern VARIABLE = Pattern.compile("\\{([\\w-]+)(\\.\\.\\.)?}");

    private enum Kind {
        LITERAL,
        ONE,
        MANY,
        ANY_REST
    }

    /**
     * One level of the pattern.
     *
     * @param text the literal text, or the variable's name; empty for {@code +} and {@code #}
     */
    private record Level(Kind kind, String text) {

        boolean isVariableLength() {
            return kind == Kind.MANY || kind == Kind.ANY_REST;
        }
    }

    private final String source;
    private final List<Level> levels = new ArrayList<>();
    private final List<String> variables = new ArrayList<>();

    /**
     * Parses a pattern such as {@code tele/{device}/#}.
     *
     * @throws IllegalArgumentException if the pattern is invalid
     */
    public TopicPattern(String source) {
        this.source = TopicFilter.parse(source).value();
        for (String level : source.split("/", -1)) {
            levels.add(level(level));
        }
        if (levels.stream().filter(Level::isVariableLength).count() > 1) {
            throw new IllegalArgumentException("expected at most one {name...} or #");
        }
    }

    private Level level(String text) {
        Matcher variable = VARIABLE.matcher(text);
        if (variable.matches()) {
            String name = variable.group(1);
            if (variables.contains(name)) {
                throw new IllegalArgumentException("has {" + name + "} twice");
            }
            variables.add(name);
            return new Level(variable.group(2) == null ? Kind.ONE : Kind.MANY, name);
        }
        if (text.contains("{") || text.contains("}")) {
            throw new IllegalArgumentException("has '" + text + "', expected {name} or {name...} as a whole level");
        }
        return switch (text) {
            case "+" -> new Level(Kind.ONE, "");
            case "#" -> new Level(Kind.ANY_REST, "");
            default -> new Level(Kind.LITERAL, text);
        };
    }

    /** Returns the names of the wildcards that have one, in order. */
    public List<String> variables() {
        return List.copyOf(variables);
    }

    /** Returns the names of the wildcards in a text that need not be a valid pattern. */
    static List<String> namesIn(String text) {
        return VARIABLE.matcher(text).results().map(found -> found.group(1)).toList();
    }

    /** Returns the index of a variable's value in the result of {@link #match}, or -1 if there is no such variable. */
    int indexOf(String variable) {
        return variables.indexOf(variable);
    }

    /**
     * Matches a topic name, and returns the values of the named wildcards in order. Returns null if it does not match.
     */
    public @Nullable List<String> match(String topic) {
        List<String> values = new ArrayList<>();
        int from = 0;
        for (int i = 0; i < levels.size(); i++) {
            Level level = levels.get(i);
            if (level.kind() == Kind.ANY_REST) {
                return values;
            }
            int end = level.kind() == Kind.MANY ? beforeLast(topic, levels.size() - 1 - i) : endOfLevel(topic, from);
            if (end < from) {
                return null;
            }
            if (level.kind() == Kind.LITERAL) {
                if (end - from != level.text().length() || !topic.startsWith(level.text(), from)) {
                    return null;
                }
            } else if (!level.text().isEmpty()) {
                values.add(topic.substring(from, end));
            }
            from = end + 1;
        }
        return from > topic.length() ? values : null;
    }

    /**
     * Returns whether this pattern is certain to match every message that another one matches.
     *
     * @param bound the variables that match only one value, which is the same for both patterns
     */
    boolean covers(TopicPattern other, List<String> bound) {
        // A wildcard of variable length behaves the same for all lengths that exceed this pattern.
        int longest = other.levels.stream().anyMatch(Level::isVariableLength) ? levels.size() + 1 : 1;
        int shortest = other.levels.getLast().kind() == Kind.ANY_REST && other.levels.size() > 1 ? 0 : 1;
        for (int length = shortest; length <= longest; length++) {
            List<String> values = match(other.example(length, bound));
            if (values == null
                    || bound.stream()
                            .anyMatch(name -> indexOf(name) >= 0
                                    && !values.get(indexOf(name)).equals("{" + name + "}"))) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns a topic name in which each wildcard has a value that no literal level can equal.
     *
     * @param length the number of levels for the wildcard of variable length
     */
    private String example(int length, List<String> bound) {
        List<String> example = new ArrayList<>();
        for (Level level : levels) {
            String wildcard = bound.contains(level.text()) ? "{" + level.text() + "}" : "+";
            example.addAll(Collections.nCopies(
                    level.isVariableLength() ? length : 1, level.kind() == Kind.LITERAL ? level.text() : wildcard));
        }
        return String.join("/", example);
    }

    private static int endOfLevel(String topic, int from) {
        int slash = topic.indexOf('/', from);
        return slash < 0 ? topic.length() : slash;
    }

    /** Returns the index of the slash before the last {@code count} levels; -1 if there are too few levels. */
    private static int beforeLast(String topic, int count) {
        int end = topic.length();
        for (int i = 0; i < count; i++) {
            end = topic.lastIndexOf('/', end - 1);
        }
        return end;
    }

    @Override
    public String toString() {
        return source;
    }
}
