package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisServer;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.perf.harness.TemporaryDatabase;
import io.hereabouts.perf.route.FixedRateRun;
import io.hereabouts.perf.world.CityCopies;
import io.hereabouts.perf.world.ResolveCase;
import io.hereabouts.perf.world.ResolveQuery;
import io.hereabouts.perf.world.ResolveWorlds;
import io.hereabouts.resolver.world.UnresolvableException;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.schemas.kafka.KafkaConnection;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Filter time over time, from the first publication of a process that has compiled nothing yet: detectors and roads of
 * Berlin publish, neighborhoods are what intersects areas of the city. First in memory, then in a database; last
 * the same publications go through Kafka and a router.
 */
public final class BerlinBenchmark {

    private static final int MILLIS = 1_000;
    private static final int DRAWN = 50_000;
    private static final double LEAST_SHARE = 0.0005;
    private static final double MOST_SHARE = 0.01;
    private static final ResolveCase IN_AN_AREA = new ResolveCase(
            "detectors and roads in an area",
            true,
            ResolveCase.Kind.AREA,
            false,
            "{\"references\": [REFERENCE], \"categories\": [\"detector\", \"road\"], \"where\": {\"relation\": \"intersects\"}}",
            0,
            "");

    private BerlinBenchmark() {}

    /**
     * Measures.
     *
     * @param kafka the one to use; empty: one is started
     * @throws MeasurementException if the data cannot be read, is too little, or a server refuses something
     */
    public static Result run(
            RealParameters parameters, PostgisServer server, Optional<KafkaConnection> kafka, Progress progress)
            throws MeasurementException, InterruptedException {
        Result.Builder result = Result.of(parameters.scenario(server));
        Random random = new Random(parameters.seed());
        try {
            Map<NeighborhoodId, List<EntityId>> neighborhoods = resolve(parameters, server, random, progress);
            List<EntityId> publishers = publishers(neighborhoods, parameters.publishers(), random);
            FixedRateRun work = new FixedRateRun(
                    parameters.seed(),
                    neighborhoods,
                    IntStream.range(0, DRAWN)
                            .mapToObj(i -> publishers.get(random.nextInt(publishers.size())))
                            .toList(),
                    parameters.rate(),
                    parameters.seconds());
            long equal = lookUp(work, publishers, server, progress, result);
            result.invariant("publishers with equal answers", parameters.publishers(), equal);
            work.measure(kafka, progress, result);
        } catch (SQLException | WorldUnavailableException | UnresolvableException e) {
            Interrupts.check();
            throw new MeasurementException("real", e);
        }
        return result.build();
    }

    /** Adds the figures of both modes; for how many publishers they find the same. */
    private static long lookUp(
            FixedRateRun work,
            List<EntityId> publishers,
            PostgisServer server,
            Progress progress,
            Result.Builder result)
            throws MeasurementException, InterruptedException, SQLException {
        try (TemporaryDatabase database = TemporaryDatabase.create(server);
                Connection connection = database.connect();
                IndexMapping index = new IndexMapping(MappingCase.NONE);
                PairTable table = PairTable.fill(connection, "pair", MappingCase.NONE)) {
            for (Map.Entry<NeighborhoodId, List<EntityId>> each :
                    work.neighborhoods().entrySet()) {
                index.add(each.getKey(), each.getValue());
                table.add(each.getKey(), each.getValue());
            }
            TemporaryDatabase.execute(connection, "VACUUM ANALYZE pair");
            List<PacedLookups.Pace> memory = measure("memory", index, work, progress);
            report(result, work.rate(), memory, measure("database", table, work, progress));
            long equal = 0;
            for (EntityId publisher : publishers) {
                equal += Arrays.equals(sorted(index, publisher), sorted(table, publisher)) ? 1 : 0;
            }
            return equal;
        }
    }

    private static long[] sorted(FilterMapping mapping, EntityId publisher) throws SQLException {
        long[] handles = mapping.handles(publisher);
        Arrays.sort(handles);
        return handles;
    }

