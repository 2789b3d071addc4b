package io.hereabouts.world.importing.guess;

import static io.hereabouts.world.importing.guess.ImportOption.CATEGORY;
import static io.hereabouts.world.importing.guess.ImportOption.CATEGORY_PROPERTY;
import static io.hereabouts.world.importing.guess.ImportOption.CATEGORY_UNDER;
import static io.hereabouts.world.importing.guess.ImportOption.CRS;
import static io.hereabouts.world.importing.guess.ImportOption.DECIMAL_COMMA;
import static io.hereabouts.world.importing.guess.ImportOption.DECIMAL_POINT;
import static io.hereabouts.world.importing.guess.ImportOption.DUPLICATE_IDS;
import static io.hereabouts.world.importing.guess.ImportOption.ENCODING;
import static io.hereabouts.world.importing.guess.ImportOption.ID;
import static io.hereabouts.world.importing.guess.ImportOption.ID_PREFIX;
import static io.hereabouts.world.importing.guess.ImportOption.LAT;
import static io.hereabouts.world.importing.guess.ImportOption.LAT_LON;
import static io.hereabouts.world.importing.guess.ImportOption.LAYER;
import static io.hereabouts.world.importing.guess.ImportOption.LON;
import static io.hereabouts.world.importing.guess.ImportOption.LON_LAT;
import static io.hereabouts.world.importing.guess.ImportOption.MOVING;
import static io.hereabouts.world.importing.guess.ImportOption.NAME;
import static io.hereabouts.world.importing.guess.ImportOption.NUMBER_IDS;
import static io.hereabouts.world.importing.guess.ImportOption.OSM;
import static io.hereabouts.world.importing.guess.ImportOption.REPAIR;
import static io.hereabouts.world.importing.guess.ImportOption.SEPARATOR;
import static io.hereabouts.world.importing.guess.ImportOption.WKT;

import io.hereabouts.model.entity.Category;
import io.hereabouts.table.CoordinatePair;
import io.hereabouts.table.DecimalMark;
import io.hereabouts.table.ReferenceSystem;
import io.hereabouts.table.TableDialect;
import io.hereabouts.world.importing.CategoryRule;
import io.hereabouts.world.importing.CsvLayout;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.ImportRules.DuplicateIds;
import java.nio.charset.Charset;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The option values of one import. The values never contradict each other, but options may be unset so that
 * {@link ImportGuess} can choose them. Immutable.
 *
 * @param values the values, in the declaration order of {@link ImportOption}; a flag is present only if it is
 *     {@code true}
 */
public record ImportChoices(Map<ImportOption, String> values) {

    /**
     * Validates the values, and removes flags that are {@code false}.
     *
     * @throws IllegalArgumentException if a value is invalid or options contradict each other; the message names the
     *     options
     */
    public ImportChoices {
        Map<ImportOption, String> kept = new EnumMap<>(ImportOption.class);
        values.forEach((option, value) -> {
            require(!option.isFlag() || value.matches("true|false"), "--" + option.key() + ": expected true or false");
            if (!option.isFlag() || value.equals("true")) {
                kept.put(option, value);
            }
        });
        require(
                Stream.of(LON, LAT_LON, LON_LAT, WKT).filter(kept::containsKey).count() <= 1,
                "give either --wkt, or --lon and --lat, or --lat-lon, or --lon-lat, but only one of them");
        require(
                !kept.containsKey(DECIMAL_COMMA) || !kept.containsKey(DECIMAL_POINT),
                "give either --decimal-comma or --decimal-point, but not both");
        require(kept.containsKey(LON) == kept.containsKey(LAT), "--lon and --lat must be given together");
        require(
                Stream.of(CATEGORY, CATEGORY_PROPERTY, OSM)
                                .filter(kept::containsKey)
                                .count()
                        <= 1,
                "expected one of --category, --category-property, --osm and --osm-mapping");
        require(
                kept.getOrDefault(SEPARATOR, ",").matches("tab|[^\"\r\n\\x{10000}-\\x{10FFFF}]"),
                "--separator: expected one character, or the word tab");
        require(
                kept.getOrDefault(DUPLICATE_IDS, "last").matches("last|first|refuse"),
                "--duplicate-ids: expected last, first or refuse");
        values = Collections.unmodifiableMap(kept);
    }

    public boolean hasAny(ImportOption... options) {
        return Stream.of(options).anyMatch(values::containsKey);
    }

