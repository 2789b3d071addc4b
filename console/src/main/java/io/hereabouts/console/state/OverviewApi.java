package io.hereabouts.console.state;

import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.world.EntitiesApi;
import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.security.Permission;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The endpoint {@code /api/overview}, which the console's start view polls every second. Thread-safe. */
public final class OverviewApi {

    private final LatestState state;
    private final PastStates past;

    /**
     * Limits concurrent overviews, so that CPU time remains for an edge in the same process. Each overview scans the
     * whole state.
     */
    private final Shares scans = new Shares("overviews of the state", 4, Duration.ofSeconds(5));

    public OverviewApi(LatestState state, PastStates past) {
        this.state = state;
        this.past = past;
    }

    public void addTo(Routes routes) {
        routes.add(HandlerType.GET, "/api/overview", Permission.READ_STATE, past.limited(scans, this::overview));
    }

    private Object overview(Request request) throws Exception {
        String bbox = request.query("bbox");
        Overview overview = new Overview(
                request.query("q").isBlank() ? null : TextSearch.of(EntitiesApi.searchText(request)),
                new StatusFilter(request.flag("silent"), request.flag("alarmed")),
                bbox.isEmpty()
                        ? null
                        : new Markers(
                                Request.parsed("bbox", () -> BoundingBox.parse(bbox)),
                                request.query("field"),
                                request.query("cells", Markers.MAX_CELLS, Markers.MAX_CELLS)),
                request.paging(),
                request.caller().may(Permission.READ_WORLD));
        Optional<Instant> at = PastStates.timeOf(request);
        StateView view = at.isPresent() ? past.viewForMap(request.caller(), at.get()) : state.view(request.caller());
        return view.overview(overview);
    }
}
