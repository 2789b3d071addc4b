package io.hereabouts.perf.e2e;

import static io.hereabouts.perf.e2e.LoadPacketWriter.userProperties;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.AreaCover;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e areas}. Each retained message is addressed to everybody within 5 km of a generated bush
 * fire. The baseline has a circle of the same size for each fire, on an edge of its own. A <em>jump</em> goes to the
 * next fire, and so nearly always gets a message. A <em>drive</em> crosses the fires in steps of 500 m.
 */
@Command(
        name = "areas",
        description = {
            "Measures moves among retained messages whose geofences are large polygons.",
            "The baseline is as many circles."
        },
        footer = "hereabouts perf e2e areas --areas 500")
final class AreasBenchmark extends Benchmark {

    private static final int METRES = 5_000;

    /** The tolerance of a mapping for {@link #METRES}. */
    private static final int TOLERANCE = 105;

    private static final double METRES_PER_DEGREE = 111_000;
    private static final int DRIVE_STEPS = 2_000;

    @Option(names = "--areas", description = "retained messages")
    @Range(min = 2, max = 5_000)
    private int areas = 500;

    @Option(names = "--seconds", description = "duration of a round")
    @Range(max = 3_600)
    private int seconds = 2;

    @Option(names = "--rounds", description = "rounds of each candidate, after two rounds of warm-up")
    @Range(max = 100)
    private int rounds = 4;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        Random random = new Random(seed);
        List<Location> sites = Stream.generate(() -> new Location(random.nextDouble(10), random.nextDouble(10)))
                .limit(areas)
                .toList();
        progress.line("computing " + areas + " geofences");
        List<Polygons> fires = sites.stream().map(site -> fire(site, random)).toList();
        List<Circle> circles = fires.stream().map(AreasBenchmark::ofSameSize).toList();
        result.figure(Measurement.single(
                "mean text of an area",
                "bytes",
                fires.stream()
                        .mapToInt(fire -> GeofenceCodec.write(fire).length())
                        .average()
                        .orElseThrow()));
        try (Started started = new Started()) {
            Map<Mover, MeasuredBroker> movers = new LinkedHashMap<>();
            start("areas", fires, sites, started, movers, result);
            start("circles", circles, sites, started, movers, result);
            List<Map<String, Double>> all = new ArrayList<>();
            for (int round = -1; round <= rounds; round++) {
                progress.line(round < 1 ? "warm-up" : Progress.round(round, rounds));
                all.add(round(movers));
            }
            Function<String, Measurement> figure = name ->
                    Measurement.each(name, "ms", all.subList(2, all.size()), round -> round.getOrDefault(name, 0.0));
            all.get(0).keySet().forEach(name -> result.figure(figure.apply(name)));
            for (String move : List.of("jump", "drive", "CPU per jump", "CPU per drive")) {
                String name = move + " among areas";
                result.figure(Measurement.ratio(
                        name + " ÷ circles", figure.apply(name), figure.apply(move + " among circles")));
            }
            movers.keySet().forEach(mover -> mover.invariants(result));
        } catch (IOException e) {
            throw new MeasurementException("cannot publish or move", e);
        }
    }

    /** Starts an edge with a retained message for each geofence, and adds a client that jumps and one that drives. */
    private void start(
            String kind,
            List<? extends Area> geofences,
            List<Location> sites,
            Started started,
            Map<Mover, MeasuredBroker> movers,
            Result.Builder result)
            throws IOException, MeasurementException, InterruptedException {
        MeasuredBroker edge = started.add(StackFixture.open(StackOptions.of(Map.of()), progress))
                .edge();
        long refused = Mover.retain(
                edge, areas, i -> "fires/" + i, i -> userProperties("geofence", GeofenceCodec.write(geofences.get(i))));
        result.invariant("refused " + kind, 0, refused);
        for (Mover mover : List.of(
                started.add(new Mover("jump among " + kind, edge, sites, geofences)),
                started.add(new Mover("drive among " + kind, edge, drive(sites.get(0)), geofences)))) {
            mover.subscribe("fires/#");
            movers.put(mover, edge);
        }
    }

    /** Returns the time and the stack's CPU time of each kind of move by name, in milliseconds. */
    private Map<String, Double> round(Map<Mover, MeasuredBroker> movers) throws IOException, InterruptedException {
        Map<String, Double> millis = new LinkedHashMap<>();
        for (Map.Entry<Mover, MeasuredBroker> each : movers.entrySet()) {
            Mover mover = each.getKey();
            int moves = mover.moves();
            double cpu = cpuMillis(each.getValue());
            millis.put(mover.name, mover.millisPerMove(seconds));
            millis.put("CPU per " + mover.name, (cpuMillis(each.getValue()) - cpu) / (mover.moves() - moves));
        }
        return millis;
    }

    private static double cpuMillis(MeasuredBroker edge) {
        return edge.cpuTime().get().orElseThrow().toNanos() / 1e6;
    }

    /** Returns a circular route with steps of 500 m that begins at a location. */
    private static List<Location> drive(Location from) {
        double radius = DRIVE_STEPS * 500 / (2 * Math.PI * METRES_PER_DEGREE) * (from.lon() < 5 ? 1 : -1);
        return IntStream.range(0, DRIVE_STEPS)
                .mapToDouble(step -> 2 * Math.PI * step / DRIVE_STEPS)
                .mapToObj(angle -> new Location(
                        from.lon() + radius * (1 - Math.cos(angle)), from.lat() + radius * Math.sin(angle)))
                .toList();
    }

    /**
     * Returns the geofence of a fire that is 2 to 100 km wide, and has a ragged outline of 100 to 5,000 positions, like
     * those of New South Wales in February 2020.
     */
    private static Polygons fire(Location site, Random random) {
        double size = Math.pow(50, random.nextDouble());
        Coordinate[] ring = new Coordinate[(int) (100 * size) + 1];
        double[] phases = random.doubles(10, 0, 2 * Math.PI).toArray();
        for (int i = 0; i < ring.length - 1; i++) {
            double angle = 2 * Math.PI * i / (ring.length - 1);
            double radius = 1_000 * size / METRES_PER_DEGREE;
            for (int octave = 0; octave < phases.length; octave++) {
                radius *= 1 + 0.25 * Math.pow(0.6, octave) * Math.sin((2 << octave) * angle + phases[octave]);
            }
            ring[i] = new Coordinate(site.lon() + radius * Math.cos(angle), site.lat() + radius * Math.sin(angle));
        }
        ring[ring.length - 1] = ring[0];
        Geometry outline = new GeometryFactory().createPolygon(ring);
        return new Polygons(new AreaCover(outline, METRES, WorkBudget.UNLIMITED)
                .within(TOLERANCE)
                .orElseThrow());
    }

    private static Circle ofSameSize(Polygons fire) {
        Coordinate center = fire.geometry().getCentroid().getCoordinate();
        return new Circle(
                new Location(center.x, center.y),
                METRES_PER_DEGREE * Math.sqrt(fire.geometry().getArea() / Math.PI));
    }
}
