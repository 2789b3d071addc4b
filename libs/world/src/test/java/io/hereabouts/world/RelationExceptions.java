package io.hereabouts.world;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The parts of {@link RelationSuite} that are not tested, with the reasons from {@code relation-suite-exceptions.txt}.
 * These are operations without a corresponding relation, and cases with a geometry that a world model rejects. An
 * unused entry is reported as a problem, just like a missing entry. Not thread-safe.
 */
final class RelationExceptions {

    private static final String FILE = "relation-suite-exceptions.txt";

    private final Map<String, String> reasons = new TreeMap<>();
    private final TreeSet<String> unused = new TreeSet<>();
    private final TreeMap<String, Integer> assertions = new TreeMap<>();
    private final Set<String> problems = new LinkedHashSet<>();

    private RelationExceptions() {}

    static RelationExceptions read() {
        RelationExceptions read = new RelationExceptions();
        try (InputStream in = RelationExceptions.class.getResourceAsStream(FILE)) {
            String text = new String(Objects.requireNonNull(in, FILE).readAllBytes(), StandardCharsets.UTF_8);
            for (String line : text.lines().toList()) {
                if (!line.isBlank() && !line.startsWith("#")) {
                    String[] parts = line.split(" \\| ", -1);
                    if (parts.length != 2 || read.reasons.put(parts[0].strip(), parts[1].strip()) != null) {
                        throw new IllegalStateException(FILE + ": " + line);
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        read.unused.addAll(read.reasons.keySet());
        return read;
    }

    /** Records that an operation was skipped because no relation corresponds to it. */
    void notServed(String operation) {
        String what = "op " + operation;
        use(what, reasons.getOrDefault(what, "no relation serves it"), 1);
    }

    /**
     * Records that a case with {@code count} assertions was skipped because a geometry was rejected for
     * {@code problem}.
     */
    void refused(String name, String problem, int count) {
        use(name, problem, count);
    }

    private void use(String what, String problem, int count) {
        String reason = reasons.get(what);
        if (reason == null || !problem.startsWith(reason)) {
            problems.add(what + " is not listed with the reason: " + problem);
            return;
        }
        unused.remove(what);
        assertions.merge(reason, count, Integer::sum);
    }

    /** Returns the number of skipped assertions for each reason. */
    Map<String, Integer> byReason() {
        return assertions;
    }

    /**
     * Returns a message for each skipped item that the file does not list, and for each listed item that was not
     * skipped.
     */
    List<String> problems() {
        List<String> all = new ArrayList<>(problems);
        unused.forEach(what -> all.add(what + " is listed, but it is served and let in"));
        return all;
    }
}
