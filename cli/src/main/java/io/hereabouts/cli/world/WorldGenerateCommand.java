package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.writing.WorldTarget;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "generate",
        description = {
            "Adds the generated town of the demo to the world model.",
            "The town has zones, streets, buildings, bus stops and traffic detectors."
        },
        footer = "hereabouts world generate")
final class WorldGenerateCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Option(
            names = "--seed",
            paramLabel = "N",
            defaultValue = "" + Town.DEFAULT_SEED,
            description = "random seed; each seed generates a different town; default: ${DEFAULT-VALUE}")
    private long seed;

    @Option(names = "--json", description = "print the summary as JSON")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private record Made(long seed, int entities) {}

    @Override
    public Integer call() throws Exception {
        Town town = Town.generate(seed);
        StackSettings settings = options.load();
        try (WorldTarget target = WorldAccess.target(settings, Wiring.of(settings))) {
            for (PhysicalEntity entity : town.entities()) {
                target.upsert(entity);
            }
            target.finish();
        }
        int count = town.entities().size();
        spec.commandLine().getOut().println(json ? Json.of(new Made(seed, count)) : count + " entities");
        return 0;
    }
}
