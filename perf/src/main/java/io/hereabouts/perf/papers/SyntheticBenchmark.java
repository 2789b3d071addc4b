package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisServer;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.perf.harness.TemporaryDatabase;
import io.hereabouts.perf.world.CityCopies;
import io.hereabouts.perf.world.ResolveQuery;
import io.hereabouts.perf.world.ResolveWorlds;
import io.hereabouts.resolver.world.UnresolvableException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The experiments of the paper, in memory and in the database, with what must come out as targets: the growth of either
 * mode, and that memory is the faster one everywhere.
 */
public final class SyntheticBenchmark {

    private static final String UNIT = "µs";
    private static final Set<PaperExperiment> OF_RESOLUTION = EnumSet.of(PaperExperiment.STAGES, PaperExperiment.SCOPE);

    private final PaperParameters parameters;
    private final Progress progress;
    private final Result.Builder result;

    private SyntheticBenchmark(PaperParameters parameters, Progress progress, Result.Builder result) {
        this.parameters = parameters;
        this.progress = progress;
        this.result = result;
    }

    /**
     * Measures.
     *
     * @throws MeasurementException if the server refuses something
     */
    public static Result run(PaperParameters parameters, PostgisServer server, Progress progress)
            throws MeasurementException, InterruptedException {
        Result.Builder result = Result.of(parameters.scenario(server));
        SyntheticBenchmark benchmark = new SyntheticBenchmark(parameters, progress, result);
        try {
            benchmark.mappings(server);
            benchmark.resolutions(server);
        } catch (SQLException | WorldUnavailableException | UnresolvableException e) {
            Interrupts.check();
            throw new MeasurementException("paper", e);
        }
        return result.build();
    }

    private void mappings(PostgisServer server) throws MeasurementException, SQLException, InterruptedException {
        List<PaperExperiment> experiments = parameters.experiments().stream()
                .filter(e -> !OF_RESOLUTION.contains(e))
                .toList();
        if (experiments.isEmpty()) {
            return;
        }
        try (TemporaryDatabase database = TemporaryDatabase.create(server);
                Connection connection = database.connect()) {
            PaperMappings mappings = new PaperMappings(parameters, connection, progress);
            for (PaperExperiment experiment : experiments) {
                report(experiment, mappings.measure(experiment, experiment.xs(parameters.most())));
            }
        }
    }

    private void resolutions(PostgisServer server)
            throws MeasurementException, SQLException, WorldUnavailableException, UnresolvableException,
                    InterruptedException {
        List<PaperExperiment> experiments = parameters.experiments().stream()
                .filter(OF_RESOLUTION::contains)
                .toList();
        if (experiments.isEmpty()) {
            return;
        }
        List<PhysicalEntity> entities = CityCopies.of(parameters.seed(), null).entities(parameters.entities());
        try (ResolveWorlds worlds = ResolveWorlds.fill(server, entities, progress)) {
            PaperResolutions resolutions = new PaperResolutions(
                    parameters, worlds, new ResolveQuery.Source(parameters.seed(), entities), progress);
            for (PaperExperiment experiment : experiments) {
                report(experiment, resolutions.measure(experiment, experiment.xs(parameters.most())));
            }
        }
    }

    private void report(PaperExperiment experiment, List<PaperPoint> points) {
        int notSlower = 0;
        for (PaperPoint point : points) {
            String name = String.format(Locale.ROOT, "%s, %,.0f %s", experiment.id(), point.x(), experiment.of());
            Measurement memory = figures(name + ": memory", point.memory());
            Measurement database = figures(name + ": database", point.database());
            Measurement ratio = Measurement.ratio(name + ": database ÷ memory", database, memory);
            result.figure(ratio);
            result.invariant(name + ": right answers", point.checks(), point.right());
            notSlower += ratio.median() > 1 ? 0 : 1;
        }
        growth(experiment, "memory", points, PaperPoint::memory);
        growth(experiment, "database", points, PaperPoint::database);
        result.target(
                new Target(experiment.id() + ": places where the database is not the slower", "places", 0, notSlower));
        result.graph(new Graph(
                experiment.id(),
                experiment.what(),
                experiment.of(),
                UNIT,
                experiment != PaperExperiment.STAGES,
                true,
                List.of(line("memory", points, PaperPoint::memory), line("database", points, PaperPoint::database))));
    }

    /** Adds the times, the rate beside the one that was due, and whether it is less. */
    private Measurement figures(String name, PaperPoint.Mode mode) {
        Measurement micros = new Measurement(name, UNIT, mode.micros());
        result.figure(micros);
        if (mode.due() > 0) {
            Measurement rate = new Measurement(
                    String.format(Locale.ROOT, "%s, of %,d/s", name, mode.due()), "lookups/s", mode.perSecond());
            result.figure(rate);
            if (mode.isSaturated()) {
                result.note(String.format(Locale.ROOT, "%s: SATURATED at %,.0f/s", rate.of(), rate.median()));
            }
        }
        return micros;
    }

    /** Says which curve it is, and makes a target of that it is one of those that it must be. */
    private void growth(
            PaperExperiment experiment,
            String mode,
            List<PaperPoint> points,
            Function<PaperPoint, PaperPoint.Mode> times) {
        Fit fit = Fit.best(points.stream()
                .flatMap(p -> times.apply(p).micros().stream().map(y -> new Fit.Point(p.x(), y)))
                .toList());
        String expected = experiment.expected().stream().map(Shape::title).collect(Collectors.joining(" or "));
        result.note(String.format(
                Locale.ROOT,
                "%s, %s: %s, %.3g + %.3g · %s",
                experiment.id(),
                mode,
                fit.shape().title(),
                fit.intercept(),
                fit.slope(),
                fit.shape() == Shape.LOGARITHMIC ? "ln x" : "x"));
        result.target(new Target(
                experiment.id() + ", " + mode + ": curves other than " + expected,
                "curves",
                0,
                experiment.expected().contains(fit.shape()) ? 0 : 1));
    }

    private static Graph.Line line(String mode, List<PaperPoint> points, Function<PaperPoint, PaperPoint.Mode> times) {
        return new Graph.Line(
                mode,
                points.stream().map(PaperPoint::x).toList(),
                points.stream()
                        .map(p -> new Measurement(mode, "", times.apply(p).micros()).median())
                        .toList());
    }
}
