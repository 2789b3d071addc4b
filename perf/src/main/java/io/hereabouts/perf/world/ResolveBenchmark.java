package io.hereabouts.perf.world;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisOptions;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldUnavailableException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf world resolve}, which measures the time to resolve a neighborhood. The world model in memory,
 * the world model in PostGIS, and hand-written SQL on the same tables take turns with the same queries. All three must
 * give the same answers.
 */
@Command(
        name = "resolve",
        description = {
            "Measures the time to resolve a neighborhood.",
            "Resolves in memory and in PostGIS. The baseline is hand-written SQL on the same tables. All"
                    + " results must be equal."
        },
        footer = "hereabouts perf world resolve --entities 10000,100000")
final class ResolveBenchmark extends Benchmark {

    private static final double MAX_TIMES_SQL = 1.1;
    private static final double MAX_TIMES_FASTER = 1;
    private static final List<String> CANDIDATES = List.of("memory", "PostGIS", "SQL");
    private static final int MEMORY = 0;
    private static final int POSTGIS = 1;
    private static final int SQL = 2;
    private static final int WARM_UP_TURNS = 4;

    @Mixin
    private PostgisOptions postgis;

    @Option(names = "--entities", split = ",", description = "sizes of the world")
    @Range(min = 1_000, max = 2_000_000)
    private List<Integer> sizes = List.of(10_000, 100_000);

    @Option(names = "--warm-up", description = "seconds per world before the first round")
    @Range(min = 0, max = 3_600)
    private int warmUp = 30;

    @Option(names = "--rounds", description = "rounds after the warm-up")
    @Range(max = 100)
    private int rounds = 3;

    @Option(names = "--queries", description = "queries per case and round; a quarter for large cases")
    @Range(max = 10_000)
    private int queries = 40;

    @Option(names = "--data", description = "directory with the data of Berlin; default: generated cities")
    private @Nullable Path data;

    @Override
    protected Map<String, String> parameters() {
        if (data != null && !Files.isDirectory(data)) {
            throw new IllegalArgumentException("--data " + data + ": no such directory");
        }
        return Map.of("city", data == null ? "generated" : "Berlin");
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        CityCopies cities = CityCopies.of(seed, data);
        for (int n : sizes) {
            String size = String.format(Locale.ROOT, "%,d", n);
            progress.line(size + " entities: writing");
            List<PhysicalEntity> entities = cities.entities(n);
            try (ResolveWorlds worlds = ResolveWorlds.fill(postgis.server(), entities, progress)) {
                if (n == sizes.get(0)) {
                    result.note(worlds.versions() + "; a time is the median of a round's queries");
                }
                measure(size, entities, worlds, result);
            } catch (SQLException | WorldUnavailableException | UnresolvableException e) {
                Interrupts.check();
                throw new MeasurementException("cannot resolve a neighborhood", e);
            }
        }
    }

    private void measure(String size, List<PhysicalEntity> entities, ResolveWorlds worlds, Result.Builder result)
            throws SQLException, WorldUnavailableException, UnresolvableException, InterruptedException {
        List<ResolveCandidate> candidates = List.of(worlds.memory(), worlds.postgis(), worlds.sql());
        ResolveQuery.Source source = new ResolveQuery.Source(seed, entities);
        Map<ResolveCase, List<ResolveRound>> counted = new LinkedHashMap<>();
        progress.line(size + ": warm-up");
        List<ResolveRound> all = new ArrayList<>(List.of(warmUp(candidates, entities)));
        for (int r = 1; r <= rounds; r++) {
            progress.line(size + ": round " + r + " of " + rounds);
            for (ResolveCase shape : ResolveCases.ALL) {
                ResolveRound round = new ResolveRound(candidates);
                for (int q = 0; q < (shape.large() ? Math.max(1, queries / 4) : queries); q++) {
                    Interrupts.check();
                    round.run(source.next(shape));
                }
                all.add(round);
                counted.computeIfAbsent(shape, x -> new ArrayList<>()).add(round);
            }
        }
        all.forEach(round -> round.differences().forEach(progress::line));
        counted.forEach((shape, measured) -> report(size, shape, measured, result));
        for (int i : new int[] {POSTGIS, SQL}) {
            int candidate = i;
            result.invariant(
                    size + ": answers of " + CANDIDATES.get(i) + " as in memory",
                    all.stream().mapToLong(ResolveRound::queries).sum(),
                    all.stream()
                            .mapToLong(round -> round.equalAnswers(candidate))
                            .sum());
        }
    }

    /** Runs the cases in turn, each for the same time, so that the fast cases run often enough for the JIT compiler. */
    private ResolveRound warmUp(List<ResolveCandidate> candidates, List<PhysicalEntity> entities)
            throws SQLException, WorldUnavailableException, UnresolvableException, InterruptedException {
        ResolveQuery.Source source = new ResolveQuery.Source(~seed, entities);
        ResolveRound round = new ResolveRound(candidates);
        int turns = WARM_UP_TURNS * ResolveCases.ALL.size();
        for (int turn = 0; turn < turns; turn++) {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUp) / turns;
            do {
                Interrupts.check();
                round.run(source.next(ResolveCases.ALL.get(turn % ResolveCases.ALL.size())));
            } while (System.nanoTime() - end < 0);
        }
        return round;
    }

    private void report(String size, ResolveCase shape, List<ResolveRound> measured, Result.Builder result) {
        String name = size + ", " + shape.name();
        List<Measurement> millis = IntStream.range(0, CANDIDATES.size())
                .mapToObj(i ->
                        Measurement.each(name + ": " + CANDIDATES.get(i), "ms", measured, round -> round.millis(i)))
                .toList();
        Measurement faster = Measurement.each(
                name + ": the faster in the database",
                "ms",
                measured,
                round -> Math.min(round.millis(POSTGIS), round.millis(SQL)));
        Measurement againstSql = Measurement.ratio(name + ": PostGIS ÷ SQL", millis.get(POSTGIS), millis.get(SQL));
        Measurement inMemory = Measurement.ratio(name + ": memory ÷ the faster", millis.get(MEMORY), faster);
        result.figure(Measurement.each(name + ": size", "entities", measured, ResolveRound::entitiesPerAnswer));
        millis.forEach(result::figure);
        result.figure(againstSql).figure(inMemory);
        if (!shape.metres()) {
            result.target(Target.atMost(MAX_TIMES_SQL, againstSql));
        }
        result.target(Target.atMost(MAX_TIMES_FASTER, inMemory));
    }
}
