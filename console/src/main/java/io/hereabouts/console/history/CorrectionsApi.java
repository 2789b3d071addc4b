package io.hereabouts.console.history;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.state.LatestState;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.history.HistoryCorrections;
import io.hereabouts.history.HistoryCorrections.ListedReplay;
import io.hereabouts.history.HistoryException;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.security.Audit;
import io.hereabouts.security.Permission;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints that list and undo replays, and that erase the history for a range of times. A change travels through
 * Kafka as a {@link CorrectionRequest}, and its HTTP request waits until the recorders have carried it out.
 * Thread-safe.
 */
final class CorrectionsApi {

    private static final Duration WAIT = Duration.ofSeconds(25);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int EXAMPLES = 5;

    private final HistoryQueries history;
    private final HistoryCorrections corrections;
    private final LatestState state;
    private final Selections selections;
    private final Function<Request, Edges> edges;
    private final Audit audit = new Audit(Clock.systemUTC());

    /** Allows one change at a time, because each opens its own Kafka clients. */
    private final Shares changes = new Shares("requests to undo a replay or to erase history", 1, WAIT);

    CorrectionsApi(HistoryQueries history, LatestState state, Selections selections, Function<Request, Edges> edges) {
        this.edges = edges;
        this.history = history;
        this.corrections = history.corrections();
        this.state = state;
        this.selections = selections;
    }

    /** @param queries limits the concurrent queries of the database */
    void addTo(Routes routes, Shares queries) {
        add(routes, HandlerType.GET, "/api/history/replays", Permission.READ_HISTORY, queries, this::list);
        add(routes, HandlerType.DELETE, "/api/history/replays/{id}", Permission.ADMINISTER, changes, this::undo);
        add(routes, HandlerType.POST, "/api/history/erase", Permission.ADMINISTER, changes, this::erase);
    }

    private static void add(
            Routes routes, HandlerType method, String path, Permission permission, Shares permits, Routes.Endpoint to) {
        routes.add(method, path, permission, Routes.limited(permits, request -> {
            request.caller().require(Permission.READ_HISTORY);
            try {
                return to.answer(request);
            } catch (HistoryException e) {
                int status = e.reason() == HistoryException.Reason.TIMED_OUT ? 422 : 503;
                throw new HttpStatusException(status, String.valueOf(e.getMessage()));
            } catch (TooComplexException e) {
                throw new HttpStatusException(422, String.valueOf(e.getMessage()));
            }
        }));
    }

    private Object list(Request request) throws HistoryException, InterruptedException {
        Paging paging = request.paging();
        int needed = paging.after().index() + paging.limit() + 1;
        List<ListedReplay> replays = corrections.replays(request.caller().history(), null, needed);
        Paging.Page<ObjectNode> page =
                paging.pageOfRanking(Lists.transform(replays, CorrectionsApi::json), Request.JSON);
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        answer.putArray("replays").addAll(page.items());
        ArrayNode warnings = answer.put("next", page.next()).putArray("warnings");
        if (state.missingEvents().isPresent()) {
            warnings.add("recent replays may be missing, because the trackers are stopped or far behind");
        }
        return answer;
    }

