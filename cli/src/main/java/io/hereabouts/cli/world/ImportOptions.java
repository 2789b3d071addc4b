package io.hereabouts.cli.world;

import io.hereabouts.cli.common.HeaderFileOption;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.model.entity.Category;
import io.hereabouts.runtime.fetch.HttpResource;
import io.hereabouts.runtime.ops.ShellWords;
import io.hereabouts.table.TableSample;
import io.hereabouts.world.importing.CategoryRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.OsmCategories;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.importing.guess.ImportChoices;
import io.hereabouts.world.importing.guess.ImportGuess;
import io.hereabouts.world.importing.guess.ImportOption;
import io.hereabouts.world.importing.manifest.FileFormats;
import io.hereabouts.world.importing.manifest.FileFormats.Format;
import io.hereabouts.world.importing.manifest.WorldManifest;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/**
 * The options that select the input of {@code world import} and {@code world validate}, and turn features into
 * entities. Some fields look unused, because each {@link ImportOption} is read from picocli by option name.
 */
@SuppressWarnings("UnusedVariable")
final class ImportOptions {

    @Parameters(
            arity = "0..*",
            paramLabel = "FILE|URL",
            description =
                    "GeoJSON, JSON array, OpenStreetMap (PBF or XML) or CSV files, also gzipped (.gz), or GTFS feeds;"
                            + " if GDAL is installed, also Shapefile, GeoPackage, KML and other vector formats")
    private List<String> files = List.of();

    @Mixin
    private HeaderFileOption headers = new HeaderFileOption();

    @Option(names = "--layer", paramLabel = "NAME", description = "the layer to read, if the file has several")
    private @Nullable String layer;

    @Option(
            names = "--manifest",
            paramLabel = "FILE",
            description = "JSON file that lists files and the options for each; see docs/guides/world-model.md")
    private @Nullable Path manifest;

    @Option(
            names = "--id",
            paramLabel = "PROPERTY",
            description = "property or column with the entity id; default: the id of the feature, or else a guess")
    private @Nullable String id;

    @Option(names = "--id-prefix", paramLabel = "TEXT", description = "put this text before each id, such as district/")
    private @Nullable String idPrefix;

    @Option(names = "--number-ids", description = "use the position of each feature in the file as its id")
    private boolean numberIds;

    @Option(
            names = "--name",
            paramLabel = "PROPERTY",
            description = "property or column with the display name, which is copied to the property 'name'")
    private @Nullable String name;

    @Option(names = "--category", paramLabel = "PATH", description = "category of all entities, such as zone/district")
    private @Nullable String category;

    @Option(
            names = "--category-property",
            paramLabel = "PROPERTY",
            description = "property or column with the category; default for --sql: the column category")
    private @Nullable String categoryProperty;

    @Option(
            names = "--category-under",
            paramLabel = "PATH",
            description = "parent category for the values of --category-property")
    private @Nullable String categoryUnder;

    @Option(
            names = "--osm",
            description = "derive the categories from OpenStreetMap tags; the default for OpenStreetMap files")
    private boolean osm;

    @Option(
            names = "--osm-mapping",
            paramLabel = "FILE",
            description = "derive the categories from OpenStreetMap tags with the rules in this file; see"
                    + " docs/reference/importing.md")
    private @Nullable Path osmMapping;

    @Mixin
    private CsvOptions csv;

    @Mixin
    private QueryOptions query;

    @Option(
            names = "--duplicate-ids",
            paramLabel = "last|first|refuse",
            description = "if an id occurs more than once in a file: use the last feature (default), use the first, or"
                    + " refuse the later ones as invalid")
    private @Nullable String duplicateIds;

    @Option(names = "--repair", description = "repair invalid geometries where possible, instead of refusing them")
    private boolean repair;

    @Option(
            names = "--moving",
            description =
                    "accept rows without a geometry, for entities such as vehicles that publish their own location")
    private boolean moving;

    @Spec
    private CommandSpec spec;

    private boolean categoriesAreNeeded = true;

    /** Returns whether the options name files, a manifest or a query. */
    boolean isGiven() {
        return !files.isEmpty() || manifest != null || query.isGiven();
    }

    /** Makes categories optional. If no option defines a category, every feature then gets the category {@code any}. */
    void needNoCategories() {
        categoriesAreNeeded = false;
    }

