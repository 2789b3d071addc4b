package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.table.CoordinatePair;
import io.hereabouts.table.DecimalMark;
import io.hereabouts.table.GeometryColumns;
import io.hereabouts.table.IdColumns;
import io.hereabouts.table.JsonColumns;
import io.hereabouts.table.Names;
import io.hereabouts.table.TableDialect;
import io.hereabouts.table.TableSample;
import io.hereabouts.table.TimeGuess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Guesses the entity, the time and the location of a {@link MappingGuess}, one after the other. Not thread-safe. */
final class MappingDraft {

    /** The days from 1982 to 2064. */
    private static final Pattern EXCEL_DAYS = Pattern.compile("[3-5]\\d{4}([.,]\\d+)?");

    final ObjectNode mapping = JsonNodeFactory.instance.objectNode();
    final ObjectNode file = JsonNodeFactory.instance.objectNode();
    final List<String> doubts = new ArrayList<>();
    final List<String> questions = new ArrayList<>();

    /** The columns that have a meaning, and are therefore not repeated in the payload. */
    final Set<String> used = new HashSet<>();

    private final FileSample sample;
    private final TableSample table;
    private final GuessChoices chosen;

    /**
     * @throws InvalidFileException if the table has no rows, or lacks a column that the user has chosen
     */
    MappingDraft(FileSample sample, GuessChoices chosen) throws InvalidFileException {
        this.sample = sample;
        this.table = sample.rows();
        if (table.rows().isEmpty()) {
            throw new InvalidFileException(sample.file(), "has no valid row from which a mapping could be guessed");
        }
        List<String> time = new ArrayList<>();
        for (String column : chosen.time()) {
            time.add(column("--time", column));
        }
        String entity = chosen.entity();
        this.chosen = new GuessChoices(
                entity == null || entity.contains("{") ? entity : column("--entity", entity),
                time,
                chosen.timeFormat(),
                chosen.zone(),
                chosen.crs(),
                chosen.dialect());
    }

    /** Returns the table's spelling of a column. As in a mapping, the case matters only if it tells columns apart. */
    private String column(String option, String column) throws InvalidFileException {
        List<String> alike =
                table.columns().stream().filter(column::equalsIgnoreCase).toList();
        if (alike.size() != 1 && !alike.contains(column)) {
            throw new InvalidFileException(
                    sample.file(),
                    "has no column " + column + " for " + option + "; its columns are "
                            + String.join(", ", table.columns()));
        }
        return alike.size() == 1 ? alike.getFirst() : column;
    }

    /** Adds the format and what the user has declared to {@link #file}. The rest is detected in each file. */
    void putSyntax() {
        TableDialect dialect = chosen.dialect();
        if (sample.isJson()) {
            file.put("format", "ndjson");
            return;
        }
        if (dialect.encoding() != null) {
            file.put("encoding", dialect.encoding().name());
        }
        if (dialect.decimalMark() != null) {
            file.put("decimal", dialect.decimalMark() == DecimalMark.COMMA ? "," : ".");
        }
        if (dialect.sheet() != null) {
            file.put("sheet", dialect.sheet());
        }
    }

    /**
     * Chooses the columns of the event time, and their format.
     *
     * @param others the further files, which are read if the first does not show the order of day and month
     */
    TimeGuess time(List<Path> others) throws IOException {
        List<TimeGuess> candidates = chosen.time().isEmpty()
                ? TimeGuess.candidates(table)
                : TimeGuess.of(table, chosen.time()).stream().toList();
        if (chosen.timeFormat() != null
                && candidates.isEmpty()
                && !chosen.time().isEmpty()) {
            candidates = List.of(new TimeGuess(chosen.time(), chosen.timeFormat(), true, false));
        }
        if (candidates.isEmpty()) {
            candidates = excelDays();
        }
        if (candidates.isEmpty()) {
            throw new InvalidFileException(
                    sample.file(),
                    "no column with times was recognized among "
                            + (chosen.time().isEmpty() ? table.columns() : chosen.time())
                            + "; give --time COLUMN and --time-format FORMAT, see docs/guides/replay.md");
        }
        if (candidates.size() > 1) {
            questions.add("Several columns may be the event time. Give "
                    + candidates.stream()
                            .map(each -> options("--time", each.columns(), " "))
                            .collect(Collectors.joining(" or "))
                    + ".");
        }
        TimeGuess time = candidates.getFirst();
        used.addAll(time.columns());
        return chosen.timeFormat() == null
                ? withOrderOfDays(time, others)
                : new TimeGuess(time.columns(), chosen.timeFormat(), time.isLocal(), false);
    }

