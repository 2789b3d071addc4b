package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Connections;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.launcher.Wiring;
import io.hereabouts.launcher.WorldSource;
import io.hereabouts.launcher.WorldTarget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.settings.StackSettings;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code world delete}. */
@Command(
        name = "delete",
        mixinStandardHelpOptions = true,
        description = "Deletes entities of the world at once. If one of them is not there, nothing is deleted.")
final class WorldDeleteCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Parameters(arity = "1..*", paramLabel = "ID", description = "of an entity; @FILE stands for the ids in a file")
    private List<String> given = List.of();

    @Option(names = "--dry-run", description = "look whether they are there, delete nothing")
    private boolean dryRun;

    @Option(names = "--json", description = "print the summary as JSON")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private record Outcome(int entities, boolean dryRun) {}

    @Override
    public Integer call() throws Exception {
        Set<EntityId> ids = ids();
        StackSettings settings = options.load();
        Wiring wiring = Wiring.of(settings);
        requireKnown(ids, settings, wiring);
        try (WorldTarget target = dryRun ? WorldTarget.nowhere() : Connections.target(settings, wiring)) {
            for (EntityId id : ids) {
                target.delete(id);
            }
            target.finish();
        }
        String done = ids.size() + (dryRun ? " entities would be deleted" : " entities deleted");
        spec.commandLine().getOut().println(json ? Json.of(new Outcome(ids.size(), dryRun)) : done);
        return 0;
    }

    private Set<EntityId> ids() throws InputException {
        return InputException.checked(
                "", () -> given.stream().map(EntityId::of).collect(Collectors.toCollection(TreeSet::new)));
    }

    private static void requireKnown(Set<EntityId> ids, StackSettings settings, Wiring wiring) throws Exception {
        try (WorldSource world = Connections.world(settings, wiring)) {
            Set<EntityId> unknown = world.world().missing(ids).ids();
            if (!unknown.isEmpty()) {
                throw new InputException("nothing is deleted, the world does not have "
                        + unknown.stream().sorted().map(EntityId::value).collect(Collectors.joining(", ")));
            }
        }
    }
}
