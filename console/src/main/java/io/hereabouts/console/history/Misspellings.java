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
import java.util.stream.Collectors;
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

    /** Returns those of some fields in which none of the messages on a page has a value. */
    static List<String> missingOn(Pages.Items page, List<String> fields) {
        Set<String> missing = new LinkedHashSet<>(fields);
        missing.remove(".");
        for (int i = 0; i < page.list().size() && !missing.isEmpty(); i++) {
            missing.removeIf(
                    PayloadCells.of(Listing.MESSAGES, page.list().get(i)).names()::contains);
        }
        return List.copyOf(missing);
    }

    /** Returns a warning about each field that a table of messages lacks, and suggests a field from one of its pages. */
    static List<String> ofFields(List<String> missing, Pages.Items page) {
        Set<String> known = page.list().stream()
                .flatMap(item -> PayloadCells.of(Listing.MESSAGES, item).names().stream())
                .distinct()
                .limit(missing.isEmpty() ? 0 : CsvTable.MAX_FIELDS)
                .collect(Collectors.toCollection(TreeSet::new));
        return missing.stream()
                .map(field ->
                        "field: no message in this table has a value in '" + field + "'" + suggestion(field, known))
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