    /** Returns true if one of the options that determine the categories is set. */
    public boolean hasCategories() {
        return hasAny(CATEGORY, CATEGORY_PROPERTY, OSM);
    }

    /** Returns true if an option names the columns with the geometry. */
    boolean hasGeometry() {
        return hasAny(LON, LAT_LON, LON_LAT, WKT);
    }

    /** Returns a copy of these choices with one value added or replaced. */
    public ImportChoices with(ImportOption option, String value) {
        return with(Map.of(option, value));
    }

    /** Returns these choices with the character set that a server has declared, unless the user has named one. */
    public ImportChoices withDeclared(Optional<Charset> charset) {
        return charset.isEmpty() || hasAny(ENCODING)
                ? this
                : with(ENCODING, charset.get().name());
    }

    ImportChoices with(Map<ImportOption, String> others) {
        Map<ImportOption, String> more = new EnumMap<>(ImportOption.class);
        more.putAll(values);
        more.putAll(others);
        return new ImportChoices(more);
    }

    /**
     * Returns the import rules that these options describe. If no option determines the categories, they are derived
     * from OpenStreetMap tags.
     *
     * @throws IllegalArgumentException if the category or the rule for ids is invalid
     */
    public ImportRules rules() {
        DuplicateIds duplicates = switch (values.getOrDefault(DUPLICATE_IDS, "last")) {
            case "first" -> DuplicateIds.FIRST_WINS;
            case "refuse" -> DuplicateIds.REFUSE;
            default -> DuplicateIds.LAST_WINS;
        };
        IdRule ids = new IdRule(values.get(ID), text(ID_PREFIX), hasAny(NUMBER_IDS));
        return new ImportRules(ids, categories(), duplicates, hasAny(REPAIR), hasAny(MOVING), values.get(NAME), false);
    }

    private CategoryRule categories() {
        if (hasAny(CATEGORY)) {
            return CategoryRule.constant(Category.of(text(CATEGORY)));
        }
        return hasAny(CATEGORY_PROPERTY)
                ? CategoryRule.ofProperty(text(CATEGORY_PROPERTY), text(CATEGORY_UNDER))
                : CategoryRule.osmTags();
    }

    CsvLayout layout() {
        return new CsvLayout(place(), dialect(), system());
    }

    private CsvLayout.Place place() {
        if (hasAny(LAT_LON)) {
            return new CsvLayout.Pair(text(LAT_LON), CoordinatePair.Order.LAT_LON);
        }
        if (hasAny(LON_LAT)) {
            return new CsvLayout.Pair(text(LON_LAT), CoordinatePair.Order.LON_LAT);
        }
        if (hasAny(WKT)) {
            return new CsvLayout.Wkt(text(WKT));
        }
        return hasAny(LON) ? new CsvLayout.LonLat(text(LON), text(LAT)) : new CsvLayout.Nowhere();
    }

    ReferenceSystem system() {
        try {
            return hasAny(CRS) ? ReferenceSystem.of(text(CRS)) : ReferenceSystem.LON_LAT;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    ("--crs: %s. For a CSV file, run 'ogr2ogr -s_srs %s -t_srs EPSG:4326 -oo X_POSSIBLE_NAMES=X_COLUMN"
                                    + " -oo Y_POSSIBLE_NAMES=Y_COLUMN NAME.geojson NAME.csv', and import the result without --crs")
                            .formatted(e.getMessage(), text(CRS).strip().replaceFirst("^(?=\\d+$)", "EPSG:")),
                    e);
        }
    }

    TableDialect dialect() {
        return TableDialect.DETECT
                .withSheet(values.get(LAYER))
                .withEncoding(encoding())
                .withMultiline(hasAny(ImportOption.MULTILINE))
                .withSeparator(
                        hasAny(SEPARATOR) ? text(SEPARATOR).replace("tab", "\t").charAt(0) : null)
                .withDecimalMark(
                        hasAny(DECIMAL_COMMA) ? DecimalMark.COMMA : hasAny(DECIMAL_POINT) ? DecimalMark.POINT : null);
    }

    private @Nullable Charset encoding() {
        try {
            return hasAny(ENCODING) ? Charset.forName(text(ENCODING)) : null;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "--encoding: '" + text(ENCODING) + "' is unknown, expected one such as UTF-8 or ISO-8859-1", e);
        }
    }

    /** Returns the value of the option, or an empty string if the option is not set. */
    String text(ImportOption option) {
        return values.getOrDefault(option, "");
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
