package io.hereabouts.cli.world;

import io.hereabouts.cli.common.Confirmation;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Json;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.RefusedRows;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.Terminal;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.importing.ImportScope;
import io.hereabouts.world.importing.ImportSummary;
import io.hereabouts.world.importing.SourceUnavailableException;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.writing.ImportEffect;
import io.hereabouts.world.writing.StagedImport;
import io.hereabouts.world.writing.WorldImport;
import io.hereabouts.world.writing.WorldTarget;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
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
                    + " entity replaces an existing entity with the same id. If that entity has another category,"
                    + " the command asks for confirmation before it writes anything, or needs"
                    + " --replace-other-categories.",
            "Invalid features are reported and skipped. The exit code is then 4, or 1 if no feature is valid.",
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

    @Option(names = "--dry-run", description = "check the input, show what would be replaced, and write nothing")
    private boolean dryRun;

    @Option(
            names = "--delete-missing",
            description = "also delete the entities that belong to this source but are no longer in it; the command"
                    + " lists them and asks for confirmation")
    private boolean deleteMissing;

    @Option(
            names = "--replace-other-categories",
            description = "replace entities of another category that have the same ids, without asking; --yes confirms"
                    + " only deletions")
    private boolean replacesOtherCategories;

    @Mixin
    private Confirmation confirmation;

    @Mixin
    private RefusedRows refusedRows;

    @Option(names = "--json", description = "print the summary as JSON")
    private boolean json;

    @Spec
    private CommandSpec spec;

    /** The summary for {@code --json}. The fields of the {@link ImportEffect} are null if it is unknown. */
    private record Outcome(
            long entities,
            @Nullable Long added,
            @Nullable Long changed,
            @Nullable Long unchanged,
            @Nullable Long ofOtherCategory,
            long duplicates,
            long repaired,
            long bad,
            long incomplete,
            long skipped,
            Map<String, Long> byCategory,
            boolean dryRun,
            long missing,
            long deleted,
            @Nullable List<ImportEffect.Replacement> replacements) {

        static Outcome of(
                ImportSummary read, Optional<ImportEffect> effect, boolean dryRun, long missing, long deleted) {
            return new Outcome(
                    read.entities(),
                    effect.map(ImportEffect::added).orElse(null),
                    effect.map(ImportEffect::changed).orElse(null),
                    effect.map(ImportEffect::unchanged).orElse(null),
                    effect.map(ImportEffect::ofOtherCategory).orElse(null),
                    read.duplicates(),
                    read.repaired(),
                    read.bad(),
                    read.incomplete(),
                    read.skipped(),
                    read.byCategory(),
                    dryRun,
                    missing,
                    deleted,
                    effect.map(ImportEffect::replacements).orElse(null));
        }
    }

    @Override
    public Integer call() throws Exception {
        if (deleteMissing && !dryRun) {
            confirmation.requireFor("--delete-missing");
        }
        StackSettings settings = options.load();
        Wiring wiring = Wiring.of(settings);
        StoredWorld stored = new StoredWorld(wiring, /* isOptional= */ dryRun && !deleteMissing);
        List<WorldFile> files = source.files(deleteMissing, stored);
        Wiring writing = dryRun ? wiring : wiring.with(WorldAccess.topicsForWriting(settings));
        Optional<ImportScope> scope = deleteMissing ? Optional.of(new ImportScope()) : Optional.empty();
        try (StagedImport staged = new StagedImport()) {
            ImportSummary summary = read(files, staged, scope);
            // The target is opened before the comparison, so that Kafka reports if another writer outdates that.
            try (WorldTarget target = dryRun ? WorldTarget.nowhere() : writing.worldTarget()) {
                return apply(files, staged, summary, scope, stored, target);
            }
        }
    }

    /** Compares the entities with the world model, asks for confirmation, writes, and returns the exit code. */
    private int apply(
            List<WorldFile> files,
            StagedImport staged,
            ImportSummary summary,
            Optional<ImportScope> scope,
            StoredWorld stored,
            WorldTarget target)
            throws Exception {
        // A refused feature without an id may describe any entity.
        long withoutId = scope.map(ImportScope::withoutId).orElse(0L);
        SortedSet<EntityId> missing = new TreeSet<>();
        List<String> prefixes =
                files.stream().flatMap(file -> file.idPrefixes().stream()).toList();
        ImportEffect effect = staged.compare(stored, summary.byCategory().keySet(), prefixes, other -> {
            if (withoutId == 0 && scope.isPresent() && scope.get().isMissing(other)) {
                missing.add(other.id());
            }
        });
        PrintWriter err = spec.commandLine().getErr();
        stored.problem().ifPresent(why -> err.println("warning: it is unknown what the import would replace: " + why));
        if (!dryRun) {
            confirmReplacements(effect);
        }
        if (deleteMissing && withoutId == 0) {
            err.println(Plural.entities(missing.size()) + " of this source no longer in the input"
                    + Deletions.firstOf(missing));
        }
        boolean deletes = !missing.isEmpty() && !dryRun && confirmation.ask(Deletions.question(missing));
        Set<EntityId> deleted = deletes ? missing : Set.of();
        if (!dryRun) {
            write(staged, deleted, target);
        }
        report(summary, Optional.of(effect).filter(_ -> stored.problem().isEmpty()), missing.size(), deleted.size());
        if (withoutId > 0) {
            throw new FailedException(withoutId
                    + " refused features have no id, so the missing entities are unknown; nothing is deleted");
        }
        return refusedRows.exitCode(summary.entities(), summary.bad());
    }

    private void confirmReplacements(ImportEffect effect) throws InputException, FailedException {
        if (effect.ofOtherCategory() == 0 || replacesOtherCategories) {
            return;
        }
        ImportReport.otherCategories(effect, /* isDone= */ false)
                .forEach(spec.commandLine().getErr()::println);
        Optional<Terminal> terminal = Terminal.find();
        if (terminal.isEmpty()) {
            throw new InputException("nothing is imported; " + ImportReport.KEEP_OR_REPLACE);
        }
        if (!terminal.get().confirms("replace " + Plural.entities(effect.ofOtherCategory()) + "?")) {
            throw new FailedException("nothing is imported; " + ImportReport.KEEP_OR_REPLACE);
        }
    }

    private ImportSummary read(List<WorldFile> files, StagedImport staged, Optional<ImportScope> scope)
            throws FailedException, InputException {
        try (ImportProgressBar bar =
                ImportProgressBar.showingFirstProblems(spec.commandLine().getErr())) {
            return WorldImport.run(files, staged::add, scope, bar);
        } catch (SourceUnavailableException e) {
            throw new FailedException(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new InputException(String.valueOf(e.getMessage()));
        }
    }

    private static void write(StagedImport staged, Set<EntityId> deleted, WorldTarget target) throws Exception {
        try {
            staged.writeTo(target);
            for (EntityId id : deleted) {
                target.delete(id);
            }
            target.finish();
        } catch (KafkaException | WorldUnavailableException e) {
            if (target.written() == 0) {
                throw e;
            }
            throw new FailedException("the import has stopped after it changed " + Plural.entities(target.written())
                    + "; run it again to complete it. In its last step, " + e.getMessage());
        }
    }

    private void report(ImportSummary summary, Optional<ImportEffect> effect, long missing, long deleted) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(Json.of(Outcome.of(summary, effect, dryRun, missing, deleted)));
            return;
        }
        ImportReport.lines(summary, effect, dryRun).forEach(out::println);
        if (deleteMissing) {
            out.println(deleted + " of " + missing + " missing entities deleted");
        }
    }
}
