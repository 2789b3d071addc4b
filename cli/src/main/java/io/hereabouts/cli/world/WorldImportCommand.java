package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Confirmation;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.importing.ImportScope;
import io.hereabouts.world.importing.ImportSummary;
import io.hereabouts.world.importing.SourceUnavailableException;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.writing.WorldImport;
import io.hereabouts.world.writing.WorldTarget;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "import",
        description = {
            "Imports entities from files, from URLs or from a PostGIS query.",
            "Each feature or row becomes an entity with an id, a geometry and a category. An imported"
                    + " entity replaces an existing entity with the same id. Invalid features are reported and"
                    + " skipped.",
            "The command guesses the options that you omit, and prints its guesses. Use --dry-run to"
                    + " check them before you import."
        },
        footer = {
            "hereabouts world import sensors.csv --dry-run",
            "hereabouts world import sensors.csv --id name --category detector",
            "hereabouts world import berlin.osm.pbf",
            "hereabouts world import https://example.org/gbfs/station_information.json"
        })
final class WorldImportCommand implements Callable<Integer> {

    @Mixin
    private SettingsOptions options;

    @Mixin
    private ImportOptions source;

    @Option(names = "--dry-run", description = "read and check the input, and write nothing")
    private boolean dryRun;

    @Option(
            names = "--delete-missing",
            description = "also delete the entities that belong to this source but are no longer in it; the command"
                    + " lists them and asks for confirmation")
    private boolean deleteMissing;

    @Mixin
    private Confirmation confirmation;

    @Option(names = "--json", description = "print the summary as JSON")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private record Outcome(
            long entities,
            long duplicates,
            long repaired,
            long bad,
            long incomplete,
            long skipped,
            Map<String, Long> byCategory,
            boolean dryRun,
            long missing,
            long deleted) {

        static Outcome of(ImportSummary read, boolean dryRun, long missing, long deleted) {
            return new Outcome(
                    read.entities(),
                    read.duplicates(),
                    read.repaired(),
                    read.bad(),
                    read.incomplete(),
                    read.skipped(),
                    read.byCategory(),
                    dryRun,
                    missing,
                    deleted);
        }
    }

    @Override
    public Integer call() throws Exception {
        if (deleteMissing && !dryRun) {
            confirmation.requireFor("--delete-missing");
        }
        List<WorldFile> files = source.files(deleteMissing);
        StackSettings settings = options.load();
        Wiring wiring = Wiring.of(settings);
        Optional<ImportScope> scope = deleteMissing ? Optional.of(new ImportScope()) : Optional.empty();
        try (WorldTarget target = dryRun ? WorldTarget.nowhere() : WorldAccess.target(settings, wiring)) {
            ImportSummary summary;
            Outcome outcome;
            try {
                summary = read(files, target, scope);
                SortedSet<EntityId> missing =
                        scope.isPresent() ? missing(settings, wiring, scope.get()) : new TreeSet<>();
                boolean deletes = !missing.isEmpty() && !dryRun && confirmation.ask(Deletions.question(missing));
                long deleted = deletes ? delete(missing, target) : 0;
                outcome = Outcome.of(summary, dryRun, missing.size(), deleted);
            } finally {
                // The entities that were read before a failure are still written.
                target.finish();
            }
            report(summary, outcome);
            return outcome.bad == 0 || outcome.entities > 0 ? 0 : 1;
        }
    }

    private ImportSummary read(List<WorldFile> files, WorldTarget target, Optional<ImportScope> scope)
            throws Exception {
        try (ImportProgressBar bar =
                ImportProgressBar.showingFirstProblems(spec.commandLine().getErr())) {
            return WorldImport.run(files, target, scope, bar);
        } catch (SourceUnavailableException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new InputException(String.valueOf(e.getMessage()));
        }
    }

    private SortedSet<EntityId> missing(StackSettings settings, Wiring wiring, ImportScope scope) throws Exception {
        SortedSet<EntityId> missing;
        try (WorldSource world = WorldAccess.world(settings, wiring)) {
            missing = WorldImport.missing(world.world(), scope);
        }
        spec.commandLine()
                .getErr()
                .println(Plural.entities(missing.size()) + " of this source no longer in the input"
                        + Deletions.firstOf(missing));
        return missing;
    }

    private static long delete(SortedSet<EntityId> missing, WorldTarget target) throws Exception {
        for (EntityId id : missing) {
            target.delete(id);
        }
        return missing.size();
    }

    private void report(ImportSummary summary, Outcome outcome) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(Json.of(outcome));
            return;
        }
        ImportReport.lines(summary, dryRun).forEach(out::println);
        if (deleteMissing) {
            out.println(outcome.deleted + " of " + outcome.missing + " missing entities deleted");
        }
    }
}
