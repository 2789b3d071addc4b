package io.hereabouts.console.history;

import com.google.common.collect.Maps;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.EntitySelection;
import io.hereabouts.console.state.SelectionBody;
import io.hereabouts.console.state.SelectionParser;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.WorldModel;
import io.javalin.http.HandlerType;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads which entities a request for history is about: from the parameters that {@code /api/state} has too, from the
 * parameter {@code entity}, and from the neighborhood or the ids in the body of a POST. Thread-safe.
 */
record Selections(WorldModel world, DescriptorLimits limits, FixSearches searches) {

    /** An area around the current position of a vehicle would give a misleading answer about the past. */
    private static final PositionSource.None NO_POSITIONS =
            new PositionSource.None("; a query of the history cannot follow a moving entity");

    /**
     * Returns the entities that a request selects.
     *
     * @param readable the queries that are limited to the caller
     * @param range the times in which an entity must have been in the selected area
     */
    SelectedEntities of(Request request, HistoryQueries readable, TimeRange range) throws Exception {
        return of(request, readable, range, isPost(request));
    }

    /** @param hasDescriptor whether the body of the request is a neighborhood */
    SelectedEntities of(Request request, HistoryQueries readable, TimeRange range, boolean hasDescriptor)
            throws Exception {
        String text = request.query("entity");
        if (text.isEmpty()) {
            return select(request, readable, range, null, hasDescriptor);
        }
        EntityId entity = Request.parsed("entity", () -> EntityId.of(text));
        request.caller().requireHistoryOf(entity);
        return select(
                request, readable.about(new EntityPattern(text, /* prefix= */ false)), range, entity, hasDescriptor);
    }

    /** Like {@link #of}, but ignores the parameter {@code entity}, which events also compare with their geofence. */
    SelectedEntities besidesEntity(Request request, HistoryQueries readable, TimeRange range) throws Exception {
        return select(request, readable, range, null, isPost(request));
    }

    private static boolean isPost(Request request) {
        return request.http().method().equals(HandlerType.POST);
    }

    private SelectedEntities select(
            Request request, HistoryQueries history, TimeRange range, @Nullable EntityId entity, boolean hasDescriptor)
            throws Exception {
        Caller caller = request.caller();
        Map<String, String> given = Maps.filterValues(request.parameters(), value -> !value.isEmpty());
        // The state of an entity shows its categories too.
        if (given.containsKey("category") && !caller.may(Permission.READ_STATE)) {
            caller.require(Permission.READ_WORLD);
        }
        SelectionBody body = hasDescriptor ? SelectionBody.of(request, limits) : SelectionBody.NONE;
        SelectionParser parser = new SelectionParser(given, caller, world, NO_POSITIONS);
        EntitySelection selection = parser.parse(body);
        EntityPattern prefix = new EntityPattern(Request.mqttString("prefix", selection.prefix()), /* prefix= */ true);
        FixSearches.Results fixes = selection.area() == null
                ? FixSearches.NONE
                : searches.of(request, hasDescriptor ? Request.text(request.http(), Request.MAX_BODY_BYTES) : "");
        return new SelectedEntities(parser, selection, entity, history.about(prefix), range, fixes);
    }
}
