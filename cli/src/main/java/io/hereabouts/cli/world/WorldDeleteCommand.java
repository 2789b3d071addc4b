package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Confirmation;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.writing.WorldTarget;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "delete",
        description = {
            "Deletes entities by id or by category.",
            "If one of the ids does not exist, nothing is deleted. With --category or --all, the command"
                    + " lists the entities and asks for confirmation."
        },
        footer = {
            "hereabouts world delete parking/7 parking/8",
            "hereabouts world delete --category road/minor --dry-run"
        })
final class WorldDeleteCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Parameters(arity = "0..*", paramLabel = "ID", description = "entity id; @FILE reads the ids from a file")
    private List<String> given = List.of();

    @Option(
            names = "--category",
            paramLabel = "PATH",
            description = "delete the entities of this category and its subcategories")
    private @Nullable String category;

    @Option(names = "--all", description = "delete every entity")
    private boolean all;

    @Mixin
    private Confirmation confirmation;

    @Option(names = "--dry-run", description = "show what would be deleted, and delete nothing")
    private boolean dryRun;

    @Option(names = "--json", description = "print the summary as JSON")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private record Outcome(int entities, boolean dryRun) {}

    @Override
    public Integer call() throws Exception {
        if ((given.isEmpty() ? 0 : 1) + (category == null ? 0 : 1) + (all ? 1 : 0) != 1) {
            throw new InputException("give exactly one of: ids, --category or --all");
        }
        boolean asks = given.isEmpty() && !dryRun;
        if (asks) {
            confirmation.requireFor(all ? "--all" : "--category");
        }
        StackSettings settings = options.load();
        Wiring wiring = Wiring.of(settings);
        Set<EntityId> ids = given.isEmpty() ? previewed(settings, wiring) : known(settings, wiring);
        if (asks && !ids.isEmpty() && !confirmation.ask(Deletions.question(ids))) {
            ids = Set.of();
        }
        try (WorldTarget target =
                dryRun || ids.isEmpty() ? WorldTarget.nowhere() : WorldAccess.target(settings, wiring)) {
            for (EntityId id : ids) {
                target.delete(id);
            }
            target.finish();
        }
        String done = Plural.entities(ids.size()) + (dryRun ? " would be deleted" : " deleted");
        spec.commandLine().getOut().println(json ? Json.of(new Outcome(ids.size(), dryRun)) : done);
        return 0;
    }

    /** Returns the ids from the command line, and fails if one of them is not in the world model. */
    private Set<EntityId> known(StackSettings settings, Wiring wiring) throws Exception {
        Set<EntityId> ids = InputException.checked(
                "", () -> given.stream().map(EntityId::of).collect(Collectors.toCollection(TreeSet::new)));
        try (WorldSource world = WorldAccess.world(settings, wiring)) {
            Set<EntityId> unknown = world.world().missing(ids).ids();
            if (!unknown.isEmpty()) {
                throw new InputException("nothing is deleted, because the world does not have "
                        + unknown.stream().sorted().map(EntityId::value).collect(Collectors.joining(", ")));
            }
        }
        return ids;
    }

    /** Returns the ids that {@code --category} or {@code --all} selects, and prints their number for each category. */
    private Set<EntityId> previewed(StackSettings settings, Wiring wiring) throws Exception {
        String path = category;
        Category only = path == null ? null : InputException.checked("--category: ", () -> Category.of(path));
        Set<EntityId> ids = new TreeSet<>();
        Map<String, Long> counts = new TreeMap<>();
        Map<String, Long> topCounts = new TreeMap<>();
        try (WorldSource world = WorldAccess.world(settings, wiring)) {
            world.world().scan(entity -> {
                if (only == null || entity.isA(only)) {
                    ids.add(entity.id());
                    entity.categories().forEach(c -> counts.merge(c.path(), 1L, Long::sum));
                    entity.categories().stream()
                            .map(Category::topLevel)
                            .distinct()
                            .forEach(top -> topCounts.merge(top, 1L, Long::sum));
                }
            });
        }
        if (only != null && ids.isEmpty()) {
            throw new InputException("nothing is deleted, because no entity has the category " + path
                    + "; 'world list' shows the categories");
        }
        PrintWriter err = spec.commandLine().getErr();
        ImportReport.categories(counts, topCounts, "'hereabouts world list'").forEach(err::println);
        err.println(Plural.entities(ids.size()) + Deletions.firstOf(ids));
        return ids;
    }
}
