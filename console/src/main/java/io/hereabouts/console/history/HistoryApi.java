package io.hereabouts.console.history;

import io.hereabouts.console.export.FileAnswers;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.edgeapi.Edges;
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
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The endpoints under {@code /api/history}, and {@code /api/events}. This class authorizes the requests, limits each
 * to the entities that its caller may read, and divides the database's connections among them. Thread-safe.
 */
public final class HistoryApi {

    private static final int EVENT_CONNECTIONS = 2;

    /** The time for which a request waits for its turn. It is longer than the deadline of a query. */
    private static final Duration WAIT = Duration.ofSeconds(15);

    /** Runs the queries of one request when it is their turn, and converts their failures into HTTP statuses. */
    interface Turns {
        <T> T call(Callable<T> query) throws Exception;
    }

    private interface Handler {
        void answer(Request request, HistoryQueries history, HistoryParameters parameters, HistoryAnswer answer)
                throws Exception;
    }

    private final HistoryQueries history;
    private final MessageEndpoints messages;
    private final SeriesEndpoint series;
    private final DailySheet days;
    private final EventEndpoints events;
    private final CorrectionsApi corrections;

    /** Events have their own connections, because each open page polls them every second. */
    private final Shares eventSearches = new Shares("searches of the events", EVENT_CONNECTIONS, WAIT);

    private final Shares queries =
            new Shares("queries of the history", HistoryDatabase.QUERY_CONNECTIONS - EVENT_CONNECTIONS, WAIT);

    /** Limits the costly requests among {@link #queries}, so that the track of one entity need not wait for them. */
    private final Shares scans = new Shares("downloads, spatial and filtered queries of the history", 2, WAIT);

    private final FileAnswers downloads;

    public HistoryApi(
            HistoryQueries history,
            LatestState state,
            WorldModel world,
            DescriptorLimits limits,
            FileAnswers downloads,
            Function<Request, Edges> edges) {
        this.downloads = downloads;
        this.history = history;
        DisplayNames names = new DisplayNames(world);
        Selections selections = new Selections(world, limits, new FixSearches());
        Coverages coverages = new Coverages(state);
        Misspellings misspellings = new Misspellings(state, world);
        this.messages = new MessageEndpoints(selections, coverages, misspellings, names);
        this.series = new SeriesEndpoint(selections, coverages, misspellings, names);
        this.days = new DailySheet(state, selections, coverages, misspellings, names);
        this.corrections = new CorrectionsApi(history, state, selections, edges);
        this.events = new EventEndpoints(state, world, selections, names);
    }

    public void addTo(Routes routes) {
        corrections.addTo(routes, queries);
        add(routes, HandlerType.GET, "/api/history/track/<entity>", Listing.TRACK, messages::track);
        // The body of a POST is the neighborhood that selects the entities.
        for (HandlerType method : List.of(HandlerType.GET, HandlerType.POST)) {
            add(routes, method, "/api/history/messages", Listing.MESSAGES, messages::messages);
            add(routes, method, "/api/history/entities", Listing.ENTITIES, messages::entities);
            add(routes, method, "/api/history/series", Listing.SERIES, series::answer);
            add(routes, method, "/api/history/days", Listing.DAYS, days::answer);
            add(routes, method, "/api/history/visits", Listing.VISITS, events::visits);
            add(routes, method, "/api/events", Listing.EVENTS, events::events);
        }
    }

    private void add(Routes routes, HandlerType method, String path, Listing listing, Handler handler) {
        routes.add(method, path, Permission.READ_HISTORY, request -> {
            var parameters =
                    new HistoryParameters(request.parameters(), Instant.now().truncatedTo(ChronoUnit.MILLIS));
            var answer = new HistoryAnswer(request, listing, parameters);
            HistoryQueries visible = history.limitedTo(request.caller().history());
            boolean isCostly = method.equals(HandlerType.POST)
                    || answer.isWholeFile()
                    || ((listing == Listing.MESSAGES || listing == Listing.SERIES || listing == Listing.DAYS)
                            && !parameters.has("entity"))
                    || Stream.of("filter", "within", "bbox").anyMatch(parameters::has);
            String owner = request.caller().owner();
            Turns turns = new Turns() {
                @Override
                public <T> T call(Callable<T> query) throws Exception {
                    try {
                        return isCostly
                                ? scans.call(owner, () -> queries.call(owner, query::call))
                                : (listing == Listing.EVENTS ? eventSearches : queries).call(owner, query::call);
                    } catch (HistoryException e) {
                        int status = e.reason() == HistoryException.Reason.TIMED_OUT ? 422 : 503;
                        throw new HttpStatusException(status, String.valueOf(e.getMessage()));
                    } catch (TooComplexException e) {
                        throw new HttpStatusException(422, String.valueOf(e.getMessage()));
                    }
                }
            };
            var _ = turns.call(() -> {
                handler.answer(request, visible, parameters, answer);
                return true;
            });
            answer.sendFile(downloads, turns);
            return null;
        });
    }
}
