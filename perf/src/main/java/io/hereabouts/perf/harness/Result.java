package io.hereabouts.perf.harness;

import java.util.ArrayList;
import java.util.List;

/**
 * The outcome of one benchmark run. Immutable.
 *
 * @param notes lines of text that a reader needs in order to interpret the figures
 * @param figures the measured values
 * @param invariants the correctness checks; if one is violated, the figures are void
 * @param limits the figures that have an upper limit
 * @param graphs the line charts for {@code --plot}, which are not part of the JSON
 */
public record Result(
        Scenario scenario,
        Environment environment,
        List<String> notes,
        List<Measurement> figures,
        List<Invariant> invariants,
        List<Limit> limits,
        List<Graph> graphs) {

    public Result {
        notes = List.copyOf(notes);
        figures = List.copyOf(figures);
        invariants = List.copyOf(invariants);
        limits = List.copyOf(limits);
        graphs = List.copyOf(graphs);
    }

    /**
     * Returns a builder for a result of this scenario, with the current machine, time and commit as its environment.
     */
    public static Builder of(Scenario scenario) {
        return new Builder(scenario, Environment.here());
    }

    public boolean invariantsHold() {
        return invariants.stream().allMatch(Invariant::holds);
    }

    public boolean isWithinLimits() {
        return limits.stream().allMatch(Limit::met);
    }

    /** Collects the parts of a result while a benchmark runs. Not thread-safe. */
    public static final class Builder {
        private final Scenario scenario;
        private final Environment environment;
        private final List<String> notes = new ArrayList<>();
        private final List<Measurement> figures = new ArrayList<>();
        private final List<Invariant> invariants = new ArrayList<>();
        private final List<Limit> limits = new ArrayList<>();
        private final List<Graph> graphs = new ArrayList<>();

        private Builder(Scenario scenario, Environment environment) {
            this.scenario = scenario;
            this.environment = environment;
        }

        public Builder note(String line) {
            notes.add(line);
            return this;
        }

        public Builder figure(Measurement figure) {
            figures.add(figure);
            return this;
        }

        public Builder invariant(String of, long expected, long actual) {
            invariants.add(new Invariant(of, expected, actual));
            return this;
        }

        public Builder limit(Limit limit) {
            limits.add(limit);
            return this;
        }

        public Builder graph(Graph graph) {
            graphs.add(graph);
            return this;
        }

        public Result build() {
            return new Result(scenario, environment, notes, figures, invariants, limits, graphs);
        }
    }
}