    /** Finds dates that a spreadsheet has saved as numbers. They need consent, because they could be seconds too. */
    private List<TimeGuess> excelDays() {
        List<TimeGuess> found = (chosen.time().isEmpty() ? TimeGuess.namedLikeTimes(table) : chosen.time().stream())
                .filter(column -> table.mostly(column, EXCEL_DAYS.asMatchPredicate()))
                .map(column -> new TimeGuess(List.of(column), "excel-days", true, false))
                .toList();
        if (!found.isEmpty() && chosen.timeFormat() == null) {
            questions.add("The numbers in " + found.getFirst().columns().getFirst()
                    + " may be the dates of a spreadsheet. If they are, give --time-format excel-days.");
        }
        return found;
    }

    private TimeGuess withOrderOfDays(TimeGuess guessed, List<Path> others) throws IOException {
        TimeGuess time = guessed.isAmbiguous() ? sample.settle(guessed) : guessed;
        for (int i = 0; i < others.size() && time.isAmbiguous(); i++) {
            try {
                time = FileSample.of(others.get(i), chosen.dialect()).settle(time);
            } catch (DamagedFileException e) {
                // The replay reports the damage when it gets there.
            }
        }
        if (time.isAmbiguous()) {
            String example = table.values(time.columns().getFirst()).findFirst().orElse("");
            String other = time.format().equals("year-first") ? "year" : "month";
            questions.add("All dates, such as " + example + ", could have the day or the " + other + " first. Give"
                    + " --time-format day-first or --time-format " + other + "-first.");
        }
        return time;
    }

    /** Returns the key {@code location}, which is empty if the rows have no position. */
    ObjectNode location() {
        ObjectNode location = mapping.objectNode();
        Optional<TableSample.LonLat> two = GeometryColumns.lonLat(table);
        Optional<String> wkt = GeometryColumns.wkt(table)
                .filter(column -> table.values(column).noneMatch(value -> value.startsWith("{")));
        if (two.isPresent()) {
            TableSample.LonLat columns = two.get();
            location.put("lon", use(columns.lon())).put("lat", use(columns.lat()));
            if (chosen.crs() == null && GeometryColumns.isProjected(table, columns)) {
                questions.add("The columns " + columns.lon() + " and " + columns.lat()
                        + " are not degrees. Give their reference system, such as --crs EPSG:25832 for UTM zone 32.");
            }
        } else if (wkt.isPresent()) {
            location.put("geometry", use(wkt.get()));
        } else {
            GeometryColumns.pair(table).ifPresent(pair -> {
                boolean isLatFirst = pair.order() == CoordinatePair.Order.LAT_LON;
                location.put(isLatFirst ? "lat-lon" : "lon-lat", use(pair.column()));
                if (pair.isOrderAssumed()) {
                    doubts.add("In " + pair.column() + ", the " + (isLatFirst ? "latitude" : "longitude")
                            + " was read first. For the other order, write \"" + (isLatFirst ? "lon-lat" : "lat-lon")
                            + "\" in the mapping.");
                }
            });
        }
        if (chosen.crs() != null && !location.isEmpty()) {
            location.put("crs", chosen.crs());
        }
        return location;
    }

    /**
     * Adds {@code entity} and {@code to}.
     *
     * @param known gives the ids that the world model and the state have; null if they cannot be read
     */
    void putEntity(TimeGuess time, ZoneId localZone, boolean isLocated, @Nullable Supplier<Set<String>> known) {
        String noun = Names.nounOfFile(FileColumns.bareName(sample.file()));
        if (chosen.entity() != null && chosen.entity().contains("{")) {
            String template = chosen.entity();
            mapping.put("entity", template).put("to", (template.startsWith("{") ? noun + "/" : "") + template);
            table.columns().stream()
                    .filter(column -> template.contains(placeholder(column)))
                    .forEach(used::add);
            return;
        }
        KnownPrefixes prefixes = new KnownPrefixes(table, noun, isLocated, known == null ? Set.of() : known.get());
        List<String> candidates =
                chosen.entity() == null ? IdColumns.publishers(table, prefixes) : List.of(chosen.entity());
        if (candidates.isEmpty()) {
            questions.add("No column with the entity's id was recognized. Give --entity COLUMN, or use this mapping,"
                    + " in which each file is one entity.");
            file.put("name", "(?<file>.+?)(\\.\\w+)?");
            mapping.put("entity", "{/file}").put("to", "readings/{/file}");
            return;
        }
        String column = candidates.getFirst();
        KnownPrefixes.Found found = prefixes.of(column);
        String prefix = found.likely().isEmpty()
                ? IdColumns.prefix(table, column, noun)
                : found.likely().getFirst();
        String id = "{" + use(column) + "}";
        // A prefix of the installation may have braces, which a template must double.
        String literal = prefix.replace("{", "{{").replace("}", "}}");
        mapping.put("entity", literal + id).put("to", (prefix.isEmpty() ? noun + "/" : literal) + id);
        if (candidates.size() > 1) {
            questions.add(
                    "Several columns may be the entity's id. Give " + options("--entity", candidates, " or ") + ".");
            return;
        }
        askForPrefix(column, prefix, found);
        if (chosen.entity() == null) {
            checkColumn(
                    column,
                    time,
                    Objects.requireNonNullElse(chosen.zone(), localZone),
                    !found.likely().isEmpty());
        }
        // Entities that publish their own location need not be in the world model.
        if (!isLocated && known == null) {
            questions.add("The rows have no position, so their entities must be in the world model, which --mqtt cannot"
                    + " read. Give the ids as they were imported, with their prefix, such as "
                    + options("--entity", List.of(literal + placeholder(column)), "") + ".");
        } else if (known == null || (!isLocated && found.likely().isEmpty())) {
            doubts.add("Check \"entity\": it must produce the imported ids, including any prefix such as sensor/.");
        }
    }

