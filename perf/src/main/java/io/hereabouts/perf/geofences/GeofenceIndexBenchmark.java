package io.hereabouts.perf.geofences;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.LocationIndex;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Heap;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.DoubleSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code perf geofences}, which measures an edge's indexes of geofences and of client locations. It runs on
 * one thread in this process, without MQTT or Kafka.
 */
@Command(
        name = "geofences",
        description = {
            "Measures the indexes of geofences and of client locations.",
            "The baselines are a linear scan, and the raster of the GeoBroker paper with its best cell size."
        },
        footer = "hereabouts perf geofences --fences 100000 --hits 10")
public final class GeofenceIndexBenchmark extends Benchmark {

    /** The south-west corner of the test area, in Frankfurt. The area extends 5° to the east and 3° to the north. */
    private static final Location CORNER = new Location(8.66, 50.11);

    private static final double SQUARE_METRES = 5 * 69_000.0 * 3 * 111_250;
    private static final int QUERIES = 20_000;
    private static final int SCANS = 200;
    private static final List<Integer> CELLS_PER_DEGREE = List.of(10, 25, 50, 100, 200);

    /** The ratio of the largest to the smallest radius among mixed sizes. The logarithm of the radius is uniform. */
    private static final double SPREAD = 1_000;

    @Option(names = "--fences", description = "number of circular geofences, and of clients with a location")
    @Range(max = 1_000_000)
    private int count = 100_000;

    @Option(names = "--hits", description = "average number of geofences or clients that a publication matches")
    @Range(max = 1_000)
    private int hits = 10;

    @Option(
            names = "--rounds",
            description = "measured rounds of each candidate, after the same number of warm-up rounds")
    @Range(max = 100)
    private int rounds = 10;

    /**
     * The timing of one way to answer the queries.
     *
     * @param micros the microseconds per query in each round
     * @param hits the total number of matches of the first {@link #SCANS} queries, which must be equal for all ways
     */
    private record Timed(Measurement micros, long hits) {}

    @Override
    protected void measure(Result.Builder result) throws InterruptedException {
        Random random = new Random(seed);
        double metres = Math.sqrt(SQUARE_METRES * hits / count / Math.PI);
        List<Location> queries = locations(random, QUERIES);
        match("one size", circles(random, () -> metres), queries, result);
        pick(locations(random, count), metres, queries, result);
        // With this largest radius, the mixed circles have the same mean area, and therefore as many hits.
        double largest = metres * Math.sqrt(2 * Math.log(SPREAD));
        match("mixed sizes", circles(random, () -> largest / Math.pow(SPREAD, random.nextDouble())), queries, result);
        result.note("circles of %.0f m, or mixed from %.0f to %.0f m; all candidates use the same exact test"
                .formatted(metres, largest / SPREAD, largest));
        result.note("the raster has the cell size that is best for matching, and searches a cell's list to remove"
                + " a circle");
    }

    private List<Circle> circles(Random random, DoubleSupplier metres) {
        return locations(random, count).stream()
                .map(center -> new Circle(center, metres.getAsDouble()))
                .toList();
    }

    /** Measures lookups, updates and heap. An update removes a geofence and adds it again, as a move does. */
    private void match(String sizes, List<Circle> fences, List<Location> queries, Result.Builder result)
            throws InterruptedException {
        long empty = Heap.used();
        FenceIndex<Circle> index = new FenceIndex<>();
        List<FenceIndex.Entry<Circle>> entries = new ArrayList<>(count);
        fences.forEach(fence -> entries.add(index.add(fence, fence)));
        Measurement ourHeap = heap(sizes + ": heap of a geofence, index", empty);
        Map<String, ToIntFunction<Location>> lookups = new LinkedHashMap<>();
        lookups.put(sizes + ": matching, index", location -> {
            int[] found = {0};
            index.forEachCandidate(location, fence -> found[0] += fence.covers(location) ? 1 : 0);
            return found[0];
        });
        for (int cells : CELLS_PER_DEGREE) {
            lookups.put(sizes + ": matching, raster of " + cells + " cells a degree", new Raster(cells, fences)::hits);
        }
        List<Timed> timed = time(queries, lookups);
        lookups.clear();
        Timed best = Collections.min(
                timed.subList(1, timed.size()),
                Comparator.comparingDouble(each -> each.micros().median()));
        Timed scan = time(sizes + ": matching, scan", queries.subList(0, SCANS), location ->
                (int) fences.stream().filter(fence -> fence.covers(location)).count());
        result.figure(scan.micros())
                .invariant(
                        sizes + ": hits of the index", scan.hits(), timed.get(0).hits())
                .invariant(sizes + ": hits of the raster", scan.hits(), best.hits());
        compare(sizes + ": speed of matching", timed.get(0), best, result);

        long withoutRaster = Heap.used();
        Raster raster = new Raster(CELLS_PER_DEGREE.get(timed.indexOf(best) - 1), fences);
        result.figure(ourHeap).figure(heap(sizes + ": heap of a geofence, raster", withoutRaster));
        Map<String, ToIntFunction<Integer>> updates = new LinkedHashMap<>();
        updates.put(sizes + ": update, index", i -> {
            index.remove(entries.get(i));
            entries.set(i, index.add(fences.get(i), fences.get(i)));
            return 0;
        });
        updates.put(sizes + ": update, raster", i -> {
            raster.remove(fences.get(i));
            raster.add(fences.get(i));
            return 0;
        });
        timed = time(new Random(seed).ints(QUERIES, 0, count).boxed().toList(), updates);
        compare(sizes + ": speed of updates", timed.get(0), timed.get(1), result);
    }

