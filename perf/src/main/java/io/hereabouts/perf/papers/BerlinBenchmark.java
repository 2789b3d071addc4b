package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Graph;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.PostgisOptions;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.TemporaryDatabase;
import io.hereabouts.perf.route.FixedRateRun;
import io.hereabouts.perf.route.KafkaOptions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf papers berlin}, which repeats the real-world experiment of the spaPS paper. Detectors and
 * roads of Berlin publish, and each neighborhood consists of the entities that intersect an area of the city.
 *
 * <p>The benchmark measures the <em>filter time</em>, the time to find the neighborhoods of a publication. It does so
 * second by second from a cold start, first in memory and then in a database. Finally the same publications go through
 * Kafka and a router.
 */
@Command(
        name = "berlin",
        description = {
            "Repeats the experiment of spaPS with real data of Berlin.",
            "Measures the filter time for each second, in the index of a router and in a database table."
                    + " Then the same publications are sent through Kafka and a router."
        },
        footer = "hereabouts perf papers berlin --data data/berlin")
final class BerlinBenchmark extends Benchmark {

    private static final int MILLIS = 1_000;
    private static final int DRAWN = 50_000;

    @Mixin
    private PostgisOptions postgis;

    @Mixin
    private KafkaOptions kafkaOptions;

    @Mixin
    private BerlinOptions berlin;

    @Option(names = "--seconds", description = "duration of each mode")
    @Range(max = 3_600)
    private int duration = 30;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        Random random = new Random(seed);
        BerlinOptions.Workload workload = berlin.workload(seed, progress);
        Map<NeighborhoodId, List<EntityId>> neighborhoods = new LinkedHashMap<>();
        workload.neighborhoods()
                .forEach(each -> neighborhoods.put(MappingCase.neighborhood(neighborhoods.size()), each.entities()));
        List<EntityId> publishers = workload.publishers();
        try {
            FixedRateRun work = new FixedRateRun(
                    seed,
                    neighborhoods,
                    IntStream.range(0, DRAWN)
                            .mapToObj(i -> publishers.get(random.nextInt(publishers.size())))
                            .toList(),
                    berlin.rate(),
                    duration);
            long equal = lookUp(work, publishers, result);
            result.invariant("publishers with equal answers", publishers.size(), equal);
            work.measure(kafkaOptions.running(), progress, result);
        } catch (SQLException e) {
            Interrupts.check();
            throw new MeasurementException("a database operation failed", e);
        }
    }

    /**
     * Measures the lookups in memory and in a database, and adds the figures of both.
     *
     * @return the number of publishers for which both find the same neighborhoods
     */
    private long lookUp(FixedRateRun work, List<EntityId> publishers, Result.Builder result)
            throws MeasurementException, InterruptedException, SQLException {
        try (TemporaryDatabase database = TemporaryDatabase.create(postgis.server());
                Connection connection = database.connect();
                IndexMapping index = new IndexMapping(MappingCase.NONE);
                PairTable table = PairTable.fill(connection, "pair", MappingCase.NONE)) {
            for (Map.Entry<NeighborhoodId, List<EntityId>> each :
                    work.neighborhoods().entrySet()) {
                index.add(each.getKey(), each.getValue());
                table.add(each.getKey(), each.getValue());
            }
            TemporaryDatabase.execute(connection, "VACUUM ANALYZE pair");
            List<PacedLookups.Pace> memory = measure("memory", index, work);
            report(result, work.rate(), memory, measure("database", table, work));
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

    /** Runs lookups at the workload's rate, and returns one measurement for each second. */
    private List<PacedLookups.Pace> measure(String mode, FilterMapping mapping, FixedRateRun work)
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
        result.figure(ratio);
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

    /** Adds the lookup time and the achieved rate of one mode (memory or database), and returns the lookup time. */
    private static Measurement figures(Result.Builder result, String mode, int due, List<PacedLookups.Pace> seconds) {
        Measurement micros = Measurement.each("filter time, " + mode, "µs", seconds, PacedLookups.Pace::micros);
        result.figure(micros)
                .figure(new Measurement(
                        "filter time, " + mode + ", first second",
                        "µs",
                        micros.rounds().subList(0, 1)))
                .figure(Measurement.each(
                        String.format(Locale.ROOT, "rate, %s, of %,d/s", mode, due),
                        "publications/s",
                        seconds,
                        PacedLookups.Pace::perSecond));
        return micros;
    }
}
