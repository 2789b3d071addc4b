package io.hereabouts.perf.world;

import io.hereabouts.console.Console;
import io.hereabouts.console.ConsoleConfig;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.resolver.world.ChangeSet;
import io.hereabouts.resolver.world.ResolutionLimits;
import io.hereabouts.resolver.world.memory.InMemoryWorld;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.GeometryFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A cached tile with a whole world in it against an empty tile, in turns, over HTTP on loopback. */
@Command(name = "tiles", description = "Measures the console's vector tiles; the baseline is an empty tile.")
final class TilesBenchmark extends Benchmark {

    private static final double MAX_TIMES_EMPTY = 10;
    private static final int ROUNDS = 5;

    @Option(names = "--entities", description = "points in the tile")
    @Range(min = 1_000, max = 2_000_000)
    private int entities = 100_000;

    @Option(names = "--requests", description = "requests per tile and round")
    @Range(max = 100_000)
    private int requests = 1_000;

    private record Round(double full, double empty) {}

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
                Console console = launch(world)) {
            world.apply(points());
            HttpClient http = HttpClient.newHttpClient();
            URI full = console.url().resolve("api/tiles/10/512/511");
            URI empty = console.url().resolve("api/tiles/10/0/0");
            result.figure(Measurement.single("first tile, which indexes the world", "ms", millis(http, empty, 1)));
            result.figure(Measurement.single("full tile, not cached", "ms", millis(http, full, 1)));
            List<Round> rounds = new ArrayList<>();
            for (int i = 0; i <= ROUNDS; i++) {
                rounds.add(new Round(millis(http, full, requests), millis(http, empty, requests)));
            }
            List<Round> warm = rounds.subList(1, rounds.size());
            Measurement candidate = Measurement.each("full tile", "ms", warm, Round::full);
            Measurement baseline = Measurement.each("empty tile", "ms", warm, Round::empty);
            Measurement ratio = Measurement.ratio("full ÷ empty", candidate, baseline);
            result.figure(candidate).figure(baseline).figure(ratio).target(Target.atMost(MAX_TIMES_EMPTY, ratio));
        } catch (IOException | InvalidSettingsException e) {
            throw new MeasurementException("tiles", e);
        }
    }

    private static Console launch(InMemoryWorld world) throws IOException, InvalidSettingsException {
        StackSettings settings = Settings.load(Optional.empty(), Map.of("console.port", "0"), Map.of());
        return Console.launch(
                ConsoleConfig.of(settings, Settings.kafka(settings), Map.of()),
                world,
                world::apply,
                new SimpleMeterRegistry());
    }

    private ChangeSet points() {
        Random random = new Random(seed);
        GeometryFactory geometries = new GeometryFactory();
        double side = 360.0 / (1 << 10);
        return ChangeSet.upsert(IntStream.range(0, entities)
                .mapToObj(i -> new PhysicalEntity(
                        EntityId.of("sensor/" + i),
                        geometries.createPoint(new Coordinate(random.nextDouble(side), random.nextDouble(side))),
                        new TreeSet<>(Set.of(Category.of("sensor")))))
                .toList());
    }

    private static double millis(HttpClient http, URI tile, int times) throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(tile).header("Accept-Encoding", "gzip").build();
        long begin = System.nanoTime();
        for (int i = 0; i < times; i++) {
            int status =
                    http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
            if (status != 200) {
                throw new IOException(tile + " answered " + status);
            }
        }
        return (System.nanoTime() - begin) / 1e6 / times;
    }
}
