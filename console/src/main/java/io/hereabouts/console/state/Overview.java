package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.map.Clusters;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geometry.MarkerPoint;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.avro.StatePayload;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A request for the content of the console's start view: counts, a page of the list of entities, and the markers
 * on the map. Answering it scans all {@link VisibleStates}, but the size of the response does not depend on the
 * number of entities.
 *
 * @param search is looked for in the id and name of an entity, or its payloads; null to list all entities
 * @param map the requested content of the map. If null, the response has no markers, but the bounding box of the
 *     largest cluster of entities.
 * @param paging the requested page of the list
 * @param hasNames whether the user may see and search the names that entities have in the world model
 */
record Overview(
        @Nullable TextSearch search,
        StatusFilter status,
        @Nullable Markers map,
        Paging paging,
        boolean hasNames) {

    /** The budget for the entities with details in the list. */
    private static final int DETAIL_BYTES = 2 << 20;

    private static final int LIST_ITEM_BYTES = 100;

    /**
     * The order of the list. Entities with a fix, such as vehicles, come before fixed sensors. Numbers in ids are
     * compared by value, so {@code bus/2} comes before {@code bus/10}.
     */
    private static final Comparator<StateRow> LIST_ORDER = Comparator.<StateRow, Boolean>comparing(row -> !row.hasFix())
            .thenComparing(StateRow::id, Overview::compareWithNumbers);

    /** Computes the overview. If the search matches no id or name, a second scan searches the last payloads instead. */
    ObjectNode answer(VisibleStates states, WorkBudget searchBudget) {
        ObjectNode answer = scan(states, charging(searchBudget, this::label));
        return search == null || answer.path("matches").asInt() > 0
                ? answer
                : scan(states, charging(searchBudget, Overview::payloadText));
    }

    /** Charges a step for each searched text. An overview without a search is unlimited, because the page needs it. */
    private static Function<StateRow, String> charging(WorkBudget budget, Function<StateRow, String> text) {
        return row -> {
            budget.spend(1);
            return text.apply(row);
        };
    }

    private ObjectNode scan(VisibleStates states, Function<StateRow, String> searched) {
        TreeSet<StateRow> listed = new TreeSet<>(LIST_ORDER);
        List<StateRow> visible = new ArrayList<>();
        int entities = 0;
        int matches = 0;
        StateRow exact = null;
        for (StateRow row : states.rowsFrom("")) {
            entities++;
            if (!status.accepts(row) || (search != null && !search.words().test(searched.apply(row)))) {
                continue;
            }
            matches++;
            if (isBetterMatch(row, exact)) {
                exact = row;
            }
            // One more entity than the limit is kept, because the next page begins there.
            if ((listed.size() <= paging.limit() || LIST_ORDER.compare(row, listed.last()) < 0)
                    && !isOnEarlierPage(row)) {
                listed.add(row);
            }
            if (listed.size() > paging.limit() + 1) {
                listed.pollLast();
            }
            if (row.hasPlace() && (map == null || map.viewport().intersects(row.box()))) {
                visible.add(row);
            }
        }
        VisibleStates.Totals totals = states.totals();
        ObjectNode answer = JsonNodeFactory.instance
                .objectNode()
                .put("entities", entities)
                .put("silent", totals.silent())
                .put("alarmed", totals.alarmed())
                .put("matches", matches)
                .put("exact", exact == null ? null : exact.id())
                .put(
                        "next",
                        listed.size() > paging.limit()
                                ? new Paging.Cursor(sortKey(listed.last()), 0).toString()
                                : null);
        write(listed.stream().limit(paging.limit()).toList(), answer.putArray("list"));
        if (map == null) {
            answer.putPOJO("densest", densest(visible)).putArray("markers");
        } else {
            map.write(visible, row -> feature(row, false), answer);
        }
        return answer;
    }

    /**
     * Returns whether the id or the name of a row is the search text, and the row is preferred to the best such row so
     * far. The id as it was typed wins, and otherwise the first row of the list.
     */
    private boolean isBetterMatch(StateRow row, @Nullable StateRow best) {
        if (search == null || (best != null && best.id().equals(search.text()))) {
            return false;
        }
        String name = hasNames ? row.name() : null;
        return (search.whole().test(row.id()) || (name != null && search.whole().test(name)))
                && (best == null || row.id().equals(search.text()) || LIST_ORDER.compare(row, best) < 0);
    }

    private boolean isOnEarlierPage(StateRow row) {
        return compareWithNumbers(sortKey(row), paging.after().key()) < 0;
    }

    /** Returns a key that {@link #compareWithNumbers} puts in {@link #LIST_ORDER}. */
    private static String sortKey(StateRow row) {
        return (row.hasFix() ? "a" : "b") + row.id();
    }

    private static @Nullable List<Double> densest(List<StateRow> rows) {
        return Clusters.of(rows.stream().map(StateRow::box).toList()).stream()
                .findFirst()
                .map(Clusters.Cluster::core)
                .orElse(null);
    }

    private String label(StateRow row) {
        String name = hasNames ? row.name() : null;
        return name == null ? row.id() : row.id() + " " + name;
    }

    private static String payloadText(StateRow row) {
        return row.payloads().read().orElse(List.of()).stream()
                .map(StatePayload::getPayload)
                .filter(Objects::nonNull)
                .map(StandardCharsets.UTF_8::decode)
                .collect(Collectors.joining(" "));
    }

    /**
     * Adds a Feature for each row. The smallest entities get their details first, so that a few huge entities cannot
     * take the details away from the others.
     */
    private void write(List<StateRow> rows, ArrayNode features) {
        int[] sizes = rows.stream().mapToInt(Overview::sizeOfDetails).toArray();
        ObjectNode[] written = new ObjectNode[sizes.length];
        AnswerBudget details = new AnswerBudget(Request.JSON, DETAIL_BYTES);
        IntStream.range(0, sizes.length)
                .boxed()
                .sorted(Comparator.comparingInt(i -> sizes[i]))
                .forEachOrdered(i -> written[i] =
                        details.isSpent() ? feature(rows.get(i), false) : details.charge(feature(rows.get(i), true)));
        features.addAll(List.of(written));
    }

    private static int sizeOfDetails(StateRow row) {
        PhysicalEntity physical = row.physical();
        int categories = physical == null ? 0 : physical.categories().size();
        return row.payloads().bytes()
                + LIST_ITEM_BYTES * (row.geofences().size() + row.alarms().size() + categories);
    }

    private ObjectNode feature(StateRow row, boolean hasDetails) {
        ObjectNode state = hasDetails
                ? StateFeatures.of(row, OptionalDouble.empty(), hasNames)
                : StateFeatures.withoutDetails(row, OptionalDouble.empty(), hasNames);
        state.putPOJO("geometry", row.hasPlace() ? MarkerPoint.of(row.geometry()) : null);
        state.withObjectProperty("properties").put("shape", row.isShape()).put("alarmed", row.isAlarmed());
        return state;
    }

    /**
     * Compares strings so that embedded numbers are sorted by value. At the first difference, the string with more
     * consecutive digits is greater; otherwise the usual string order applies.
     */
    private static int compareWithNumbers(String left, String right) {
        int index = 0;
        while (index < left.length() && index < right.length() && left.charAt(index) == right.charAt(index)) {
            index++;
        }
        int digits = Integer.compare(digitsFrom(left, index), digitsFrom(right, index));
        return digits != 0 ? digits : left.compareTo(right);
    }

    private static int digitsFrom(String text, int begin) {
        int end = begin;
        while (end < text.length() && Character.isDigit(text.charAt(end))) {
            end++;
        }
        return end - begin;
    }
}
