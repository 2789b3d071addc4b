package io.hereabouts.connectors.replay;

import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Extracts additional columns from the name of a file. Each named group of a regular expression becomes a column. The
 * expression must match the whole name, without the directory, {@code .gz} and {@code .zip}. Immutable.
 */
public final class FileColumns {

    /** Accepts every file name, and extracts no columns. */
    static final FileColumns NONE = new FileColumns(Pattern.compile("(?s).*"), Set.of());

    private static final Pattern GROUP = Pattern.compile("\\(\\?<([a-zA-Z][a-zA-Z0-9]*)>");

    private final Pattern pattern;
    private final Set<String> columns;

    private FileColumns(Pattern pattern, Set<String> columns) {
        this.pattern = pattern;
        this.columns = Set.copyOf(columns);
    }

    /**
     * Compiles a regular expression in the syntax of {@link Pattern}.
     *
     * @throws IllegalArgumentException if the expression is invalid, or has no named group
     */
    static FileColumns parse(String regex) {
        try {
            Pattern pattern = Pattern.compile(regex);
            Set<String> groups = new TreeSet<>();
            Matcher matcher = GROUP.matcher(regex);
            while (matcher.find()) {
                groups.add(matcher.group(1));
                // A back reference fails to compile if the match only looks like a group, as inside a character class.
                var _ = Pattern.compile(regex + "\\k<" + matcher.group(1) + ">");
            }
            if (groups.isEmpty()) {
                throw new IllegalArgumentException("'" + regex + "' has no named group such as (?<id>\\d+)");
            }
            return new FileColumns(pattern, groups);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "'" + regex + "' is not a regular expression: " + e.getDescription() + " at index " + e.getIndex(),
                    e);
        }
    }

    /** Returns the file's name without the directory and without a trailing {@code .gz} or {@code .zip}. */
    static String bareName(Path file) {
        return String.valueOf(file.getFileName()).replaceFirst("\\.(gz|zip)$", "");
    }

    /** Returns the names of the columns, which are the names of the groups. */
    Set<String> columns() {
        return columns;
    }

    /**
     * Returns the value of each column for this file. An optional group that did not match yields an empty string.
     *
     * @throws IllegalArgumentException if the file's name does not match
     */
    Map<String, String> of(Path file) {
        Matcher matcher = pattern.matcher(bareName(file));
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "the name " + bareName(file) + " does not match file.name '" + pattern + "'");
        }
        Map<String, String> values = new TreeMap<>();
        for (String column : columns) {
            String value = matcher.group(column);
            values.put(column, value == null ? "" : value);
        }
        return values;
    }
}
