package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.security.Audit;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.WorldModel;
import io.javalin.http.HandlerType;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints under {@code /api/state}, which query and delete the latest state that the tracker has computed for
 * each entity. With the parameter {@code at}, they query a past state. Thread-safe.
 */
public final class StateApi {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private record Forget(
            @Nullable List<@Nullable String> entities,
            @Nullable String prefix,
            boolean history) {}

    private final LatestState state;
    private final PastStates past;
    private final WorldModel world;
    private final PositionSource positions;
    private final DescriptorLimits limits;
    private final StateFiles files;

    /**
     * Limits concurrent searches, so that CPU time and database connections remain for an edge and a resolver in the
     * same process.
     */
    private final Shares searches = new Shares("searches of the state", 4, TIMEOUT);

    /** Limits concurrent requests for one entity, whose geometry can have many megabytes. */
    private final Shares lookups = new Shares("requests for the state of one entity", 8, Duration.ofSeconds(30));

    /** Allows one request to forget entities at a time, because each such request opens its own Kafka clients. */
    private final Shares forgetting = new Shares("requests to forget entities", 1, TIMEOUT);

    private final Audit audit = new Audit(Clock.systemUTC());

    public StateApi(
            LatestState state,
            PastStates past,
            WorldModel world,
            PositionSource positions,
            DescriptorLimits limits,
            StateFiles files) {
        this.files = files;
        this.state = state;
        this.past = past;
        this.world = world;
        this.positions = positions;
        this.limits = limits;
    }

    public void addTo(Routes routes) {
        routes.add(
                HandlerType.GET, "/api/state", Permission.READ_STATE, request -> search(request, SelectionBody.NONE));
        routes.add(
                HandlerType.POST,
                "/api/state",
                Permission.READ_STATE,
                request -> search(request, SelectionBody.of(request, limits)));
        routes.add(HandlerType.GET, "/api/state/<id>", Permission.READ_STATE, past.limited(lookups, this::feature));
        routes.add(
                HandlerType.DELETE,
                "/api/state/<id>",
                Permission.ADMINISTER,
                request -> forget(request, List.of(id(request)), request.flag("history")));
        routes.add(HandlerType.POST, "/api/state/forget", Permission.ADMINISTER, this::forget);
    }

    private @Nullable Object search(Request request, SelectionBody body) throws Exception {
        if (!StateFiles.isAskedFor(request)) {
            return past.limited(searches, permitted -> page(permitted, permitted.parameters(), body))
                    .answer(request);
        }
        Shares permits = past.permitsFor(request, searches);
        files.send(
                request, parameters -> permits.call(request.caller().owner(), () -> page(request, parameters, body)));
        return null;
    }

    private JsonNode page(Request request, Map<String, String> parameters, SelectionBody body) throws Exception {
        Caller caller = request.caller();
        Optional<Instant> at = PastStates.timeOf(request);
        QueryParser parser = new QueryParser(
                parameters,
                caller,
                world,
                at.map(time -> past.positions(caller, time)).orElse(positions));
        StateQuery query = parser.parse(body, at.orElseGet(Instant::now));
        StateView view = at.isPresent() ? past.view(caller, parser.selectionAt(at.get())) : state.view(caller);
        return view.search(parser, query);
    }

    private Object feature(Request request) throws InterruptedException {
        Caller caller = request.caller();
        EntityId id = id(request);
        caller.requireStateOf(id);
        Optional<Instant> at = PastStates.timeOf(request);
        if (at.isEmpty()) {
            return state.view(caller).feature(id);
        }
        caller.requireHistoryOf(id);
        return past.view(caller, at.get(), new EntityPattern(id.value(), /* prefix= */ false))
                .feature(id);
    }

    private @Nullable Object forget(Request request) throws InterruptedException {
        Forget body = request.body(Forget.class);
        String prefix = body.prefix();
        if (prefix == null) {
            return forget(
                    request,
                    SelectionBody.ids(Request.required("entities or prefix", body.entities())),
                    body.history());
        }
        if (body.entities() != null) {
            throw new HttpStatusException(400, "give either entities or prefix");
        }
        if (!prefix.isEmpty()) {
            var _ = Request.parsed("prefix", () -> EntityId.of(prefix));
        }
        Shares.Permit permit = forgetting.acquire(request.caller().owner());
        try (permit) {
            audit.forgetting(request.caller().owner(), request.http().ip(), "prefix " + prefix, body.history());
            return state.forgetPrefix(prefix, body.history());
        }
    }

    private @Nullable Object forget(Request request, List<EntityId> ids, boolean erasesHistory)
            throws InterruptedException {
        Shares.Permit permit = forgetting.acquire(request.caller().owner());
        try (permit) {
            audit.forgetting(request.caller().owner(), request.http().ip(), ids.size() + " " + ids, erasesHistory);
            state.forget(ids, erasesHistory);
            return null;
        }
    }

    private static EntityId id(Request request) {
        return Request.parsed("id", () -> EntityId.of(request.http().pathParam("id")));
    }
}
