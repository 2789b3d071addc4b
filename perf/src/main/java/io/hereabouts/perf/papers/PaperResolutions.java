package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/**
 * Runs the {@link PaperExperiment}s that measure the time to resolve a neighborhood. The world model in memory and the
 * one in PostGIS take turns.
 */
final class PaperResolutions {

    private static final int MIN_QUERIES = 3;
    private static final double THOUSANDTH = 0.001;
    private static final double SHARE_OF_STAGES = 0.05;
    private static final String DETECTORS_IN_AREA = """
            {"stages": [{"references": [%s], "categories": ["detector"], "where": {"relation": "coveredBy"}}]}""";

    private final PaperRounds plan;
    private final ResolveWorlds worlds;
    private final RandomAreas areas;
    private final Progress progress;

    /**
     * The result of one round at one value of x.
     *
     * @param memoryMicros the median time of a query in memory
     * @param databaseMicros the median time of a query in PostGIS
     * @param equalAnswers the number of queries for which both world models found the same entities
     */
    private record Round(double memoryMicros, double databaseMicros, int queries, int equalAnswers) {}

    PaperResolutions(PaperRounds plan, ResolveWorlds worlds, RandomAreas areas, Progress progress) {
        this.plan = plan;
        this.worlds = worlds;
        this.areas = areas;
        this.progress = progress;
    }

    /**
     * Measures the experiment at each value of x. Every round covers all values, so that a longer disturbance is not
     * mistaken for growth.
     */
    List<PaperPoint> measure(PaperExperiment experiment, List<Integer> xs)
            throws WorldUnavailableException, UnresolvableException, InterruptedException {
        List<List<Round>> rounds = new ArrayList<>();
        xs.forEach(x -> rounds.add(new ArrayList<>()));
        for (int r = 0; r <= plan.rounds(); r++) {
            progress.line(plan.round(experiment, r));
            for (int i = 0; i < xs.size(); i++) {
                rounds.get(i).add(round(experiment, xs.get(i)));
            }
        }
        List<PaperPoint> points = new ArrayList<>();
        for (int i = 0; i < xs.size(); i++) {
            List<Round> all = rounds.get(i);
            List<Round> counted = all.subList(1, all.size());
            points.add(new PaperPoint(
                    xs.get(i),
                    mode(counted, Round::memoryMicros),
                    mode(counted, Round::databaseMicros),
                    all.stream().mapToLong(Round::queries).sum(),
                    all.stream().mapToLong(Round::equalAnswers).sum()));
        }
        return points;
    }

    private static PaperPoint.Mode mode(List<Round> rounds, ToDoubleFunction<Round> micros) {
        return PaperPoint.Mode.of(rounds.stream().mapToDouble(micros).boxed().toList());
    }

    private Round round(PaperExperiment experiment, int x)
            throws WorldUnavailableException, UnresolvableException, InterruptedException {
        Histogram memoryNanos = new Histogram(3);
        Histogram databaseNanos = new Histogram(3);
        int queries = 0;
        int equalAnswers = 0;
        long end = System.nanoTime() + 2L * plan.millis() * 1_000_000;
        while (queries < MIN_QUERIES || System.nanoTime() < end) {
            Interrupts.check();
            NeighborhoodDescriptor descriptor = ResolveWorlds.parse(
                    experiment == PaperExperiment.STAGES
                            ? stages(x, areas.next(SHARE_OF_STAGES))
                            : DETECTORS_IN_AREA.formatted(areas.next(x * THOUSANDTH)));
            Set<EntityId> inMemory = resolve(worlds.memory(), descriptor, memoryNanos);
            Set<EntityId> inDatabase = resolve(worlds.postgis(), descriptor, databaseNanos);
            queries++;
            equalAnswers += inMemory.equals(inDatabase) ? 1 : 0;
        }
        return new Round(
                memoryNanos.getValueAtPercentile(50) / 1e3,
                databaseNanos.getValueAtPercentile(50) / 1e3,
                queries,
                equalAnswers);
    }

    /** Returns the entities of the neighborhood, and records in {@code nanos} how long the world model has taken. */
    private static Set<EntityId> resolve(WorldModel world, NeighborhoodDescriptor descriptor, Histogram nanos)
            throws WorldUnavailableException, UnresolvableException {
        long begin = System.nanoTime();
        List<EntityId> entities = world.resolve(descriptor).selected();
        nanos.recordValue(System.nanoTime() - begin);
        return Set.copyOf(entities);
    }

    /**
     * Returns a descriptor with {@code count} stages. The first stage selects the zones in an area. Further stages
     * alternate between the detectors in those zones and the zones around those detectors, so each stage adds about the
     * same work.
     */
    private static String stages(int count, String area) {
        String stages = IntStream.range(0, count)
                .mapToObj(i -> (i == 0 ? "{\"references\": [" + area + "], " : "{\"from\": [" + (i - 1) + "], ")
                        + (i % 2 == 1
                                ? "\"categories\": [\"detector\"], \"where\": {\"relation\": \"coveredBy\"}}"
                                : "\"categories\": [\"zone\"], \"where\": {\"relation\": \""
                                        + (i == 0 ? "coveredBy" : "covers") + "\"}}"))
                .collect(Collectors.joining(", "));
        return "{\"stages\": [" + stages + "], \"select\": [" + (count - 1) + "]}";
    }
}
