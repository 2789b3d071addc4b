package io.hereabouts.perf.importing;

import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.tracker.geofence.MovingEntities;
import io.hereabouts.tracker.rules.RuleResolver;
import io.hereabouts.tracker.world.WorldEntities;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;

/** The command {@code perf edits}. The 1,200 edits of a measurement are enough to include one rebuild of each index. */
@Command(
        name = "edits",
        description = "Measures the CPU time of one new site in a small and in a large world model.",
        footer = "hereabouts perf edits")
public final class EditBenchmark extends Benchmark {
    private static final String RULES = "collections: {c: {geofences: {stages: [{categories: [site]}]}, distance: 50}}";

    @Override
    protected void measure(Result.Builder result) throws MeasurementException {
        try {
            for (String job : List.of("collection", "map", "search")) {
                var _ = time(job, 10_000); // A warm-up for the JIT compiler.
                Measurement small = time(job, 10_000);
                Measurement large = time(job, 110_000);
                result.figure(small).figure(large).figure(Measurement.ratio(job + ": large ÷ small", large, small));
            }
        } catch (Exception e) {
            throw new MeasurementException("cannot apply an edit", e);
        }
    }

    private static Measurement time(String job, int size) throws Exception {
        var world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        var indexed = new IndexedWorld(world, Long.MAX_VALUE);
        var entities = new WorldEntities(world, Path.of("unused"), 1 << 20);
        var resolver = new RuleResolver(world, entities, _ -> MovingEntities.NONE, Integer.MAX_VALUE, _ -> false);
        RuleSet rules = RuleSet.parse(RULES, DescriptorLimits.DEFAULT);
        long begin = 0;
        for (int last = size; last <= size + 1_200; last++) {
            var numbers = IntStream.rangeClosed(last == size ? 1 : last, last);
            world.apply(ChangeSet.upsert(numbers.mapToObj(EditBenchmark::site).toList()));
            indexed.changed();
            switch (job) {
                case "map" -> indexed.recent().near(site(last).geometry().getEnvelopeInternal(), _ -> {});
                case "search" -> indexed.recent().search("site/" + last);
                default -> resolver.update(rules, Duration.ZERO);
            }
            begin = last == size ? ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() : begin;
        }
        double micros = (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - begin) / 1e3 / 1_200;
        return Measurement.single(job + ": mean CPU time of an edit among " + size, "µs", micros);
    }

    private static PhysicalEntity site(int number) {
        var point = new Location(number * Math.PI % 1, number * Math.E % 1).point();
        return new PhysicalEntity(EntityId.of("site/" + number), point, new TreeSet<>(List.of(Category.of("site"))));
    }
}
