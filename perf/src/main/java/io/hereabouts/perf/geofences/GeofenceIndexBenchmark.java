package io.hereabouts.perf.geofences;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.LocationIndex;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Heap;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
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
    protected void measure(Result.Builder result) {
        Random random = new Random(seed);
        double metres = Math.sqrt(SQUARE_METRES * hits / count / Math.PI);
        List<Location> queries = locations(random, QUERIES);
        match(random, metres, queries, result);
        pick(locations(random, count), metres, queries, result);
        result.note("circles of " + Math.round(metres) + " m; all candidates use the same exact test");
    }

    private void match(Random random, double metres, List<Location> queries, Result.Builder result) {
        long before = Heap.used();
        List<Circle> fences = locations(random, count).stream()
                .map(center -> new Circle(center, metres))
                .toList();
        FenceIndex<Circle> index = new FenceIndex<>();
        fences.forEach(fence -> index.add(fence, fence));
        Measurement heap =
                Measurement.single("heap of a circle in the index", "bytes", (double) (Heap.used() - before) / count);
        Timed ours = time("matching, index", queries, location -> {
            int[] found = {0};
            index.forEachCandidate(location, fence -> found[0] += fence.covers(location) ? 1 : 0);
            return found[0];
        });
        Timed raster = CELLS_PER_DEGREE.stream()
                .map(cells -> time(
                        "matching, raster of " + cells + " cells a degree", queries, new Raster(cells, fences)::hits))
                .min(Comparator.comparingDouble(each -> each.micros().median()))
                .orElseThrow();
        Timed scan = time("matching, scan", queries.subList(0, SCANS), location ->
                (int) fences.stream().filter(fence -> fence.covers(location)).count());
        result.figure(ours.micros())
                .figure(raster.micros())
                .figure(scan.micros())
                .figure(Measurement.ratio("speed of matching, index ÷ raster", raster.micros(), ours.micros()))
                .figure(Measurement.ratio("speed of matching, index ÷ scan", scan.micros(), ours.micros()))
                .figure(heap)
                .invariant("hits of the index", scan.hits(), ours.hits())
                .invariant("hits of the raster", scan.hits(), raster.hits());
    }

    private void pick(List<Location> clients, double metres, List<Location> queries, Result.Builder result) {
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

    private Timed time(String title, List<Location> queries, ToIntFunction<Location> query) {
        progress.line(title);
        List<Double> micros = new ArrayList<>();
        long checked = 0;
        for (int round = -rounds; round < rounds; round++) {
            long begin = System.nanoTime();
            int[] found = queries.stream().mapToInt(query).toArray();
            if (round >= 0) {
                micros.add((System.nanoTime() - begin) / 1e3 / queries.size());
            }
            checked = Arrays.stream(found, 0, SCANS).sum();
        }
        return new Timed(new Measurement(title, "µs", micros), checked);
    }

    private static List<Location> locations(Random random, int many) {
        return Stream.generate(
                        () -> new Location(CORNER.lon() + random.nextDouble(5), CORNER.lat() + random.nextDouble(3)))
                .limit(many)
                .toList();
    }
}
