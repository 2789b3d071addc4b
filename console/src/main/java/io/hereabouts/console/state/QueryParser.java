package io.hereabouts.console.state;

import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.StatePage.Cursor;
import io.hereabouts.history.SnapshotSelection;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Parses the parameters of one request to {@code /api/state}. An invalid parameter causes an
 * {@link HttpStatusException} with status 400, whose message begins with the parameter's name. Not thread-safe.
 */
public final class QueryParser {

    /** The maximum number of entities on a page. */
    public static final int MAX_LIMIT = 10_000;

    private static final int DEFAULT_LIMIT = 100;

    private final Map<String, String> parameters;
    private final Caller caller;
    private final WorldModel world;
    private final SelectionParser entities;

    /**
     * Creates a parser for one request.
     *
     * @param parameters the decoded query parameters, by the names that the OpenAPI document declares
     * @param caller must have the permission {@code read-state}
     */
    public QueryParser(Map<String, String> parameters, Caller caller, WorldModel world, PositionSource positions) {
        this.entities = new SelectionParser(parameters, caller, world, positions);
        this.parameters = parameters;
        this.caller = caller;
        this.world = world;
    }

    /**
     * Parses the parameters into a query.
     *
     * @param body the caller must already have been authorized for its neighborhood
     * @param now the time from which {@code max-age} is measured
     * @throws HttpStatusException 400 for an invalid parameter; 401 or 403 if a parameter needs the permission
     *     {@code read-world} and the caller lacks it, or follows an entity that the caller may not read
     */
    public StateQuery parse(SelectionBody body, Instant now) throws UnresolvableException, WorldUnavailableException {
        Location origin = entities.origin();
        Cursor after = entities.read("after", Cursor::parse).orElse(Cursor.START);
        int limit = entities.read("limit", text -> integer(text, 1, MAX_LIMIT)).orElse(DEFAULT_LIMIT);
        long notBefore = maxAge().map(age -> now.minus(age).toEpochMilli()).orElse(Long.MIN_VALUE);
        StatusFilter status = new StatusFilter(flag("silent"), flag("alarmed"));
        EntityId inside = entities.read("inside", EntityId::of).orElse(null);
        StateConditions.Filter filter = entities.read("filter", this::filter).orElse(null);

        return new StateQuery(
                new StateConditions(entities.parse(body), inside, notBefore, status, filter), origin, after, limit);
    }

    /** Returns the part of the history that the query needs at a past time. */
    SnapshotSelection selectionAt(Instant at) {
        return new SnapshotSelection(
                at,
                maxAge().orElse(null),
                new EntityPattern(Request.mqttString("prefix", parameters.getOrDefault("prefix", "")), true),
                entities.read("inside", EntityId::of).orElse(null));
    }

    private Optional<Duration> maxAge() {
        return entities.read("max-age", text -> Duration.ofSeconds(integer(text, 0, Integer.MAX_VALUE)));
    }

    /**
     * Returns warnings about probable typing errors in a query that has been run. The parameters {@code category} and
     * {@code inside} are checked only if the page is empty and the caller has the permission {@code read-world}. The
     * parameter {@code filter} is checked only if the page is the whole result.
     */
    List<String> warnings(StateQuery query, StatePage page) throws WorldUnavailableException {
        List<String> lines =
                entities.warnings(query.selection().entities(), page.matches().isEmpty());
        EntityId inside = query.selection().inside();
        if (inside != null
                && page.matches().isEmpty()
                && caller.may(Permission.READ_WORLD)
                && world.entity(inside).isEmpty()) {
            lines.add("inside: unknown entity '" + inside + "'");
        }
        StateConditions.Filter filter = query.selection().filter();
        if (filter != null && !parameters.containsKey("after") && page.next() == null) {
            filter.warning().ifPresent(lines::add);
        }
        return lines;
    }

    private StateConditions.Filter filter(String expression) {
        ContentFilter filter = ContentFilter.ofState(expression);
        if (filter.readsProperties()) {
            caller.require(Permission.READ_WORLD);
        }
        return new StateConditions.Filter(filter, caller.may(Permission.READ_WORLD));
    }

    private boolean flag(String name) {
        return Request.flag(name, parameters.getOrDefault(name, ""));
    }

    /** Parses a whole number, and throws an {@link IllegalArgumentException} if it is not in the range. */
    public static int integer(String text, int min, int max) {
        if (!text.matches("\\d{1,10}") || Long.parseLong(text) < min || Long.parseLong(text) > max) {
            throw new IllegalArgumentException("is '" + text + "', expected a whole number from " + min + " to " + max);
        }
        return Integer.parseInt(text);
    }

    /** Parses a time with an offset, and throws an {@link IllegalArgumentException} for any other text. */
    public static Instant time(String text) {
        return Instant.ofEpochMilli(Timestamps.parse(text)
                .orElseThrow(() -> new IllegalArgumentException("is '" + text
                        + "', expected a time with an offset, such as 2024-03-04T09:00:00Z"
                        + (text.contains(" ") ? "; in a URL, write + as %2B" : ""))));
    }
}
