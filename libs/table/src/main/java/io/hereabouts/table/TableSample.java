package io.hereabouts.table;

import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.text.Decimals;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The first rows of a table: CSV rows, JSON objects, or the properties of GeoJSON features. Guesses what the columns
 * mean. A column's name suggests a meaning, and the column's values have to confirm it. Immutable.
 *
 * @param columns the names of the columns
 * @param rows the values of each row by column; a row may lack columns
 */
public record TableSample(List<String> columns, List<Map<String, String>> rows) {

    public static final int MAX_ROWS = 10_000;

    /** The maximum number of bytes of a file that are read for a sample. */
    public static final int MAX_BYTES = 2 << 20;

    private static final Pattern WKT =
            Pattern.compile("(?i)(SRID=\\d+;)?\\s*+(MULTI)?(POINT|LINESTRING|POLYGON)[\\sZM]*+\\(");
    private static final Pattern GEOJSON = Pattern.compile("(?s)\\{.*\"coordinates\"");
    private static final Pattern FIRST_COORDINATE = Pattern.compile("(?s)(.*[./])?coordinates[./]0");
    private static final Pattern DECIMAL_COMMA = Pattern.compile("[+-]?\\d+,\\d+");
    private static final Pattern DATE_OR_TIME = Pattern.compile("\\d{1,4}[-./:]\\d\\d?[-./:]\\d|\\d{9}");
    private static final Pattern DIGITS = Pattern.compile("\\d+");

    /**
     * Words in column names that denote a publishing device or vehicle. Such a column identifies the entity better
     * than, for example, the id of its route or trip.
     */
    private static final String PUBLISHERS =
            "entity vehicle veh device sensor detector tracker asset bike scooter truck ship station bus vessel";

    /** Words for vehicles that identify one only in names such as {@code bike_id}. A column {@code bike} is a count. */
    private static final String COUNTED = "bike scooter truck ship";

    /** The names of identifiers that are unique worldwide: those of ships and of modems. */
    private static final String GLOBAL_IDS = "mmsi imei";

    /** Words that turn the id of an entity into the id of a group, as in {@code vehicle_type_id}. */
    private static final String GROUPS = "type class model group status";

    private static final String IDS = "id uuid guid key fid gid objectid code ref nr number";

    private static final String LONGITUDES =
            "longitude lon lng long langengrad laengengrad x easting rechtswert lange laenge";
    private static final String LATITUDES = "latitude lat breitengrad y northing hochwert breite";

    /** The names of the two columns that contain the longitude and the latitude of a point. */
    public record LonLat(String lon, String lat) {

        /** Returns whether the name of each column suggests the other coordinate. */
        public boolean seemsSwapped() {
            return hasWord(lon, LATITUDES) && hasWord(lat, LONGITUDES) && !hasWord(lon, LONGITUDES);
        }
    }

    public TableSample {
        columns = List.copyOf(columns);
        rows = List.copyOf(rows);
    }

    /**
     * Finds the columns with the coordinates of a point. Columns with projected coordinates, such as easting and
     * northing, are found too, so that the caller can explain why they cannot be used. The numbers of an array
     * named {@code coordinates} are taken in the order of GeoJSON.
     */
    public Optional<LonLat> lonLat() {
        Optional<String> lon = numeric(LONGITUDES);
        Optional<String> lat = numeric(LATITUDES);
        return lon.isEmpty() || lat.isEmpty() || lon.equals(lat)
                ? columns.stream()
                        .filter(FIRST_COORDINATE.asMatchPredicate())
                        .map(first -> new LonLat(first, first.replaceFirst("0$", "1")))
                        .findFirst()
                : Optional.of(new LonLat(lon.get(), lat.get()));
    }

    /**
     * Finds a column that contains geometries in well-known text (WKT) or GeoJSON, by its values and regardless of its
     * name.
     */
    public Optional<String> wkt() {
        return columns.stream()
                .filter(column -> mostly(
                        column,
                        value -> WKT.matcher(value).lookingAt()
                                || GEOJSON.matcher(value).lookingAt()))
                .findFirst();
    }

