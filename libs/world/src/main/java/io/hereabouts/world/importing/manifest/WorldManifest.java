package io.hereabouts.world.importing.manifest;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.table.CoordinatePair;
import io.hereabouts.table.DecimalMark;
import io.hereabouts.table.ReferenceSystem;
import io.hereabouts.table.TableDialect;
import io.hereabouts.table.Texts;
import io.hereabouts.world.importing.CategoryRule;
import io.hereabouts.world.importing.CsvLayout;
import io.hereabouts.world.importing.GtfsFeed;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import io.hereabouts.world.importing.OsmCategories;
import io.hereabouts.world.importing.WorldFile;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The parser of a manifest: a JSON document that lists the files of a world model, and the import rules of each file.
 *
 * <pre>{@code
 * {"files": [
 *   {"file": "districts.geojson.gz",
 *    "id": {"property": "key", "prefix": "district/"},
 *    "category": {"constant": "zone/district"}},
 *   {"file": "city.gpkg", "layer": "trees",
 *    "id": {"number": true, "prefix": "tree/"},
 *    "category": {"constant": "tree"}},
 *   {"file": "detectors.csv",
 *    "csv": {"lon": "x", "lat": "y", "separator": ";",
 *            "decimalComma": true, "encoding": "ISO-8859-1", "crs": "EPSG:25833"},
 *    "id": {"property": "id"}, "duplicateIds": "first", "repair": true, "moving": true,
 *    "category": {"constant": "detector"}}]}
 * }</pre>
 *
 * <ul>
 *   <li>{@code file} is relative to the manifest's directory. {@code layer} names a layer or a sheet.
 *   <li>{@code id} names a property, or numbers the features from 1. By default, each feature's own id is used.
 *   <li>{@code category} has one of {@code constant}, {@code property} (optionally with {@code under}), {@code osm} and
 *       {@code osmMapping} (a file name). It may be omitted only for OpenStreetMap and GTFS.
 *   <li>{@code csv} names the geometry columns of CSV, a workbook or a JSON array. It can name one column as
 *       {@code wkt}, {@code latLon} or {@code lonLat} instead of {@code lon} and {@code lat}.
 *   <li>{@code name} is the property or column that is copied to the property {@code name}.
 *   <li>{@code duplicateIds} is {@code last} (the default), {@code first} or {@code refuse}.
 *   <li>{@code repair} repairs invalid geometries, and {@code moving} accepts features without a geometry.
 * </ul>
 */
public final class WorldManifest {

    /** Returns the local file for the value of a key {@code file}, for example by downloading it. */
    public interface Locator {
        Path locate(String file) throws IOException;

        /** Returns the character set that the source of a located file has declared, such as a server. */
        default Optional<Charset> charset(Path file) {
            return Optional.empty();
        }
    }

    private WorldManifest() {}

    /** Parses a manifest that lists only local files, like {@link #parse(String, Path, Locator)}. */
    public static List<WorldFile> parse(String text, Path directory) {
        return parse(text, directory, directory::resolve);
    }