    private Measurement heap(String title, long before) {
        return Measurement.single(title, "bytes", (double) (Heap.used() - before) / count);
    }

    private static void compare(String title, Timed index, Timed raster, Result.Builder result) {
        result.figure(index.micros())
                .figure(raster.micros())
                .figure(Measurement.ratio(title + ", index ÷ raster", raster.micros(), index.micros()));
    }

    private void pick(List<Location> clients, double metres, List<Location> queries, Result.Builder result)
            throws InterruptedException {
        LocationIndex<Location> index = new LocationIndex<>();
        clients.forEach(client -> index.put(client, client));
        Timed ours = time(
                "message geofence, index",
                queries,
                center -> covered(
                        new Circle(center, metres),
                        index.candidates(new Circle(center, metres), count).orElseThrow()));
        Timed scan = time(
                "message geofence, scan",
                queries.subList(0, SCANS),
                center -> covered(new Circle(center, metres), clients));
        result.figure(ours.micros())
                .figure(scan.micros())
                .figure(Measurement.ratio("speed of a message geofence, index ÷ scan", scan.micros(), ours.micros()))
                .invariant("clients picked", scan.hits(), ours.hits());
    }

    private static int covered(Circle fence, Collection<Location> locations) {
        int found = 0;
        for (Location location : locations) {
            found += fence.covers(location) ? 1 : 0;
        }
        return found;
    }

    private Timed time(String title, List<Location> queries, ToIntFunction<Location> query)
            throws InterruptedException {
        return time(queries, Map.of(title, query)).get(0);
    }

    /**
     * Times the candidates in turns, because the speed of a shared machine changes within seconds. Each turn begins
     * with an untimed pass, which refills the processor's caches.
     */
    private <Q> List<Timed> time(List<Q> queries, Map<String, ToIntFunction<Q>> candidates)
            throws InterruptedException {
        progress.line(candidates.keySet().iterator().next());
        Map<String, List<Double>> micros = new HashMap<>();
        for (int round = -rounds; round < rounds; round++) {
            Interrupts.check();
            candidates.forEach((title, query) -> {
                hits(queries, query);
                long begin = System.nanoTime();
                hits(queries, query);
                double each = (System.nanoTime() - begin) / 1e3 / queries.size();
                micros.computeIfAbsent(title, absent -> new ArrayList<>()).add(each);
            });
        }
        List<Timed> timed = new ArrayList<>();
        candidates.forEach((title, query) -> timed.add(new Timed(
                new Measurement(
                        title, "µs", Objects.requireNonNull(micros.get(title)).subList(rounds, 2 * rounds)),
                hits(queries, query))));
        return timed;
    }

    /** Answers all queries, and returns the matches of the first {@link #SCANS}. */
    private static <Q> long hits(List<Q> queries, ToIntFunction<Q> query) {
        return Arrays.stream(queries.stream().mapToInt(query).toArray(), 0, SCANS)
                .sum();
    }

    private static List<Location> locations(Random random, int many) {
        return Stream.generate(
                        () -> new Location(CORNER.lon() + random.nextDouble(5), CORNER.lat() + random.nextDouble(3)))
                .limit(many)
                .toList();
    }
}
