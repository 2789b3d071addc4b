package io.hereabouts.resolver.importing.guess;

import static io.hereabouts.resolver.importing.guess.ImportOption.CATEGORY;
import static io.hereabouts.resolver.importing.guess.ImportOption.CATEGORY_PROPERTY;
import static io.hereabouts.resolver.importing.guess.ImportOption.CATEGORY_UNDER;
import static io.hereabouts.resolver.importing.guess.ImportOption.DECIMAL_COMMA;
import static io.hereabouts.resolver.importing.guess.ImportOption.ENCODING;
import static io.hereabouts.resolver.importing.guess.ImportOption.ID;
import static io.hereabouts.resolver.importing.guess.ImportOption.ID_PREFIX;
import static io.hereabouts.resolver.importing.guess.ImportOption.LAT;
import static io.hereabouts.resolver.importing.guess.ImportOption.LON;
import static io.hereabouts.resolver.importing.guess.ImportOption.MOVING;
import static io.hereabouts.resolver.importing.guess.ImportOption.NAME;
import static io.hereabouts.resolver.importing.guess.ImportOption.NUMBER_IDS;
import static io.hereabouts.resolver.importing.guess.ImportOption.OSM;
import static io.hereabouts.resolver.importing.guess.ImportOption.SEPARATOR;
import static io.hereabouts.resolver.importing.guess.ImportOption.WKT;

import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.resolver.importing.CountedFile;
import io.hereabouts.resolver.importing.CsvFile;
import io.hereabouts.resolver.importing.ImportRules;
import io.hereabouts.resolver.importing.ReadProgress;
import io.hereabouts.resolver.importing.WorldFile;
import io.hereabouts.resolver.importing.manifest.FileFormats;
import io.hereabouts.resolver.importing.manifest.FileFormats.Format;
import io.hereabouts.runtime.table.CsvSample;
import io.hereabouts.runtime.table.Names;
import io.hereabouts.runtime.table.TableSample;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The format of a file and the options to import it with. The user's choices are kept, and the rest is guessed from the
 * first rows and from the name of the file. Guessing reads no other file and never runs GDAL. Immutable.
 *
 * @param columns the columns or properties that the options can name
 * @param choices the user's and the guessed ones together
 * @param problem why an import with these choices would be useless, in whole sentences; empty if nothing is known
 * @param isHistory true if the problem is that the file has readings over time, which are for a replay
 */
