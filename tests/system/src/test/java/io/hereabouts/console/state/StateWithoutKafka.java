package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldModel;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The console's copy of the latest state, which a simulation fills instead of Kafka. */
public final class StateWithoutKafka {

    private static final Caller ANYONE = new Caller(
            Optional.empty(), EnumSet.allOf(Permission.class), EntityScope.ALL, EntityScope.ALL, List.of(), false);

    private final StateTable table = new StateTable(Long.MAX_VALUE);
    private final WorldModel world;
    private final WorldJoin join;

    public StateWithoutKafka(WorldModel world) {
        this.world = world;
        this.join = new WorldJoin(world, table);
    }

    public void update(Map<String, EntityState> states) throws Exception {
        table.clear();
        for (var state : states.entrySet()) {
            table.apply(EntityId.of(state.getKey()), Framing.encode(state.getValue()));
        }
        join.update();
    }

    public EntityStates states() {
        return table.visibleIn(EntityScope.ALL);
    }

    /** Returns the features that {@code /api/state} has for these parameters. */
    public JsonNode search(Map<String, String> parameters, Instant now) throws Exception {
        ArrayNode features = Request.JSON.createArrayNode();
        parser(parameters)
                .parse(SelectionBody.NONE, now)
                .run(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED, features, true);
        return features;
    }

    /** Returns the features that {@code /api/state} has for these parameters at a past time. */
    public JsonNode search(Map<String, String> parameters, HistoryQueries history, Instant at) throws Exception {
        Map<String, EntityState> states = new HashMap<>();
        var _ = history.snapshot(parser(parameters).selectionAt(at), at, states::put);
        StateWithoutKafka past = new StateWithoutKafka(world);
        past.update(states);
        return past.search(parameters, at);
    }

    private QueryParser parser(Map<String, String> parameters) {
        return new QueryParser(parameters, ANYONE, world, entity -> Optional.empty());
    }
}