    /**
     * Finds the column with the entity id in a table that has one row for each entity. A column without duplicates is
     * preferred, then a column in which 90 % of the values are distinct. As a last resort, a column named {@code id} is
     * accepted if it has more than half as many distinct values as there are rows.
     */
    public Optional<String> uniqueId() {
        List<String> candidates = Stream.of(
                        plainId(),
                        publisherIds().filter(column -> hasWord(column, "id")),
                        named(IDS).filter(this::mayIdentify),
                        publisherIds(),
                        named("name").filter(column -> values(column).noneMatch(value -> value.contains(" "))))
                .flatMap(each -> each)
                .distinct()
                .toList();
        return Stream.of(1.0, 0.9)
                .flatMap(share ->
                        candidates.stream().filter(column -> distinct(column) >= Math.max(1, share * rows.size())))
                .findFirst()
                .or(() -> plainId().filter(column -> !repeats(column)).findFirst());
    }

    /**
     * Finds the column with the entity id if the table is a time series, which means that it has a time column and
     * several rows for each entity. Returns empty for any other table.
     */
    public Optional<String> historyId() {
        boolean hasTimes = named("timestamp time datetime date ts zeit zeitstempel datum")
                .anyMatch(column ->
                        mostly(column, value -> DATE_OR_TIME.matcher(value).lookingAt()));
        return hasTimes && uniqueId().isEmpty()
                ? Stream.concat(publisherIds(), plainId())
                        .filter(column -> isFilled(column) && repeats(column))
                        .findFirst()
                : Optional.empty();
    }

    private Stream<String> plainId() {
        return columns.stream().filter("id"::equalsIgnoreCase);
    }

    /** Returns whether a column has at most half as many distinct values as there are rows. */
    private boolean repeats(String column) {
        return 2 * distinct(column) <= rows.size();
    }

    /**
     * Finds the column with the entity id in a table of readings, which has many rows for each entity. An id is
     * preferred to a name, because two entities can have the same name. The exceptions are the id of something else,
     * such as {@code route_id}, and a column {@code id} that seems to number the rows.
     */
    public Optional<String> publisherId() {
        List<String> names = named(PUBLISHERS)
                .filter(column -> Names.words(column).contains("name") && isFilled(column))
                .toList();
        return Stream.of(
                        publisherIds(),
                        plainId().filter(id -> repeats(id) || names.stream().noneMatch(this::repeats)),
                        names.stream(),
                        named(IDS).filter(this::mayIdentify),
                        named("name"))
                .flatMap(candidates -> candidates)
                .filter(this::isFilled)
                .findFirst();
    }

    /** Returns the columns that seem to identify a device or a vehicle, with the best match first. */
    private Stream<String> publisherIds() {
        List<String> found = named(PUBLISHERS)
                .filter(column -> hasWord(column, COUNTED) ? hasWord(column, IDS) : mayIdentify(column))
                .toList();
        // If there is a column "station_id", the column "station" is likely to contain names.
        Set<List<String>> names = found.stream().map(Names::words).collect(Collectors.toSet());
        Stream<String> ofPublishers = found.stream().filter(column -> !names.contains(Names.words(column + " id")));
        return Stream.of(named(GLOBAL_IDS), columns.stream().filter("icao24"::equalsIgnoreCase), ofPublishers)
                .flatMap(candidates -> candidates)
                .filter(column -> !hasWord(column, GROUPS));
    }

    /**
     * Finds the column that names the rows for people. A column is not considered if it is mostly blank, or if another
     * column distinguishes at least twice as many rows, as {@code shop_name} does in comparison with
     * {@code brand_name}. {@link EntityProperties#displayName} chooses among the remaining columns.
     */
    public Optional<String> nameColumn() {
        List<String> filled = columns.stream()
                .filter(column -> displayNameColumn(List.of(column)).isPresent())
                .filter(column -> 2 * values(column).count() > rows.size())
                .toList();
        Optional<String> plain = displayNameColumn(columns).filter("name"::equalsIgnoreCase);
        long most = filled.stream().mapToLong(this::distinct).max().orElse(0);
        // A column that is simply called "name" yields only if it is mostly blank, and another column names most rows.
        if (plain.isPresent() && (filled.contains(plain.get()) || 2 * most <= rows.size())) {
            return plain;
        }
        return displayNameColumn(
                filled.stream().filter(column -> 2 * distinct(column) > most).toList());
    }

