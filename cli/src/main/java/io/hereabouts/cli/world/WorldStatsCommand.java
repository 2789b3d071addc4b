package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.WorldStatistics;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "stats",
        description = {
            "Counts the entities, and prints their bounding box.",
            "The entities are counted by category and by geometry type."
        },
        footer = "hereabouts world stats")
final class WorldStatsCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Option(names = "--json", description = "print the result as JSON")
    private boolean json;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        StackSettings settings = options.load();
        WorldStatistics.Counter counter = new WorldStatistics.Counter();
        try (WorldSource world = WorldAccess.world(settings, Wiring.of(settings))) {
            world.world().scan(counter::add);
        }
        print(counter.statistics());
        return 0;
    }

    private void print(WorldStatistics statistics) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(Json.of(statistics));
            return;
        }
        statistics.byCategory().forEach((path, count) -> out.printf("%9d  %s%n", count, path));
        out.println("by geometry:");
        statistics.byGeometryType().forEach((type, count) -> out.printf("%9d  %s%n", count, type));
        out.println(statistics.entities() + " entities, " + statistics.vertices() + " vertices"
                + (statistics.boundingBox().isEmpty()
                        ? ""
                        : ", bounding box (west, south, east, north) "
                                + statistics.boundingBox().stream()
                                        .map(String::valueOf)
                                        .collect(Collectors.joining(", "))));
    }
}