    private static ObjectNode json(ListedReplay replay) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("id", replay.id())
                .put("began", replay.began().toString())
                .put("firstTime", replay.first().toString())
                .put("lastTime", replay.last().toString())
                .put("entities", replay.entities())
                .put("messages", replay.messages());
    }

    private Object undo(Request request) throws HistoryException, InterruptedException {
        String id = request.http().pathParam("id");
        if (!ReplayId.isValid(id)) {
            throw new HttpStatusException(400, "id: expected the id of a replay, such as readings-5f3a9c01");
        }
        if (!request.caller().history().isAll()) {
            throw new HttpStatusException(403, "undoing a replay needs the permission read-history for all entities");
        }
        // A replay that has just ended may not be listed yet. A request that erases nothing follows its messages.
        if (!isKnown(id) && carryOut(List.of(erasure(null, List.of(), TimeRange.ALL))) && !isKnown(id)) {
            requireRetained(request, id);
        }
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        corrections.replays(EntityScope.ALL, id, 1).forEach(replay -> answer.set("replay", json(replay)));
        if (request.flag("dryRun")) {
            return answer.put("done", false);
        }
        audit.correcting(request.caller().owner(), request.http().ip(), "undo " + id);
        finish(answer, List.of(CorrectionRequest.undo(UUID.randomUUID().toString(), id)));
        try {
            var _ = edges.apply(request).clearRetainedOfReplay(id);
        } catch (HttpStatusException e) {
            answer.putArray("warnings")
                    .add("if the mapping has 'retain: true', repeat this undo when an edge answers, because the"
                            + " retained messages of the replay were not all cleared: " + e.getMessage());
        }
        return answer;
    }

    /** An undo can be repeated as long as retained messages of the replay are left, as when no edge was running. */
    private void requireRetained(Request request, String id) {
        String unknown = "there is no replay '" + id + "', or it has already been undone";
        try {
            if (edges.apply(request).hasRetainedOfReplay(id)) {
                return;
            }
        } catch (HttpStatusException e) {
            throw new HttpStatusException(
                    404, unknown + "; its retained messages were not searched: " + e.getMessage());
        }
        throw new HttpStatusException(404, unknown);
    }

    private boolean isKnown(String id) throws HistoryException {
        return corrections.hasRecorded(id)
                || !corrections.replays(EntityScope.ALL, id, 1).isEmpty();
    }

    private Object erase(Request request) throws Exception {
        var parameters = new HistoryParameters(request.parameters(), Instant.now());
        // A query ignores an empty condition. Here, an unset shell variable would then erase further entities.
        for (String name : List.of("entity", "prefix", "category", "within", "bbox")) {
            if ("".equals(request.parameters().get(name))) {
                throw new HttpStatusException(400, name + ": is empty, expected a value that selects entities");
            }
        }
        TimeRange range = parameters.range();
        EntityScope readable = request.caller().history();
        boolean hasNeighborhood = hasBody(request.http());
        SelectedEntities selected = selections.of(request, history.limitedTo(readable), range, hasNeighborhood);
        List.of("from", "to").forEach(name -> Request.required(name, parameters.text(name)));
        if (selected.isEverything() != request.flag("all")) {
            throw new HttpStatusException(400, "either select entities, or give all=true");
        }
        List<String> ids = Lists.transform(selected.all(), EntityId::value);
        ObjectNode answer = JsonNodeFactory.instance.objectNode().put("entities", ids.size());
        ids.stream().limit(EXAMPLES).forEach(answer.putArray("examples")::add);
        ArrayNode warnings = answer.putArray("warnings");
        if (ids.isEmpty() || selected.history().ids(range, "", 1).items().isEmpty()) {
            warnings.add("nothing is recorded for this selection in this range; check the spelling and the dates");
        }
        if (request.flag("dryRun")) {
            return answer.put("done", false);
        }
        audit.correcting(
                request.caller().owner(),
                request.http().ip(),
                "erase " + ids.size() + " entities with " + request.http().queryString());
        // The recorders apply a prefix themselves, so it also covers the entities that they have not reached yet.
        boolean isOnlyPrefix = readable.isAll()
                && !hasNeighborhood
                && Stream.of("entity", "category", "within", "bbox").noneMatch(parameters::has);
        return finish(
                answer,
                isOnlyPrefix
                        ? List.of(erasure(request.query("prefix"), List.of(), range))
                        : Lists.partition(ids, CorrectionRequest.MAX_ENTITIES).stream()
                                .map(some -> erasure(null, some, range))
                                .toList());
    }

    /** A neighborhood of unknown length must not be overlooked, because more entities would then be erased. */
    private static boolean hasBody(Context http) {
        return http.contentLength() > 0
                || (http.contentLength() < 0
                        && (http.header("Transfer-Encoding") != null || http.contentType() != null));
    }

    private static CorrectionRequest erasure(@Nullable String prefix, List<String> ids, TimeRange range) {
        return new CorrectionRequest(
                UUID.randomUUID().toString(),
                /* replay= */ null,
                prefix,
                ids,
                range.from().toEpochMilli(),
                range.to().toEpochMilli());
    }

    private ObjectNode finish(ObjectNode answer, List<CorrectionRequest> requests) throws InterruptedException {
        return answer.put("done", requests.isEmpty() || carryOut(requests));
    }

    /** Stores requests in Kafka. Returns false if the recorders have not completed them in time. */
    private boolean carryOut(List<CorrectionRequest> requests) throws InterruptedException {
        state.correct(requests);
        long deadline = System.nanoTime() + WAIT.toNanos();
        try {
            while (!corrections.isDone(requests.getLast().id())) {
                if (System.nanoTime() - deadline > 0) {
                    return false;
                }
                Thread.sleep(POLL_INTERVAL);
            }
            return true;
        } catch (HistoryException e) {
            // The requests are in Kafka, so the recorders carry them out when the database is back.
            return false;
        }
    }
}
