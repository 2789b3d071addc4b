package io.hereabouts.cli.world;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.UnknownCategory;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "list",
        description = "Lists the categories, or the entities of one category.",
        footer = {"hereabouts world list", "hereabouts world list --category road/major"})
final class WorldListCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Option(
            names = "--category",
            paramLabel = "PATH",
            description = "list the entities of this category and its subcategories")
    private @Nullable String category;

    @Option(names = "--json", description = "print the result as JSON, including the properties of entities")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private record Entry(String id, List<String> categories, String geometry, Map<String, String> properties) {}

    @Override
    public Integer call() throws Exception {
        Category only = category();
        StackSettings settings = options.load();
        try (WorldSource world = WorldAccess.world(settings, Wiring.of(settings))) {
            if (only == null) {
                Map<String, Long> counts = new TreeMap<>();
                world.world().scan(e -> e.categories().forEach(c -> counts.merge(c.path(), 1L, Long::sum)));
                print(counts);
            } else {
                List<Entry> entries = new ArrayList<>();
                world.world().scan(e -> {
                    if (e.isA(only)) {
                        entries.add(new Entry(
                                e.id().value(),
                                e.categories().stream().map(Category::path).toList(),
                                e.geometry().getGeometryType(),
                                e.properties().sorted()));
                    }
                });
                entries.sort(Comparator.comparing(Entry::id));
                print(entries);
                if (entries.isEmpty()) {
                    for (UnknownCategory unknown : world.world().unknownCategories(new TreeSet<>(List.of(only)))) {
                        spec.commandLine()
                                .getErr()
                                .println("warning: " + unknown.warning().text());
                    }
                }
            }
        }
        return 0;
    }

    private void print(Map<String, Long> counts) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(Json.of(counts));
        } else {
            counts.forEach((path, count) -> out.printf("%9d  %s%n", count, path));
        }
    }

    private void print(List<Entry> entries) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(Json.of(entries));
        } else {
            entries.forEach(e -> out.printf(
                    "%s  %s  %s%s%n",
                    e.id(),
                    String.join(",", e.categories()),
                    e.geometry(),
                    nameColumn(new EntityProperties(e.properties()))));
        }
    }

    /** Returns two spaces and the display name on one line, or an empty string if the entity has no name. */
    static String nameColumn(EntityProperties properties) {
        return properties
                .displayName()
                .map(name -> "  " + name.replaceAll("\\s+", " "))
                .orElse("");
    }

    private @Nullable Category category() throws InputException {
        String path = category;
        return path == null ? null : InputException.checked("--category: ", () -> Category.of(path));
    }
}
