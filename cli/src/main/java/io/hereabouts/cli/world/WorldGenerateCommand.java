package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Connections;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.launcher.Wiring;
import io.hereabouts.launcher.WorldTarget;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.city.SeededCity;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code world generate}. */
@Command(
        name = "generate",
        description = "Generates a city: zones, roads, car parks, detectors; the same for the same seed and size.")
final class WorldGenerateCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Option(names = "--seed", paramLabel = "N", defaultValue = "17", description = "default ${DEFAULT-VALUE}")
    private long seed;

    @Option(
            names = "--size",
            paramLabel = "N",
            defaultValue = "6",
            description = "zones along each side, 3 to 200; default ${DEFAULT-VALUE}")
    private int size;

    @Option(names = "--json", description = "print the summary as JSON")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private record Made(long seed, int size, int entities) {}

    @Override
    public Integer call() throws Exception {
        SeededCity city = InputException.checked("--size: ", () -> SeededCity.generate(seed, size));
        StackSettings settings = options.load();
        try (WorldTarget target = Connections.target(settings, Wiring.of(settings))) {
            for (PhysicalEntity entity : city.entities()) {
                target.upsert(entity);
            }
            target.finish();
        }
        int count = city.entities().size();
        spec.commandLine().getOut().println(json ? Json.of(new Made(seed, size, count)) : count + " entities");
        return 0;
    }
}
