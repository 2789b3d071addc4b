package io.hereabouts.cli.world;

import io.hereabouts.cli.common.InputException;
import io.hereabouts.model.entity.Category;
import io.hereabouts.resolver.importing.CategoryRule;
import io.hereabouts.resolver.importing.CsvLayout;
import io.hereabouts.resolver.importing.IdRule;
import io.hereabouts.resolver.importing.ImportRules;
import io.hereabouts.resolver.importing.OsmCategories;
import io.hereabouts.resolver.importing.WorldFile;
import io.hereabouts.resolver.importing.manifest.FileFormats;
import io.hereabouts.resolver.importing.manifest.WorldManifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The options for the sources and rules of {@code world import}. */
final class ImportOptions {

    @Parameters(
            arity = "0..*",
            paramLabel = "FILE",
            description = {
                "GeoJSON, GeoJSON-seq, OSM PBF or XML, or CSV (with --lon and --lat, or --wkt), plain or .gz;",
                "with GDAL installed also Shapefile, GeoPackage, KML and every other vector format"
            })
    private List<Path> files = List.of();

    @Option(names = "--layer", paramLabel = "NAME", description = "the layer to read, if the file has several")
    private @Nullable String layer;

    @Option(
            names = "--manifest",
            paramLabel = "FILE",
            description = "JSON that names files and rules; see docs/guides/world-model.md")
    private @Nullable Path manifest;

    @Option(
            names = "--id",
            paramLabel = "PROPERTY",
            description = "property or column with the id; default: the Feature's id")
    private @Nullable String id;

    @Option(names = "--id-prefix", paramLabel = "TEXT", description = "put before each id, e.g. district/")
    private String idPrefix = "";

    @Option(names = "--number-ids", description = "use each feature's number in its file as id; needs --id-prefix")
    private boolean numberIds;

    @Option(names = "--category", paramLabel = "PATH", description = "category of all entities")
    private @Nullable String category;

    @Option(
            names = "--category-property",
            paramLabel = "PROPERTY",
            description = "property or column with the category; the default is the column category of a query")
    private @Nullable String categoryProperty;

    @Option(names = "--category-under", paramLabel = "PATH", description = "put the property's category below this one")
    private String categoryUnder = "";

    @Option(names = "--osm", description = "categories by OpenStreetMap tags; the default for OSM files")
    private boolean osm;

    @Option(
            names = "--osm-mapping",
            paramLabel = "FILE",
            description = "categories by OpenStreetMap tags, by rules of your own; see docs/guides/world-model.md")
    private @Nullable Path osmMapping;

    @Mixin
    private CsvOptions csv;

    @Mixin
    private QueryOptions query;

    @Option(
            names = "--duplicate-ids",
            paramLabel = "last|first|refuse",
            defaultValue = "last",
            description = "which feature of an id counts; default ${DEFAULT-VALUE}")
    private DuplicateIds duplicateIds = DuplicateIds.LAST;

    @Option(names = "--repair", description = "repair invalid geometries as far as that is possible; they are counted")
    private boolean repair;

    @Option(names = "--moving", description = "take rows without geometry: vehicles, which say where they are")
    private boolean moving;

    @Spec
    private CommandSpec spec;

    private enum DuplicateIds {
        LAST(ImportRules.DuplicateIds.LAST_WINS),
        FIRST(ImportRules.DuplicateIds.FIRST_WINS),
        REFUSE(ImportRules.DuplicateIds.REFUSE);

        private final ImportRules.DuplicateIds rule;

        DuplicateIds(ImportRules.DuplicateIds rule) {
            this.rule = rule;
        }
    }

    private boolean categoriesAreNeeded = true;

    /** True if something is to be read. */
    boolean isGiven() {
        return !files.isEmpty() || manifest != null || query.isGiven();
    }

    /** Features may be of any category, where nothing is said about it. */
    void needNoCategories() {
        categoriesAreNeeded = false;
    }

    List<WorldFile> files() throws InputException {
        if ((files.isEmpty() ? 0 : 1) + (manifest == null ? 0 : 1) + (query.isGiven() ? 1 : 0) != 1) {
            throw new InputException("expected files, --manifest or --sql, one of them");
        }
        try {
            if (manifest != null) {
                refuseRules();
                return WorldManifest.parse(Files.readString(manifest), manifest.resolveSibling(""));
            }
            if (numberIds && files.size() > 1) {
                throw new InputException("--number-ids takes one file; a manifest can give each file its own prefix");
            }
            if (layer != null && query.isGiven()) {
                throw new InputException("--layer has no effect with --sql");
            }
            CsvLayout layout = csv.layout(moving && files.stream().allMatch(FileFormats::isNamedCsv));
            CategoryRule categories = categories(layout);
            ImportRules rules =
                    new ImportRules(new IdRule(id, idPrefix, numberIds), categories, duplicateIds.rule, repair, moving);
            if (query.isGiven()) {
                return List.of(query.query(rules));
            }
            List<WorldFile> worldFiles = new ArrayList<>();
            for (Path file : files) {
                worldFiles.add(FileFormats.of(file, layout, layer, rules));
            }
            return worldFiles;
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

    private CategoryRule categories(@Nullable CsvLayout layout) throws IOException {
        int ways = (category == null ? 0 : 1)
                + (categoryProperty == null ? 0 : 1)
                + (osm ? 1 : 0)
                + (osmMapping == null ? 0 : 1);
        if (ways == 0 && !categoriesAreNeeded) {
            return CategoryRule.constant(Category.of("any"));
        }
        if (ways == 0 && query.isGiven()) {
            return CategoryRule.ofProperty("category", categoryUnder);
        }
        if (ways == 0 && layout == null && areAllOsm()) {
            return CategoryRule.osmTags();
        }
        if (ways != 1) {
            throw new IllegalArgumentException(
                    "expected one of --category, --category-property, --osm and --osm-mapping");
        }
        if (category != null) {
            return CategoryRule.constant(Category.of(category));
        }
        if (osmMapping != null) {
            return mapping(osmMapping);
        }
        return categoryProperty == null
                ? CategoryRule.osmTags()
                : CategoryRule.ofProperty(categoryProperty, categoryUnder);
    }

    private boolean areAllOsm() throws IOException {
        for (Path file : files) {
            if (!FileFormats.isOsm(file)) {
                return false;
            }
        }
        return true;
    }

    private static CategoryRule mapping(Path file) {
        try {
            return OsmCategories.parse(Files.readString(file));
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException("--osm-mapping " + file + ": cannot be read: " + e.getMessage(), e);
        }
    }
}
