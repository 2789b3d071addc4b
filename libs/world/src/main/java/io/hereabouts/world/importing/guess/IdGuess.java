package io.hereabouts.world.importing.guess;

import static io.hereabouts.world.importing.guess.ImportOption.CATEGORY;
import static io.hereabouts.world.importing.guess.ImportOption.DUPLICATE_IDS;
import static io.hereabouts.world.importing.guess.ImportOption.ID;
import static io.hereabouts.world.importing.guess.ImportOption.ID_PREFIX;
import static io.hereabouts.world.importing.guess.ImportOption.MOVING;
import static io.hereabouts.world.importing.guess.ImportOption.NUMBER_IDS;

import io.hereabouts.table.IdColumns;
import io.hereabouts.table.KnownIds;
import io.hereabouts.table.TableSample;
import io.hereabouts.world.importing.GdalFile;
import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.WorldFile;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Guesses the options that say how the entities of an imported file get their ids. */
public final class IdGuess {

    private IdGuess() {}

    static boolean lacksIds(FeatureSample sample, TableSample table) {
        return sample.features().isEmpty() ? !table.rows().isEmpty() : sample.lacksIds();
    }

    /**
     * Guesses an id column, or chooses numbered ids, and adds a suitable prefix. No prefix is guessed if the user has
     * named the id column, or if the features' own ids are used.
     */
    static ImportChoices withIds(ImportChoices given, FeatureSample sample, TableSample table, String noun) {
        if (given.hasAny(ID) || !(lacksIds(sample, table) || given.hasAny(NUMBER_IDS))) {
            return given;
        }
        Optional<String> column = given.hasAny(NUMBER_IDS)
                ? Optional.empty()
                : IdColumns.unique(table).stream()
                        .findFirst()
                        .or(() -> IdColumns.history(table))
                        .or(() -> IdColumns.nearlyUnique(table));
        return withColumn(given, column, table, kind(given, noun));
    }

    /** Returns the word for the entities of an import: the last level of their category, or else the file's noun. */
    public static String kind(ImportChoices choices, String noun) {
        String category = choices.text(CATEGORY);
        return category.isEmpty() ? noun : category.substring(category.lastIndexOf('/') + 1);
    }

    /**
     * Prefers an id column whose values the world model has. Also guesses the ids of a file that only GDAL can read.
     *
     * @param given the options that the user has given
     * @param guessed those options together with the options of an {@link ImportGuess}
     * @param known the ids that the world model has; a column with these ids is preferred
     */
    public static ImportChoices corrected(
            WorldFile file,
            String noun,
            ImportChoices given,
            ImportChoices guessed,
            KnownIds known,
            ReadProgress progress)
            throws IOException {
        ImportChoices choices = guessed;
        if (file instanceof GdalFile && !guessed.hasAny(ID, NUMBER_IDS)) {
            FeatureSample sample = FeatureSample.read(file, progress);
            choices = withIds(guessed, sample, sample.table(), noun);
        }
        if (!needsUniqueColumn(given, choices)) {
            return choices;
        }
        TableSample table = FeatureSample.read(file, progress).table();
        String first = choices.text(ID);
        // The sample lacks the order of the columns, so only known ids outrank the first guess.
        String column = IdColumns.unique(table, known).stream()
                .findFirst()
                .filter(each -> table.values(each).anyMatch(value -> known.has(each, value)))
                .orElse(first);
        if (!column.equals(first)) {
            Map<ImportOption, String> others = new EnumMap<>(choices.values());
            others.keySet().removeIf(option -> (option == ID || option == ID_PREFIX) && !given.hasAny(option));
            choices = withColumn(new ImportChoices(others), Optional.of(column), table, kind(choices, noun));
        }
        return choices;
    }

    /** Returns whether the ids come from a guessed column, in which each place should have a value of its own. */
    public static boolean needsUniqueColumn(ImportChoices given, ImportChoices guessed) {
        // A list of vehicles may come from a table with many rows for each vehicle.
        return guessed.hasAny(ID) && !given.hasAny(ID, DUPLICATE_IDS, MOVING);
    }

    /** Returns up to {@code limit} features from the beginning of a file. An error in the file only ends the list. */
    public static List<RawFeature> sample(WorldFile file, ReadProgress progress, int limit) throws IOException {
        return FeatureSample.read(file, progress).features().stream()
                .limit(limit)
                .toList();
    }

    private static ImportChoices withColumn(
            ImportChoices given, Optional<String> column, TableSample table, String kind) {
        ImportChoices choices = column.map(id -> given.with(ID, id)).orElseGet(() -> given.with(NUMBER_IDS, "true"));
        String prefix = column.map(id -> IdColumns.prefix(table, id, kind)).orElse(kind + "/");
        return given.hasAny(ID_PREFIX) || prefix.isEmpty() ? choices : choices.with(ID_PREFIX, prefix);
    }
}