public record ImportGuess(
        Path file,
        Format format,
        List<String> columns,
        ImportChoices choices,
        Optional<String> problem,
        boolean isHistory) {

    /** A column with more values than this holds descriptions rather than kinds. */
    private static final int MAX_KINDS = 30;

    /** Rules for reading a sample, whose features they are not applied to. */
    private static final ImportRules NO_RULES = new ImportChoices(Map.of()).rules();

    /**
     * Looks at a file.
     *
     * @param name the name by which the user knows the file; it is never used as a path
     * @param progress is told how far the parsers have read, and may stop them by throwing
     * @throws IOException if the file is missing, or its beginning cannot be read
     * @throws IllegalArgumentException if a given value is invalid
     */
    public static ImportGuess of(Path file, String name, ImportChoices given, ReadProgress progress)
            throws IOException {
        boolean isCsv = given.hasAny(LON, WKT, SEPARATOR);
        Format format = isCsv ? Format.CSV : FileFormats.detect(file, name, progress);
        String noun = Names.nounOfFile(name);
        return switch (format) {
            case CSV -> ofCsv(file, noun, given, progress);
            case GEOJSON, GEOJSON_SEQ -> {
                FeatureSample sample = FeatureSample.read(format.reader(file, null, NO_RULES), progress);
                TableSample table = sample.table();
                Optional<String> history = history(given, sample, table);
                yield new ImportGuess(
                        file,
                        format,
                        table.columns(),
                        withEntities(given, sample, table, noun),
                        history.or(sample::coordinateProblem),
                        history.isPresent());
            }
            case OSM_PBF, OSM_XML ->
                new ImportGuess(
                        file,
                        format,
                        List.of(),
                        given.hasCategories() ? given : given.with(OSM, "true"),
                        Optional.empty(),
                        false);
            case OTHER ->
                new ImportGuess(
                        file,
                        format,
                        List.of(),
                        withEntities(given, FeatureSample.EMPTY, FeatureSample.EMPTY.table(), noun),
                        Optional.empty(),
                        false);
        };
    }

    /**
     * Returns the file with one of our own readers.
     *
     * @param rules usually those of {@link #choices}
     * @throws IllegalStateException if the format is {@link Format#OTHER}
     */
    public WorldFile reader(ImportRules rules) {
        return format.reader(file, choices.layout(), rules);
    }

    /** The column by which entities will be shown: the chosen one, or that of {@link EntityProperties#displayName}. */
    public Optional<String> nameColumn() {
        Map<String, String> ownNames = new HashMap<>();
        columns.forEach(column -> ownNames.put(column, column));
        // the id is not kept as a property
        ownNames.remove(choices.text(ID));
        return choices.hasAny(NAME) ? Optional.of(choices.text(NAME)) : new EntityProperties(ownNames).displayName();
    }

    private static ImportGuess ofCsv(Path file, String noun, ImportChoices given, ReadProgress progress)
            throws IOException {
        CsvSample csv;
        try (InputStream in = new CountedFile(file, ReadProgress.NONE).content()) {
            csv = CsvSample.read(in, given.encoding(), given.separator());
        }
        TableSample table = csv.table();
        ImportChoices choices = withGeometry(given, table)
                .with(SEPARATOR, csv.separator() == '\t' ? "tab" : String.valueOf(csv.separator()))
                .with(ENCODING, csv.encoding().name());
        if (table.rows().isEmpty() && !choices.hasAny(LON, WKT, MOVING)) {
            throw new IOException("the file has no rows below its header");
        }
        Optional<String> problem = missingColumn(choices, table);
        FeatureSample sample = choices.hasAny(LON, WKT) ? sampleOfCsv(file, choices, progress) : FeatureSample.EMPTY;
        Optional<String> history = history(given, sample, table);
        return new ImportGuess(
                file,
                Format.CSV,
                table.columns(),
                withEntities(choices, sample, table, noun),
                history.or(() -> problem).or(sample::coordinateProblem),
                history.isPresent());
    }

    /** Explains that the file is for a replay, unless the user has chosen the ids or wants its moving entities. */
    private static Optional<String> history(ImportChoices given, FeatureSample sample, TableSample table) {
        if (given.hasAny(ID, NUMBER_IDS, MOVING) || !lacksIds(sample, table)) {
            return Optional.empty();
        }
        return table.historyId()
                .map(column -> "The file looks like a history, because it has times and the ids in '" + column
                        + "' repeat. To replay it, begin with 'hereabouts replay FILE --guess-mapping'."
                        + " To import each row as an entity instead, number the rows (--number-ids).");
    }

    private static boolean lacksIds(FeatureSample sample, TableSample table) {
        return sample.features().isEmpty() ? !table.rows().isEmpty() : sample.lacksIds();
    }

    private static FeatureSample sampleOfCsv(Path file, ImportChoices choices, ReadProgress progress) {
        try {
            return FeatureSample.read(new CsvFile(file, choices.layout(), NO_RULES), progress);
        } catch (IOException e) {
            // The import reports a bad header itself. The user needs the guess to correct the options.
            return FeatureSample.EMPTY;
        }
    }

    private static ImportChoices withGeometry(ImportChoices given, TableSample table) {
        ImportChoices choices = given.hasAny(LON, WKT, MOVING)
                ? given
                : table.wkt()
                        .map(column -> given.with(WKT, column))
                        .or(() -> table.lonLat().map(found -> given.with(Map.of(LON, found.lon(), LAT, found.lat()))))
                        .orElse(given);
        boolean comma =
                choices.hasAny(LON) && Stream.of(LON, LAT).map(choices::text).anyMatch(table::hasDecimalComma);
        return comma ? choices.with(DECIMAL_COMMA, "true") : choices;
    }

    private static Optional<String> missingColumn(ImportChoices choices, TableSample table) {
        String columns = String.join(", ", table.columns());
        if (!choices.hasAny(LON, WKT, MOVING)) {
            return Optional.of("No columns with longitude and latitude, or with WKT, were recognized."
                    + " The columns are: " + columns + ".");
        }
        return Stream.of(LON, LAT, WKT, ID, NAME, CATEGORY_PROPERTY)
                .map(choices::text)
                .filter(column -> !column.isEmpty() && !table.columns().contains(column))
                .findFirst()
                .map(column -> "There is no column '" + column + "'. The columns are: " + columns + ".");
    }

    private static ImportChoices withEntities(
            ImportChoices given, FeatureSample sample, TableSample table, String noun) {
        return withIds(withCategories(given, sample, table, noun), sample, table, noun);
    }

    private static ImportChoices withCategories(
            ImportChoices given, FeatureSample sample, TableSample table, String noun) {
        if (given.hasCategories()) {
            return given;
        }
        if (sample.isOsm() && !table.columns().contains(EntityProperties.CATEGORIES)) {
            return given.with(OSM, "true");
        }
        Optional<String> category =
                wordColumns(table, "categories|category|kategorie").findFirst();
        if (category.isPresent()) {
            return given.with(CATEGORY_PROPERTY, category.get());
        }
        Optional<String> kind = wordColumns(table, "kind|type|class")
                .filter(column -> table.values(column).distinct().count() <= MAX_KINDS)
                .findFirst();
        if (kind.isEmpty()) {
            return given.with(CATEGORY, noun);
        }
        // "primary" in roads.csv becomes road/primary, but "road/primary" is a whole category already
        boolean isWhole =
                given.hasAny(CATEGORY_UNDER) || table.values(kind.get()).anyMatch(each -> each.contains("/"));
        return (isWhole ? given : given.with(CATEGORY_UNDER, noun)).with(CATEGORY_PROPERTY, kind.get());
    }

    /** The columns with these names that have a word in every row, so that no row is rejected because of a guess. */
    private static Stream<String> wordColumns(TableSample table, String names) {
        return table.columns().stream()
                .filter(column -> column.toLowerCase(Locale.ROOT).matches(names))
                .filter(column -> !table.rows().isEmpty()
                        && table.values(column)
                                        .filter(value -> !TableSample.isNumber(value) && value.matches("[^+#]+"))
                                        .count()
                                == table.rows().size());
    }

    /** An id that the user has named, or that a feature has of its own, gets no prefix unless the user gives one. */
    private static ImportChoices withIds(ImportChoices given, FeatureSample sample, TableSample table, String noun) {
        if (given.hasAny(ID) || !(lacksIds(sample, table) || given.hasAny(NUMBER_IDS))) {
            return given;
        }
        String category = given.text(CATEGORY);
        String kind = category.isEmpty() ? noun : category.substring(category.lastIndexOf('/') + 1);
        Optional<String> column =
                given.hasAny(NUMBER_IDS) ? Optional.empty() : table.uniqueId().or(table::historyId);
        ImportChoices choices = column.map(id -> given.with(ID, id)).orElseGet(() -> given.with(NUMBER_IDS, "true"));
        String prefix = column.map(id -> table.idPrefix(id, kind)).orElse(kind + "/");
        return given.hasAny(ID_PREFIX) || prefix.isEmpty() ? choices : choices.with(ID_PREFIX, prefix);
    }
}