    /**
     * Parses a manifest, and returns its files in order.
     *
     * @param directory the directory against which the names of category mappings are resolved
     * @throws IllegalArgumentException if the manifest is invalid; the message gives the line, the JSON path and the
     *     reason of each problem
     */
    public static List<WorldFile> parse(String text, Path directory, Locator locator) {
        try {
            return StrictObject.readJson(text, "'files'", root -> {
                List<StrictObject> entries = root.list("files");
                if (entries.isEmpty()) {
                    root.problem("files", "expected at least one file");
                }
                root.refuseUnknownKeys();
                Set<String> numberedPrefixes = new HashSet<>();
                List<WorldFile> files = new ArrayList<>();
                entries.forEach(entry ->
                        file(entry, directory, locator, numberedPrefixes).ifPresent(files::add));
                return files;
            });
        } catch (InvalidDocumentException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static Optional<WorldFile> file(
            StrictObject entry, Path directory, Locator locator, Set<String> numberedPrefixes) {
        Path path = entry.require("file")
                .parsed("file", name -> locate(locator, name))
                .orElse(null);
        boolean repair = entry.flag("repair");
        boolean moving = entry.flag("moving");
        String layer = entry.text("layer").orElse(null);
        String name = entry.text("name").orElse(null);
        Optional<Charset> declared = Optional.ofNullable(path).flatMap(locator::charset);
        CsvLayout csv = entry.object("csv")
                .flatMap(layout -> csv(layout, moving, declared))
                .orElse(null);
        IdRule id =
                entry.object("id").flatMap(rule -> id(rule, numberedPrefixes)).orElse(IdRule.ofFeature());
        CategoryRule category = entry.object("category")
                .flatMap(rule -> category(rule, directory))
                .orElse(CategoryRule.osmTags());
        DuplicateIds duplicates = switch (entry.oneOf("duplicateIds", "last", "first", "refuse")) {
            case "first" -> DuplicateIds.FIRST_WINS;
            case "refuse" -> DuplicateIds.REFUSE;
            default -> DuplicateIds.LAST_WINS;
        };
        entry.refuseUnknownKeys();
        if (path == null || (csv == null && entry.has("csv"))) {
            return Optional.empty();
        }
        try {
            if (!entry.has("category") && GtfsFeed.isGtfs(path)) {
                category = CategoryRule.ofProperty(EntityProperties.CATEGORIES, "");
            } else if (!entry.has("category") && (csv != null || !FileFormats.isOsm(path))) {
                entry.require("category");
                return Optional.empty();
            }
            return Optional.of(FileFormats.of(
                    path, csv, layer, new ImportRules(id, category, duplicates, repair, moving, name, false)));
        } catch (IOException e) {
            entry.problem("file", "cannot be read: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            entry.problem("", String.valueOf(e.getMessage()));
        }
        return Optional.empty();
    }

    private static Path locate(Locator locator, String file) {
        try {
            return locator.locate(file);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot be read: " + e.getMessage(), e);
        }
    }

    private static Optional<IdRule> id(StrictObject id, Set<String> numberedPrefixes) {
        String property = id.has("property") ? textOrEmpty(id, "property") : null;
        String prefix = textOrEmpty(id, "prefix");
        boolean number = id.flag("number");
        id.refuseUnknownKeys();
        if (number && !numberedPrefixes.add(prefix)) {
            id.problem("prefix", "an earlier file already uses the prefix '" + prefix + "' for numbered ids");
        }
        return id.attempt("", () -> new IdRule(property, prefix, number));
    }

    private static Optional<CategoryRule> category(StrictObject category, Path directory) {
        String under = textOrEmpty(category, "under");
        long ways = Stream.of("constant", "property", "osmMapping")
                .filter(category::has)
                .count();
        if (ways != (category.flag("osm") ? 0 : 1)) {
            category.problem("", "expected one of constant, property, osm and osmMapping");
        }
        category.refuseUnknownKeys();
        return ways == 0
                ? Optional.of(CategoryRule.osmTags())
                : category.parsed("constant", name -> CategoryRule.constant(Category.of(name)))
                        .or(() -> category.parsed("property", name -> CategoryRule.ofProperty(name, under)))
                        .or(() -> category.parsed("osmMapping", name -> osmMapping(directory.resolve(name))));
    }

    private static CategoryRule osmMapping(Path file) {
        try {
            return OsmCategories.parse(Texts.read(file));
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
        }
    }

    private static Optional<CsvLayout> csv(StrictObject csv, boolean moving, Optional<Charset> declared) {
        DecimalMark mark = csv.flag("decimalComma") ? DecimalMark.COMMA : DecimalMark.POINT;
        TableDialect dialect = TableDialect.DETECT
                .withSeparator(csv.parsed("separator", WorldManifest::separator).orElse(null))
                .withEncoding(csv.parsed("encoding", WorldManifest::charset)
                        .or(() -> declared)
                        .orElse(null))
                .withMultiline(csv.flag("multiline"))
                .withDecimalMark(csv.has("decimalComma") ? mark : null);
        ReferenceSystem system = csv.parsed("crs", ReferenceSystem::of).orElse(ReferenceSystem.LON_LAT);
        Optional<CsvLayout> layout = csv.attempt("", () -> new CsvLayout(place(csv, moving), dialect, system));
        csv.refuseUnknownKeys();
        return layout;
    }

    private static CsvLayout.Place place(StrictObject csv, boolean moving) {
        List<String> keys = Stream.of("lon", "lat", "latLon", "lonLat", "wkt")
                .filter(csv::has)
                .toList();
        if (keys.equals(List.of("lon", "lat"))) {
            return new CsvLayout.LonLat(csv.needed("lon"), csv.needed("lat"));
        }
        if (keys.equals(List.of("latLon"))) {
            return new CsvLayout.Pair(csv.needed("latLon"), CoordinatePair.Order.LAT_LON);
        }
        if (keys.equals(List.of("lonLat"))) {
            return new CsvLayout.Pair(csv.needed("lonLat"), CoordinatePair.Order.LON_LAT);
        }
        if (keys.equals(List.of("wkt"))) {
            return new CsvLayout.Wkt(csv.needed("wkt"));
        }
        if (keys.isEmpty() && moving) {
            return new CsvLayout.Nowhere();
        }
        throw new IllegalArgumentException("expected lon and lat, or wkt, latLon or lonLat, to name the columns");
    }

    private static Character separator(String text) {
        if (text.length() != 1) {
            throw new IllegalArgumentException("expected one character, found '" + text + "'");
        }
        return text.charAt(0);
    }

    private static Charset charset(String name) {
        try {
            return Charset.forName(name);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("unknown encoding '" + name + "'", e);
        }
    }

    private static String textOrEmpty(StrictObject parent, String key) {
        return parent.is(key, "") ? "" : parent.text(key).orElse("");
    }
}
