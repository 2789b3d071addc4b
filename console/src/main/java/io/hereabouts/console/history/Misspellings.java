package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.console.state.PayloadJson;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Looks for a misspelled id or field in a request whose result is empty, or has an empty column. The latest state and
 * the world model are only consulted for a caller who may read them. Thread-safe.
 */
final class Misspellings {

    private static final int MAX_FIELD_LENGTH = 100;

    private final LatestState state;
    private final WorldModel world;

    Misspellings(LatestState state, WorldModel world) {
        this.state = state;
        this.world = world;
    }

    /** Returns a warning if the entity in a parameter neither has a state nor is in the world model. */
    Optional<String> ofEntity(Request request, String parameter, @Nullable EntityId id) {
        try {
            boolean isUnknown = id != null
                    && request.caller().may(Permission.READ_WORLD)
                    && state.isAbsent(request.caller(), id)
                    && world.entity(id).isEmpty();
            return isUnknown
                    ? Optional.of(parameter + ": '" + id
                            + "' has no state and is not in the world model; unless it was erased, check its spelling")
                    : Optional.empty();
        } catch (WorldUnavailableException e) {
            return Optional.empty();
        }
    }

    /** Returns a warning about a field without values, and suggests a field from the last payloads of some entities. */
    String ofField(Request request, String field, List<EntityId> entities) {
        return "field: no recorded message in this range has a number in '" + field + "'"
                + suggestion(field, numbersOf(request, entities));
    }

    /** Like {@link #ofField}, if later pages may have values. A field that is in the last payloads gets no warning. */
    Optional<String> ofFieldOfFirstPage(Request request, String field, List<EntityId> entities) {
        Set<String> known = numbersOf(request, entities);
        return known.contains(field)
                ? Optional.empty()
                : Optional.of("field: no message in the first part of this table has a number in '" + field + "'"
                        + suggestion(field, known));
    }

    /** Returns a warning for each field that none of the messages on the first page of a table has. */
    static List<String> ofFields(List<String> fields, Pages.Items first) {
        Set<String> missing = new LinkedHashSet<>(first.list().isEmpty() ? List.of() : fields);
        missing.remove(".");
        Set<String> known = new TreeSet<>();
        for (int i = 0; i < first.list().size() && !missing.isEmpty(); i++) {
            Set<String> names =
                    PayloadCells.of(Listing.MESSAGES, first.list().get(i)).names();
            missing.removeIf(names::contains);
            names.stream().takeWhile(_ -> known.size() < CsvTable.MAX_FIELDS).forEach(known::add);
        }
        String table = first.next() == null ? "this table" : "the first part of this table";
        return missing.stream()
                .map(field ->
                        "field: no message in " + table + " has a value in '" + field + "'" + suggestion(field, known))
                .toList();
    }

    private Set<String> numbersOf(Request request, List<EntityId> entities) {
        Set<String> known = new TreeSet<>();
        entities.stream()
                .filter(id -> request.caller().state().contains(id.value()))
                .map(state::lastPayloads)
                .filter(payloads -> !payloads.isEmpty())
                .limit(1)
                .flatMap(List::stream)
                .forEach(last -> addNumbers("", PayloadJson.parse(last), known));
        return known;
    }

    private static String suggestion(String field, Set<String> known) {
        Optional<String> meant = Spelling.nearest(field.replaceFirst("^payload\\.", ""), known)
                .or(() -> known.stream()
                        .filter(each -> each.endsWith("." + field) || each.equals("."))
                        .findFirst());
        return known.contains(field) ? "" : Spelling.didYouMean(meant);
    }

    private static void addNumbers(String path, JsonNode value, Set<String> fields) {
        if (path.length() > MAX_FIELD_LENGTH) {
            return;
        }
        if (Double.isFinite(PayloadJson.numberOf(value))) {
            fields.add(path.isEmpty() ? "." : path);
        }
        value.forEachEntry((name, inner) -> addNumbers(path.isEmpty() ? name : path + "." + name, inner, fields));
    }
}
