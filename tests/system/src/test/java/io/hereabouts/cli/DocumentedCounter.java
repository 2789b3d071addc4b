package io.hereabouts.cli;

import io.micrometer.core.instrument.Tags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A counter of an edge, a resolver or a router, with a set of tags that the reference documentation lists for it. */
record DocumentedCounter(String name, Tags tags) {

    static final Path PAGE = Path.of("../../docs/reference/metrics.md");

    static List<DocumentedCounter> all() throws IOException {
        String page = Files.readString(PAGE).replace("\n  ", " ");
        List<DocumentedCounter> all = new ArrayList<>();
        find("`(hereabouts\\.(?:edge|resolver|router)[\\w.]+)` \\(counter(?:; `(\\w+)`: ([\\w, ]+))?", page)
                .forEach(counter -> {
                    all.add(new DocumentedCounter(counter.group(1), Tags.empty()));
                    if (counter.group(2) != null) {
                        find("\\w+", counter.group(3))
                                .forEach(value -> all.add(new DocumentedCounter(
                                        counter.group(1), Tags.of(counter.group(2), value.group()))));
                    }
                });
        return all;
    }

    private static Stream<MatchResult> find(String pattern, String text) {
        return Pattern.compile(pattern).matcher(text).results();
    }
}
