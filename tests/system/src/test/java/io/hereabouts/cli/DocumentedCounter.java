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

    private static final String WORD = "`([a-z_]+)`";

    static List<DocumentedCounter> all() throws IOException {
        String page =
                Files.readString(Path.of("../../docs/reference/metrics.md")).replace("\n  ", " ");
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
        for (String qos : List.of("0", "1", "2")) {
            reasons(page, "Drop reasons")
                    .forEach(reason ->
                            all.add(new DocumentedCounter("hereabouts.edge.dropped", reason.and("qos", qos))));
        }
        reasons(page, "Resolver")
                .forEach(reason -> all.add(new DocumentedCounter("hereabouts.resolver.dropped", reason)));
        reasons(page, "Router").forEach(reason -> all.add(new DocumentedCounter("hereabouts.router.dropped", reason)));
        find("(?m)^- " + WORD + ": (.*)", section(page, "Refusal reasons")).forEach(packet -> find(
                        WORD, packet.group(2))
                .forEach(reason -> all.add(new DocumentedCounter(
                        "hereabouts.edge.refused", Tags.of("packet", packet.group(1), "reason", reason.group(1))))));
        return all;
    }

    /** Returns a {@code reason} tag for each value in the first column of the table under this heading. */
    private static Stream<Tags> reasons(String page, String heading) {
        return find("(?m)^\\| ([^|]+)", section(page, heading))
                .skip(1)
                .flatMap(cell -> find(WORD, cell.group(1)))
                .map(reason -> Tags.of("reason", reason.group(1)));
    }

    private static String section(String page, String heading) {
        return find("(?s)# " + heading + "\n(.*?)\n#", page)
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private static Stream<MatchResult> find(String pattern, String text) {
        return Pattern.compile(pattern).matcher(text).results();
    }
}
