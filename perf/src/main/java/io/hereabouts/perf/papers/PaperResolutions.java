package io.hereabouts.perf.papers;

import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.world.ResolveCase;
import io.hereabouts.perf.world.ResolveQuery;
import io.hereabouts.perf.world.ResolveRound;
import io.hereabouts.perf.world.ResolveWorlds;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldUnavailableException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs the {@link PaperExperiment}s that measure the time to resolve a neighborhood. The world model in memory and the
 * one in PostGIS take turns.
 */
final class PaperResolutions {

    private static final int MIN_QUERIES = 3;
    private static final double THOUSANDTH = 0.001;
    private static final double SHARE_OF_STAGES = 0.05;

    private final PaperRounds plan;
    private final ResolveWorlds worlds;
    private final ResolveQuery.Source queries;
    private final Progress progress;

    PaperResolutions(PaperRounds plan, ResolveWorlds worlds, ResolveQuery.Source queries, Progress progress) {
        this.plan = plan;
        this.worlds = worlds;
        this.queries = queries;
        this.progress = progress;
    }

    /**
     * Measures the experiment at each value of x. Every round covers all values, so that a longer disturbance is not
     * mistaken for growth.
     */
    List<PaperPoint> measure(PaperExperiment experiment, List<Integer> xs)
            throws SQLException, WorldUnavailableException, UnresolvableException, InterruptedException {
        List<List<ResolveRound>> rounds = new ArrayList<>();
        xs.forEach(x -> rounds.add(new ArrayList<>()));
        for (int r = 0; r <= plan.rounds(); r++) {
            progress.line(plan.round(experiment, r));
            for (int i = 0; i < xs.size(); i++) {
                rounds.get(i).add(round(experiment, xs.get(i)));
            }
        }
        List<PaperPoint> points = new ArrayList<>();
        for (int i = 0; i < xs.size(); i++) {
            List<ResolveRound> all = rounds.get(i);
            List<ResolveRound> counted = all.subList(1, all.size());
            points.add(new PaperPoint(
                    xs.get(i),
                    mode(counted, 0),
                    mode(counted, 1),
                    all.stream().mapToLong(ResolveRound::queries).sum(),
                    all.stream().mapToLong(round -> round.equalAnswers(1)).sum()));
        }
        return points;
    }

    private static PaperPoint.Mode mode(List<ResolveRound> rounds, int candidate) {
        return PaperPoint.Mode.of(
                rounds.stream().map(round -> round.millis(candidate) * 1e3).toList());
    }

    private ResolveRound round(PaperExperiment experiment, int x)
            throws SQLException, WorldUnavailableException, UnresolvableException, InterruptedException {
        boolean stages = experiment == PaperExperiment.STAGES;
        ResolveCase shape = stages ? stages(x) : scope();
        double share = stages ? SHARE_OF_STAGES : x * THOUSANDTH;
        ResolveRound round = new ResolveRound(List.of(worlds.memory(), worlds.postgis()));
        long end = System.nanoTime() + 2L * plan.millis() * 1_000_000;
        for (int i = 0; i < MIN_QUERIES || System.nanoTime() < end; i++) {
            Interrupts.check();
            round.run(queries.next(shape, share));
        }
        return round;
    }

    /**
     * Returns a descriptor with {@code count} stages. The first stage selects the zones in an area. Further stages
     * alternate between the detectors in those zones and the zones around those detectors, so each stage adds about the
     * same work.
     */
    private static ResolveCase stages(int count) {
        String stages = IntStream.range(0, count)
                .mapToObj(i -> (i == 0 ? "{\"references\": [REFERENCE], " : "{\"from\": [" + (i - 1) + "], ")
                        + (i % 2 == 1
                                ? "\"categories\": [\"detector\"], \"where\": {\"relation\": \"coveredBy\"}}"
                                : "\"categories\": [\"zone\"], \"where\": {\"relation\": \""
                                        + (i == 0 ? "coveredBy" : "covers") + "\"}}"))
                .collect(Collectors.joining(", "));
        return new ResolveCase(count + " stages", true, ResolveCase.Kind.AREA, false, stages, count - 1, "");
    }

    private static ResolveCase scope() {
        return new ResolveCase(
                "detectors covered by an area",
                true,
                ResolveCase.Kind.AREA,
                false,
                "{\"references\": [REFERENCE], \"categories\": [\"detector\"], \"where\": {\"relation\": \"coveredBy\"}}",
                0,
                "");
    }
}