    /** @param deletesMissing whether the import deletes the entities that its input lacks */
    List<WorldFile> files(boolean deletesMissing) throws InputException {
        if ((files.isEmpty() ? 0 : 1) + (manifest == null ? 0 : 1) + (query.isGiven() ? 1 : 0) != 1) {
            throw new InputException("give exactly one of: files, --manifest or --sql");
        }
        if (manifest != null && manifest.toString().matches("(?is)https?:/.*")) {
            throw new InputException("--manifest takes a file, which may list URLs");
        }
        try {
            Downloads downloads = new Downloads(
                    headers.lines(), deletesMissing, spec.commandLine().getErr());
            if (manifest != null) {
                refuseRules();
                Path directory = manifest.resolveSibling("");
                return downloads.checked(WorldManifest.parse(
                        Files.readString(manifest),
                        directory,
                        file -> HttpResource.isUrl(file) ? downloads.fetch(file) : directory.resolve(file)));
            }
            if (layer != null && query.isGiven()) {
                throw new InputException("--layer has no effect with --sql");
            }
            ImportChoices given = given();
            warnOfSwappedColumns(given);
            CategoryRule mapping = osmMapping == null ? null : mapping(osmMapping);
            if (query.isGiven()) {
                ImportChoices choices =
                        given.hasCategories() ? given : given.with(ImportOption.CATEGORY_PROPERTY, "category");
                return List.of(query.query(rules(choices, mapping)));
            }
            List<WorldFile> worldFiles = new ArrayList<>();
            Set<String> numberedPrefixes = new HashSet<>();
            for (String source : files) {
                boolean isUrl = HttpResource.isUrl(source);
                Path file = isUrl ? downloads.fetch(source) : Path.of(source);
                String fileName = isUrl ? Downloads.nameForGuess(source, file) : source;
                ImportGuess guess = guess(file, fileName, given);
                if (isUrl
                        && !given.hasAny(ImportOption.ID_PREFIX)
                        && "entity/".equals(guess.choices().values().get(ImportOption.ID_PREFIX))) {
                    // All such imports would get the same ids, and replace each other's entities.
                    throw new InputException("the URL does not say what its features are; give --category");
                }
                ImportRules rules = rules(guess.choices(), mapping);
                if (rules.ids().numbered() && !numberedPrefixes.add(rules.ids().prefix())) {
                    throw new InputException(
                            "--number-ids takes one file; a manifest can give each file its own prefix");
                }
                worldFiles.add(
                        guess.format() == Format.OTHER || layer != null
                                ? FileFormats.of(file, null, layer, rules)
                                : guess.reader(rules));
            }
            return downloads.checked(worldFiles);
        } catch (IOException e) {
            throw new InputException("cannot be read: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw new InputException((manifest == null ? "" : "--manifest " + manifest + ": ") + e.getMessage());
        }
    }

    private void refuseRules() throws InputException {
        for (OptionSpec option : spec.options()) {
            if (!option.longestName().equals("--manifest")
                    && spec.commandLine().getParseResult().hasMatchedOption(option)) {
                throw new InputException(
                        option.longestName() + " has no effect with --manifest, which has the rules of each file");
            }
        }
    }

    private ImportChoices given() {
        ParseResult parsed = spec.commandLine().getParseResult();
        Map<ImportOption, String> values = new EnumMap<>(ImportOption.class);
        for (ImportOption option : ImportOption.values()) {
            OptionSpec matched = parsed.matchedOption(option.key());
            if (matched != null) {
                values.put(option, String.valueOf(matched.<Object>getValue()));
            }
        }
        if (osmMapping != null && values.put(ImportOption.OSM, "true") != null) {
            throw new IllegalArgumentException("give either --osm or --osm-mapping, but not both");
        }
        return new ImportChoices(values);
    }

    /** Guesses the options that the user has omitted for one file, and prints the guesses as command-line options. */
    private ImportGuess guess(Path file, String fileName, ImportChoices given) throws InputException {
        ImportGuess guess;
        try {
            guess = ImportGuess.of(file, fileName, given, ReadProgress.NONE);
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            throw new InputException(reason.contains(file.toString()) ? reason : file + ": " + reason);
        }
        String guessed = guess.choices().values().entrySet().stream()
                .filter(choice -> !given.hasAny(choice.getKey()))
                .map(choice -> "--" + choice.getKey().key()
                        + (choice.getKey().isFlag() ? "" : " " + ShellWords.quote(choice.getValue())))
                .collect(Collectors.joining(" "));
        if (guess.problem().isPresent()) {
            throw new InputException(file + ": " + guess.problem().get()
                    + ((guess.format() == Format.CSV || guess.format() == Format.JSON) && !guess.isHistory()
                            ? " Name the columns of the geometry with --lon and --lat, or with --wkt."
                                    + " For vehicles and other entities that publish their own location, add --moving."
                            : ""));
        }
        if (!guessed.isEmpty()) {
            PrintWriter err = spec.commandLine().getErr();
            err.println(file.getFileName() + ": guessed " + guessed);
            if (guess.choices().hasAny(ImportOption.NUMBER_IDS)
                    && !numberIds
                    && !guess.columns().isEmpty()) {
                err.println("No column seems to contain ids; choose one with --id. The columns are: "
                        + String.join(", ", guess.columns()) + ".");
            }
            err.println(guess.nameColumn()
                            .filter(_ -> name == null)
                            .map(column -> "Names come from " + column + " (--name). ")
                            .orElse("")
                    + "To override a guess, give that option yourself.");
            err.flush();
        }
        return guess;
    }

    /** Prints only a warning, because some files really have the wrong names above their coordinates. */
    private void warnOfSwappedColumns(ImportChoices given) {
        String lon = given.values().getOrDefault(ImportOption.LON, "");
        String lat = given.values().getOrDefault(ImportOption.LAT, "");
        if (new TableSample.LonLat(lon, lat).seemsSwapped()) {
            spec.commandLine()
                    .getErr()
                    .println("warning: --lon " + ShellWords.quote(lon) + " and --lat " + ShellWords.quote(lat)
                            + " seem to be swapped; --lon names the column with the longitude (east or west)");
        }
    }

    private ImportRules rules(ImportChoices choices, @Nullable CategoryRule mapping) {
        if (mapping != null) {
            return choices.rules().withCategories(mapping);
        }
        return categoriesAreNeeded || given().hasCategories()
                ? choices.rules()
                : choices.rules().withCategories(CategoryRule.constant(Category.of("any")));
    }

    private static CategoryRule mapping(Path file) {
        try {
            return OsmCategories.parse(Files.readString(file));
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException("--osm-mapping " + file + ": cannot be read: " + e.getMessage(), e);
        }
    }
}
