package io.hereabouts.console.history;

import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldModel;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The endpoints under {@code /api/history}, and {@code /api/events}. This class authorizes the requests, limits each
 * to the entities that its caller may read, and divides the database's connections among them. Thread-safe.
 */
public final class HistoryApi {

    private static final int EVENT_CONNECTIONS = 2;

    /** The time for which a request waits for its turn. It is longer than the deadline of a query. */
    private static final Duration WAIT = Duration.ofSeconds(15);

    private interface Handler {
        void answer(Request request, HistoryQueries history, HistoryParameters parameters, HistoryAnswer answer)
                throws Exception;
    }

    private final HistoryQueries history;
    private final MessageEndpoints messages;
    private final EventEndpoints events;

    /** Events have their own connections, because each open page polls them every second. */
    private final Shares eventSearches = new Shares("searches of the events", EVENT_CONNECTIONS, WAIT);

    private final Shares queries =
            new Shares("queries of the history", HistoryDatabase.QUERY_CONNECTIONS - EVENT_CONNECTIONS, WAIT);

    /** Limits the costly requests among {@link #queries}, so that the track of one entity need not wait for them. */
    private final Shares scans = new Shares("downloads, spatial and filtered queries of the history", 2, WAIT);

    public HistoryApi(HistoryQueries history, LatestState state, WorldModel world, DescriptorLimits limits) {
        this.history = history;
        DisplayNames names = new DisplayNames(world);
        this.messages = new MessageEndpoints(state, world, limits, names);
        this.events = new EventEndpoints(state, world, names);
    }

    public void addTo(Routes routes) {
        add(routes, HandlerType.GET, "/api/history/track/<entity>", Listing.TRACK, messages::track);
        add(routes, HandlerType.GET, "/api/history/entities", Listing.ENTITIES, messages::entities);
        add(routes, HandlerType.GET, "/api/history/series", Listing.SERIES, messages::seriesOfEntity);
        add(routes, HandlerType.POST, "/api/history/series", Listing.SERIES, messages::seriesOfNeighborhood);
        add(routes, HandlerType.GET, "/api/history/visits", Listing.VISITS, events::visits);
        add(routes, HandlerType.GET, "/api/events", Listing.EVENTS, events::events);
    }

    private void add(Routes routes, HandlerType method, String path, Listing listing, Handler handler) {
        boolean isSpatial = listing == Listing.ENTITIES || method.equals(HandlerType.POST);
        routes.add(method, path, Permission.READ_HISTORY, request -> {
            var parameters =
                    new HistoryParameters(request.parameters(), Instant.now().truncatedTo(ChronoUnit.MILLIS));
            var answer = new HistoryAnswer(request, listing, parameters);
            HistoryQueries visible = history.limitedTo(request.caller().history());
            Routes.Endpoint query = permitted -> {
                handler.answer(permitted, visible, parameters, answer);
                return null;
            };
            Routes.Endpoint limited = isSpatial || answer.isWholeFile() || parameters.has("filter")
                    ? Routes.limited(scans, Routes.limited(queries, query))
                    : Routes.limited(listing == Listing.EVENTS ? eventSearches : queries, query);
            try {
                return limited.answer(request);
            } catch (HistoryException e) {
                int status = e.reason() == HistoryException.Reason.TIMED_OUT ? 422 : 503;
                throw new HttpStatusException(status, String.valueOf(e.getMessage()));
            } catch (TooComplexException e) {
                throw new HttpStatusException(422, String.valueOf(e.getMessage()));
            }
        });
    }
}