    /** Returns the column that provides the display name of an entity that has all the given columns as properties. */
    public static Optional<String> displayNameColumn(List<String> columns) {
        Map<String, String> ownNames = new HashMap<>();
        columns.forEach(column -> ownNames.put(column, column));
        return new EntityProperties(ownNames).displayName();
    }

    private long distinct(String column) {
        return values(column).distinct().count();
    }

    /**
     * Returns the prefix to put before the ids in a column, such as {@code stop/} for the numbers in {@code stop_id}.
     * Only plain numbers get a prefix, because the numbers from two files would otherwise collide. For other ids,
     * returns an empty string.
     *
     * @param noun a noun for the rows, which is used if the name of the column does not contain one
     */
    public String idPrefix(String column, String noun) {
        if (!mostly(column, DIGITS.asMatchPredicate())) {
            return "";
        }
        List<String> words = Names.words(column);
        return words.stream()
                        .filter(word -> isAmong(word, GLOBAL_IDS))
                        .findFirst()
                        .or(() -> words.stream()
                                .limit(1)
                                .filter(word -> !isAmong(word, IDS + " name object osm"))
                                .findFirst())
                        .orElse(noun)
                + "/";
    }

    /** Returns whether any column contains numbers with a decimal comma, such as {@code 13,4}. */
    public boolean hasDecimalComma() {
        return columns.stream().anyMatch(this::hasDecimalComma);
    }

    /** Returns whether a column is numeric and contains numbers with a decimal comma, such as {@code 13,4}. */
    public boolean hasDecimalComma(String column) {
        return values(column).anyMatch(DECIMAL_COMMA.asMatchPredicate()) && mostly(column, TableSample::isNumber);
    }

    /**
     * Returns the columns whose names contain one of the given words, with the best match first. An earlier word ranks
     * higher than a later word. For the same word, a name that consists only of that word ranks higher than a longer
     * name.
     *
     * @param words the words in lower case, separated by spaces
     */
    public Stream<String> named(String words) {
        List<List<String>> names = columns.stream().map(Names::words).toList();
        Stream.Builder<String> found = Stream.builder();
        for (String word : words.split(" ", -1)) {
            for (boolean whole : List.of(true, false)) {
                for (int i = 0; i < names.size(); i++) {
                    if (names.get(i).contains(word) && whole == (names.get(i).size() == 1)) {
                        found.add(columns.get(i));
                    }
                }
            }
        }
        return found.build().distinct();
    }

    /** Returns the values of a column without surrounding white space, and leaves out the empty ones. */
    public Stream<String> values(String column) {
        return rows.stream().map(row -> row.getOrDefault(column, "").strip()).filter(value -> !value.isEmpty());
    }

    /**
     * Returns whether more than half of a column's values pass a test. A majority is enough so that a few bad rows do
     * not spoil a guess.
     */
    public boolean mostly(String column, Predicate<String> test) {
        return 2 * values(column).filter(test).count() > values(column).count();
    }

    /** Returns whether at least 90 % of the rows have a value in a column. */
    public boolean isFilled(String column) {
        return values(column).count() >= Math.max(1, 0.9 * rows.size());
    }

    /** Returns whether a value is a decimal number, written with either a decimal point or a decimal comma. */
    public static boolean isNumber(String value) {
        return Decimals.isDecimal(value.replace(',', '.'));
    }

    /**
     * Returns whether the name of a column suggests an identifier. That is true for {@code vehicle} and
     * {@code vehicle_id}, but not for {@code vehicle_count}.
     */
    private boolean mayIdentify(String column) {
        return Names.words(column).size() == 1 || hasWord(column, IDS);
    }

    private static boolean hasWord(String column, String words) {
        return Names.words(column).stream().anyMatch(word -> isAmong(word, words));
    }

    private Optional<String> numeric(String words) {
        return named(words)
                .filter(column -> mostly(column, TableSample::isNumber))
                .findFirst();
    }

    private static boolean isAmong(String word, String words) {
        return List.of(words.split(" ", -1)).contains(word);
    }
}