    /** Neighborhoods that are not empty, with their entities. */
    private static Map<NeighborhoodId, List<EntityId>> resolve(
            RealParameters parameters, PostgisServer server, Random random, Progress progress)
            throws MeasurementException, InterruptedException, SQLException, WorldUnavailableException,
                    UnresolvableException {
        progress.line("reading the city");
        List<PhysicalEntity> city =
                CityCopies.of(parameters.seed(), parameters.data()).one();
        Map<NeighborhoodId, List<EntityId>> neighborhoods = new LinkedHashMap<>();
        try (ResolveWorlds worlds = ResolveWorlds.fill(server, city, progress)) {
            ResolveQuery.Source questions = new ResolveQuery.Source(parameters.seed(), city);
            progress.line("resolving");
            while (neighborhoods.size() < parameters.neighborhoods()) {
                Interrupts.check();
                double share = LEAST_SHARE + (MOST_SHARE - LEAST_SHARE) * random.nextDouble();
                List<EntityId> of = worlds.memory().resolve(questions.next(IN_AN_AREA, share)).stream()
                        .map(id -> EntityId.of(String.valueOf(id)))
                        .toList();
                if (!of.isEmpty()) {
                    neighborhoods.put(MappingCase.neighborhood(neighborhoods.size()), of);
                }
            }
        }
        return neighborhoods;
    }

    /** So many of the entities that are in a neighborhood. */
    private static List<EntityId> publishers(
            Map<NeighborhoodId, List<EntityId>> neighborhoods, int count, Random random) throws MeasurementException {
        Set<String> anywhere = new TreeSet<>();
        neighborhoods.values().forEach(entities -> entities.forEach(id -> anywhere.add(id.value())));
        if (anywhere.size() < count) {
            throw new MeasurementException(
                    "only " + anywhere.size() + " entities are in a neighborhood, fewer than " + count + " publishers");
        }
        List<String> shuffled = new ArrayList<>(anywhere);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, count).stream().map(EntityId::of).toList();
    }

    /** Second by second. */
    private static List<PacedLookups.Pace> measure(
            String mode, FilterMapping mapping, FixedRateRun work, Progress progress)
            throws SQLException, InterruptedException {
        progress.line(mode + ": " + work.seconds() + " s");
        List<PacedLookups.Pace> paces = new ArrayList<>();
        for (int second = 0; second < work.seconds(); second++) {
            Interrupts.check();
            paces.add(PacedLookups.run(mapping, work.publishers(), work.rate(), MILLIS));
        }
        return paces;
    }

    private static void report(
            Result.Builder result, int due, List<PacedLookups.Pace> memory, List<PacedLookups.Pace> database) {
        Measurement inMemory = figures(result, "memory", due, memory);
        Measurement inDatabase = figures(result, "database", due, database);
        Measurement ratio = Measurement.ratio("filter time, memory ÷ database", inMemory, inDatabase);
        double made = memory.stream()
                .mapToDouble(PacedLookups.Pace::perSecond)
                .average()
                .orElseThrow();
        result.figure(ratio)
                .target(Target.atMost(1, ratio))
                .target(new Target(
                        "publications that memory left behind, of those that were due",
                        "%",
                        100 * PacedLookups.MOST_LEFT_OUT,
                        100 * (1 - made / due)));
        result.note(String.format(Locale.ROOT, "%d values: the seconds from the first publication on", memory.size()));
        List<Double> seconds = IntStream.rangeClosed(1, memory.size())
                .mapToObj(s -> (double) s)
                .toList();
        result.graph(new Graph(
                "seconds",
                "filter time in Berlin",
                "seconds from the start",
                "µs",
                false,
                true,
                List.of(
                        new Graph.Line("memory", seconds, inMemory.rounds()),
                        new Graph.Line("database", seconds, inDatabase.rounds()))));
    }

    /** Adds filter time and rate of a mode; the filter time. */
    private static Measurement figures(Result.Builder result, String mode, int due, List<PacedLookups.Pace> seconds) {
        Measurement micros = new Measurement(
                "filter time, " + mode,
                "µs",
                seconds.stream().map(PacedLookups.Pace::micros).toList());
        result.figure(micros)
                .figure(new Measurement(
                        "filter time, " + mode + ", first second",
                        "µs",
                        micros.rounds().subList(0, 1)))
                .figure(new Measurement(
                        String.format(Locale.ROOT, "rate, %s, of %,d/s", mode, due),
                        "publications/s",
                        seconds.stream().map(PacedLookups.Pace::perSecond).toList()));
        return micros;
    }
}
