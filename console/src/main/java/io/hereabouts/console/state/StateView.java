package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalDouble;

/**
 * The entities that one request reads, as they are now or as they were at a past time. Each method answers that request
 * with a JSON tree, which contains JTS geometries. Not thread-safe.
 */
final class StateView {

    static final String NO_MEMORY =
            ", which do not fit into memory; give the console a larger heap (-Xmx, or console.state-bytes)";

    private static final String NO_WORLD = "categories and fixed places may be missing or outdated: ";
    private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(3);

    private final VisibleStates rows;
    private final boolean hasNames;
    private final WorldJoin join;
    private final ObjectNode members;
    private final List<String> warnings;

    /**
     * Creates the view for one request.
     *
     * @param members the members of the answer that say which time the rows show, and how complete they are
     */
    StateView(Caller caller, VisibleStates rows, WorldJoin join, ObjectNode members, List<String> warnings) {
        this.rows = rows;
        this.hasNames = caller.may(Permission.READ_WORLD);
        this.join = join;
        this.members = members;
        this.warnings = new ArrayList<>(warnings);
    }

    /**
     * Returns the state of one entity as a Feature.
     *
     * @throws HttpStatusException 404 if the entity has no state
     */
    ObjectNode feature(EntityId id) {
        StateRow entity = rows.get(id.value()).orElse(null);
        if (entity == null) {
            warnings.add(0, "entity '" + id + "' has no state");
            throw new HttpStatusException(404, String.join("; ", warnings));
        }
        try {
            entity = join.joined(entity);
        } catch (WorldUnavailableException e) {
            warnings.add(NO_WORLD + e.getMessage());
        }
        return complete(StateFeatures.of(entity, OptionalDouble.empty(), hasNames));
    }

    /**
     * Returns one page of the entities that a query selects, as a FeatureCollection.
     *
     * @throws HttpStatusException 422 if the search makes no progress in three seconds
     */
    ObjectNode search(QueryParser parser, StateQuery query) throws WorldUnavailableException, InterruptedException {
        joinWorld();
        ObjectNode collection = JsonNodeFactory.instance.objectNode().put("type", "FeatureCollection");
        StatePage page;
        try {
            page = query.run(
                    rows, deadline("narrow the query with within or bbox"), collection.putArray("features"), hasNames);
        } catch (TooComplexException e) {
            throw new HttpStatusException(422, String.valueOf(e.getMessage()));
        }
        warnings.addAll(parser.warnings(query, page));
        int evicted = query.selection().filter() == null ? 0 : rows.evicted();
        if (evicted > 0) {
            warnings.add("the filter did not see the payloads of " + evicted + " entities" + NO_MEMORY);
        }
        collection.set("totals", Request.JSON.valueToTree(rows.totals()));
        collection.put("next", Objects.toString(page.next(), null));
        return complete(collection);
    }

    /** Returns the counts, the list and the markers of an overview. */
    ObjectNode overview(Overview overview) throws InterruptedException {
        joinWorld();
        try {
            return complete(overview.answer(rows, deadline("use /api/state, which returns pages")));
        } catch (TooComplexException e) {
            throw new HttpStatusException(422, String.valueOf(e.getMessage()));
        }
    }

    private void joinWorld() throws InterruptedException {
        try {
            join.update();
        } catch (WorldUnavailableException e) {
            warnings.add(NO_WORLD + e.getMessage());
        }
    }

    private ObjectNode complete(ObjectNode answer) {
        if (members.has("at")) {
            // A past state has no list of geofences. Null says so, whereas an empty list would mean "in none".
            answer.findValues("properties").forEach(properties -> ((ObjectNode) properties).putNull("geofences"));
        }
        answer.setAll(members);
        warnings.forEach(answer.putArray("warnings")::add);
        return answer;
    }

    private static WorkBudget deadline(String advice) {
        long end = System.nanoTime() + SEARCH_TIMEOUT.toNanos();
        return steps -> {
            if (System.nanoTime() - end > 0) {
                throw new TooComplexException(
                        "Timed out after " + SEARCH_TIMEOUT.toSeconds() + " s searching the state; " + advice);
            }
        };
    }
}