    private void askForPrefix(String column, String prefix, KnownPrefixes.Found found) {
        List<String> rivals = new ArrayList<>(found.likely());
        if (rivals.isEmpty()) {
            rivals.addAll(found.possible());
            rivals.add(prefix);
        }
        if (rivals.size() > 1) {
            List<String> templates =
                    rivals.stream().map(each -> each + placeholder(column)).toList();
            questions.add("Entities that already exist have the values of " + column
                    + " in their ids, which may be by chance. Give " + options("--entity", templates, " or ") + ".");
        }
    }

    private void checkColumn(String column, TimeGuess time, ZoneId zone, boolean isKnown) {
        String confirm = options("--entity", List.of(column), "");
        if (!isKnown && table.named("name").anyMatch(column::equals)) {
            questions.add("No id was recognized, and entities with the same name become one entity. If that is right,"
                    + " give " + confirm + ".");
        }
        List<String> key = new ArrayList<>(time.columns());
        key.add(column);
        List<Map<String, String>> rows = time.withoutRepeatedHour(table, zone);
        if (distinct(rows, key) < 0.99 * distinct(rows, table.columns())) {
            questions.add("Different rows have the same entity and time. If the entity needs a second column, give a"
                    + " template such as --entity '{/a}/{/b}', and otherwise " + confirm + ".");
        }
    }

    private static long distinct(List<Map<String, String>> rows, Collection<String> columns) {
        return rows.stream()
                .map(row -> columns.stream().map(row::get).toList())
                .distinct()
                .count();
    }

    /**
     * Adds the keys of the time.
     *
     * @param localZone the zone to assume for times without an offset
     */
    void putTime(TimeGuess time, ZoneId localZone) {
        List<String> parts = time.columns().stream().map(JsonColumns::pointer).toList();
        mapping.put("time", parts.size() == 1 ? parts.get(0) : "{" + String.join("} {", parts) + "}");
        mapping.put("time-format", time.format());
        if (time.format().startsWith("epoch")) {
            return;
        }
        ZoneId zone = chosen.zone();
        ZoneId named = time.isLocal() ? time.zoneInHeader().orElse(null) : null;
        if (named != null && zone != null && !named.normalized().equals(zone.normalized())) {
            questions.add("The header '" + String.join("', '", time.columns()) + "' says that the times are in " + named
                    + ", but --time-zone is " + zone + ". Leave out --time-zone if the header is right.");
        }
        // AIS, which identifies ships by their MMSI, is recorded in UTC.
        boolean isUtc = !time.isLocal() || table.named("mmsi").anyMatch(used::contains);
        mapping.put(
                "time-zone",
                zone != null ? zone.getId() : named != null ? named.getId() : isUtc ? "UTC" : localZone.getId());
        if (zone == null && named == null && !isUtc) {
            doubts.add("The times have no offset from UTC. Check \"time-zone\", or give --time-zone: " + localZone
                    + " is only this computer's zone.");
        }
    }

    /** Returns the JSON Pointer of a column, and notes that it has a meaning. */
    private String use(String column) {
        used.add(column);
        return JsonColumns.pointer(column);
    }

    private static String placeholder(String column) {
        return "{" + JsonColumns.pointer(column) + "}";
    }

    /** Writes an option for each value, as the user types it in a shell. */
    private static String options(String option, List<String> values, String between) {
        return values.stream()
                .map(value -> option + " "
                        + (value.matches("[\\p{L}\\d_./-]+") ? value : "'" + value.replace("'", "'\\''") + "'"))
                .collect(Collectors.joining(between));
    }
}
