package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.edges.EdgeOptions;
import io.hereabouts.edgeapi.DerivedReport;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.rules.guess.Preview;
import io.hereabouts.rules.guess.RuleGuess;
import io.hereabouts.runtime.http.HttpStatusException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hint of {@code doctor} about messages that arrive without an entity. It is never a failure, because plain MQTT
 * needs no entities. Stateless.
 */
final class DevicesCheck {

    private static final String NAME = "devices";
    private static final int MAX_SHOWN = 20;

    private DevicesCheck() {}

    /** Asks the edges for such messages. Returns empty if they have none. */
    static Optional<Check> run(Edges edges) {
        long begin = System.nanoTime();
        List<RuleGuess> guesses;
        try {
            guesses = RuleGuess.of(edges.unrecognized().items());
        } catch (HttpStatusException e) {
            return Optional.of(Check.skipped(NAME, EdgeOptions.advised(e)));
        }
        return guesses.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Check(NAME, Check.State.HINT, describe(guesses), (System.nanoTime() - begin) / 1_000_000));
    }

    /** Returns a warning for each publish rule that leaves out items or misses a value on an edge. */
    static List<Check> problems(Edges edges) {
        try {
            return edges.summaries().stream()
                    .flatMap(edge -> edge.ruleProblems().stream()
                            .map(problem ->
                                    "on edge " + edge.id() + ", the rule " + problem.name() + " " + problem.text()))
                    .map(detail -> new Check("publish", Check.State.WARNING, detail, 0))
                    .toList();
        } catch (HttpStatusException reportedByRun) {
            return List.of();
        }
    }

    /** Returns one line of advice, followed by YAML that can be pasted below {@code publish}. Drafts are comments. */
    static String describe(List<RuleGuess> guesses) {
        List<String> lines = new ArrayList<>();
        lines.add("some messages have no entity; if they come from devices, add these rules to 'publish':");
        for (RuleGuess guess : guesses.subList(0, Math.min(guesses.size(), MAX_SHOWN))) {
            SampleMessage message = guess.samples().get(0).message();
            Preview preview = guess.samples().get(0).preview();
            lines.add((guess.refusal() == null ? "  - " : "  # - ") + guess.yaml());
            Stream.of(
                            Stream.ofNullable(guess.refusal()),
                            Stream.of(Plural.of(guess.messages(), "message", "messages") + ", such as one on "
                                    + message.topic() + " from client " + message.client() + "."),
                            values(preview).stream(),
                            Stream.ofNullable(preview.derived()).flatMap(DevicesCheck::derived),
                            preview.problems().stream(),
                            guess.doubts().stream())
                    .flatMap(sentences -> sentences)
                    .forEach(sentence -> lines.add("    # " + printable(sentence)));
        }
        if (guesses.size() > MAX_SHOWN) {
            lines.add("  # The console lists " + Plural.of(guesses.size() - MAX_SHOWN, "more rule.", "more rules."));
        }
        return String.join(System.lineSeparator(), lines);
    }

    private static Stream<String> derived(DerivedReport report) {
        return Stream.concat(
                report.publications().stream()
                        .limit(1)
                        .map(first -> "The rule derives " + Plural.of(report.count(), "publication", "publications")
                                + ", such as " + first.payload() + " on " + first.topic() + "."),
                report.problems().stream().limit(1).map(problem -> "The rule leaves out " + problem + "."));
    }

    private static Optional<String> values(Preview preview) {
        String values = Stream.of(
                        Optional.ofNullable(preview.entity()).map(id -> "the entity " + id),
                        Optional.ofNullable(preview.position()).map(position -> "the position " + position),
                        Optional.ofNullable(preview.accuracy()).map(meters -> "the accuracy " + meters + " m"),
                        Optional.ofNullable(preview.time()).map(time -> "the time " + time))
                .flatMap(Optional::stream)
                .collect(Collectors.joining("; "));
        return values.isEmpty() ? Optional.empty() : Optional.of("The rule reads " + values + ".");
    }

    /** Replaces the characters with which a publisher could control the terminal, or end a comment in YAML. */
    private static String printable(String text) {
        return text.replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?");
    }
}
