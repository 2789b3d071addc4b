package io.hereabouts.perf.world;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisServer;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.resolver.world.UnresolvableException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * What it costs to resolve a neighborhood: the world in memory, the world in PostGIS, and SQL written for the case on the
 * same tables take turns with the same references. All three have to give the same answer.
 */
public final class ResolveBenchmark {

    private static final double MOST_TIMES_SQL = 1.1;
    private static final double MOST_TIMES_FASTER = 1;
    private static final List<String> CONTENDERS = List.of("memory", "PostGIS", "SQL");
    private static final int MEMORY = 0;
    private static final int POSTGIS = 1;
    private static final int SQL = 2;
    private static final int WARM_UP_TURNS = 4;

    private final ResolveParameters parameters;
    private final Progress progress;
    private final Result.Builder result;

    private ResolveBenchmark(ResolveParameters parameters, Progress progress, Result.Builder result) {
        this.parameters = parameters;
        this.progress = progress;
        this.result = result;
    }

    /**
     * Measures.
     *
     * @throws MeasurementException if the server refuses something, or the city's data cannot be read
     */
    public static Result run(ResolveParameters parameters, PostgisServer server, Progress progress)
            throws MeasurementException, InterruptedException {
        Result.Builder result = Result.of(parameters.scenario(server));
        ResolveBenchmark benchmark = new ResolveBenchmark(parameters, progress, result);
        CityCopies cities = CityCopies.of(parameters.seed(), parameters.data());
        for (int n : parameters.entities()) {
            String size = String.format(Locale.ROOT, "%,d", n);
            progress.line(size + " entities: writing");
            List<PhysicalEntity> entities = cities.entities(n);
            try (ResolveWorlds worlds = ResolveWorlds.fill(server, entities, progress)) {
                if (n == parameters.entities().get(0)) {
                    result.note(worlds.versions() + "; a time is the median of a round's questions");
                }
                benchmark.measure(size, entities, worlds);
            } catch (SQLException | WorldUnavailableException | UnresolvableException e) {
                Interrupts.check();
                throw new MeasurementException("resolve", e);
            }
        }
        return result.build();
    }

    private void measure(String size, List<PhysicalEntity> entities, ResolveWorlds worlds)
            throws SQLException, WorldUnavailableException, UnresolvableException, InterruptedException {
        List<ResolveCandidate> candidates = List.of(worlds.memory(), worlds.postgis(), worlds.sql());
        ResolveQuery.Source questions = new ResolveQuery.Source(parameters.seed(), entities);
        Map<ResolveCase, List<ResolveRound>> counted = new LinkedHashMap<>();
        progress.line(size + ": warm-up");
        List<ResolveRound> all = new ArrayList<>(List.of(warmUp(candidates, entities)));
        for (int r = 1; r <= parameters.rounds(); r++) {
            progress.line(size + ": round " + r + " of " + parameters.rounds());
            for (ResolveCase shape : ResolveCases.ALL) {
                ResolveRound round = new ResolveRound(candidates);
                for (int q = 0; q < parameters.queries(shape); q++) {
                    Interrupts.check();
                    round.ask(questions.next(shape));
                }
                all.add(round);
                counted.computeIfAbsent(shape, x -> new ArrayList<>()).add(round);
            }
        }
        all.forEach(round -> round.differences().forEach(progress::line));
        counted.forEach((shape, rounds) -> report(size, shape, rounds));
        for (int i : new int[] {POSTGIS, SQL}) {
            int candidate = i;
            result.invariant(
                    size + ": answers of " + CONTENDERS.get(i) + " as in memory",
                    all.stream().mapToLong(ResolveRound::questions).sum(),
                    all.stream()
                            .mapToLong(round -> round.equalAnswers(candidate))
                            .sum());
        }
    }

    /** Gives each case the same time, in turns, so that the short ones come often enough to be compiled. */
    private ResolveRound warmUp(List<ResolveCandidate> candidates, List<PhysicalEntity> entities)
            throws SQLException, WorldUnavailableException, UnresolvableException, InterruptedException {
        ResolveQuery.Source questions = new ResolveQuery.Source(~parameters.seed(), entities);
        ResolveRound round = new ResolveRound(candidates);
        int turns = WARM_UP_TURNS * ResolveCases.ALL.size();
        for (int turn = 0; turn < turns; turn++) {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(parameters.warmUp()) / turns;
            do {
                Interrupts.check();
                round.ask(questions.next(ResolveCases.ALL.get(turn % ResolveCases.ALL.size())));
            } while (System.nanoTime() - end < 0);
        }
        return round;
    }

    private void report(String size, ResolveCase shape, List<ResolveRound> rounds) {
        String name = size + ", " + shape.name();
        List<Measurement> millis = IntStream.range(0, CONTENDERS.size())
                .mapToObj(i -> new Measurement(
                        name + ": " + CONTENDERS.get(i),
                        "ms",
                        rounds.stream().map(round -> round.millis(i)).toList()))
                .toList();
        Measurement faster = new Measurement(
                name + ": the faster in the database",
                "ms",
                rounds.stream()
                        .map(round -> Math.min(round.millis(POSTGIS), round.millis(SQL)))
                        .toList());
        Measurement againstSql = Measurement.ratio(name + ": PostGIS ÷ SQL", millis.get(POSTGIS), millis.get(SQL));
        Measurement inMemory = Measurement.ratio(name + ": memory ÷ the faster", millis.get(MEMORY), faster);
        result.figure(new Measurement(
                name + ": size",
                "entities",
                rounds.stream().map(ResolveRound::entitiesAnAnswer).toList()));
        millis.forEach(result::figure);
        result.figure(againstSql).figure(inMemory);
        if (!shape.metres()) {
            result.target(Target.atMost(MOST_TIMES_SQL, againstSql));
        }
        result.target(Target.atMost(MOST_TIMES_FASTER, inMemory));
    }
}
