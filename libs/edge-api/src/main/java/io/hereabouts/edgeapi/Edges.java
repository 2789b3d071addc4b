package io.hereabouts.edgeapi;

import com.fasterxml.jackson.core.type.TypeReference;
import io.hereabouts.cluster.lease.EdgeRegistry;
import io.hereabouts.edgeapi.EdgeClient.Answer;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.json.JsonMappers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client that administers several edges as one cluster. It sends each request to all edges with the caller's
 * credentials, and merges their responses.
 *
 * <p>The methods block for a few seconds at most for each request, and throw {@link HttpStatusException} if an edge
 * refuses the request. Immutable.
 */
public final class Edges {

    /**
     * One page of a list that is merged from all edges. Clients and subscriptions are ordered by edge and client id.
     *
     * @param total the length of the whole list
     * @param next the cursor of the next page; null on the last page
     * @param unreachable the edges that did not answer and are missing from the list, each with the reason
     */
    public record Listing<T>(
            int total, List<T> items, @Nullable String next, Map<String, String> unreachable) {}

    private final List<EdgeClient> edges;
    private final @Nullable String authorization;

    /**
     * Creates a client for these edges.
     *
     * @param authorization the value of the caller's {@code Authorization} header; null for an anonymous caller
     */
    public Edges(List<EdgeClient> edges, @Nullable String authorization) {
        this.edges = List.copyOf(edges);
        this.authorization = authorization;
    }

    /**
     * Returns an HTTP client for each edge that has a lease, ordered by edge id.
     *
     * @param edgeTimeout the time without a heartbeat after which an edge counts as silent, and gets no requests
     */
    public static List<EdgeClient> leased(EdgeRegistry registry, Duration edgeTimeout) {
        List<EdgeId> silent = registry.expired(edgeTimeout);
        return new TreeMap<>(registry.leases())
                .entrySet().stream()
                        .map(lease -> new EdgeClient(
                                lease.getKey(), lease.getValue().http(), silent.contains(lease.getKey())))
                        .toList();
    }

    /** Returns a summary of each edge, including the edges that are unreachable. */
    public List<EdgeSummary> summaries() {
        return askAll("/edge", Map.of()).stream()
                .map(answer -> answer.isOk() || answer.isRefusal()
                        ? answer.as(new TypeReference<EdgeSummary>() {})
                        : EdgeSummary.unreachable(
                                answer.edge().name(), answer.edge().address(), answer.body()))
                .toList();
    }

    /** Lists the clients whose id, user name or address contains {@code search}, ignoring case. */
    public Listing<ClientInfo> clients(String search, Paging paging) {
        return list("/clients", Map.of("q", search), paging, new TypeReference<>() {});
    }

    /** Lists the subscriptions of a client or, if the client is null, those of all clients. */
    public Listing<SubscriptionInfo> subscriptions(@Nullable String client, Paging paging) {
        return list(
                "/subscriptions",
                client == null ? Map.of() : Map.of("client", client),
                paging,
                new TypeReference<>() {});
    }

    /**
     * Lists the messages without an entity that the edges have kept. Each edge sends its rarest messages first, so the
     * list takes one message from each edge in turn.
     */
    public Listing<Unrecognized> unrecognized() {
        Map<String, String> unreachable = new TreeMap<>();
        List<EdgePage<Unrecognized>> pages = askAll("/devices/unrecognized", Map.of()).stream()
                .map(answer -> page(answer, new TypeReference<EdgePage<Unrecognized>>() {}, unreachable))
                .toList();
        List<Unrecognized> items = new ArrayList<>();
        int longest = pages.stream().mapToInt(page -> page.items().size()).max().orElse(0);
        for (int i = 0; i < longest; i++) {
            for (EdgePage<Unrecognized> page : pages) {
                if (i < page.items().size()) {
                    items.add(page.items().get(i));
                }
            }
        }
        return new Listing<>(pages.stream().mapToInt(EdgePage::total).sum(), items, null, unreachable);
    }

    /**
     * Returns a client that addresses only the edge with the session of this MQTT client.
     *
     * @throws HttpStatusException 404 if no edge has the session, 409 if only another release can read it, or 502 if
     *     an unreachable edge might have it
     */
    public Edges of(String client) {
        return new Edges(List.of(find(client, Map.of()).edge()), authorization);
    }

    /**
     * Asks the client's edge for a {@link Diagnosis}. Fails like {@link #of} if the session is not found.
     *
     * @param publication query parameters that describe a publication to test against the client's subscriptions:
     *     {@code topic}, {@code entity}, {@code location}, {@code geofence} and {@code payload}; may be empty
     */
    public Diagnosis diagnose(String client, Map<String, String> publication) {
        return find(client, publication).as(new TypeReference<>() {});
    }

    /**
     * Disconnects a client with reason code 0x98 (Administrative action) if it is connected. Fails like {@link #of} if
     * the session is not found.
     */
    public void disconnect(String client) {
        change("POST", "/clients/disconnect", client);
    }

    /** Disconnects a client like {@link #disconnect}, and discards its subscriptions and queued messages. */
    public void endSession(String client) {
        try {
            change("DELETE", "/clients", client);
        } catch (HttpStatusException e) {
            // No edge lists a session that only another release can read, but each can delete it.
            Map<String, String> query = Map.of("id", client);
            if (e.status() != 409
                    || edges.stream()
                            .noneMatch(edge -> edge.send("DELETE", "/clients", query, authorization)
                                    .join()
                                    .isOk())) {
                throw e;
            }
        }
    }

    /** Deletes offline sessions on all edges, with one request for each batch of sessions. */
    public Pruning.Result prune(Pruning pruning) {
        long sessions = 0;
        Map<String, String> unreachable = new TreeMap<>();
        for (EdgeClient edge : edges) {
            String next = "";
            while (next != null) {
                Answer answer = edge.send("POST", "/clients/prune", pruning.query(next), authorization)
                        .join();
                if (!answer.isOk() && !answer.isRefusal()) {
                    unreachable.put(edge.name(), answer.body());
                    break;
                }
                Pruning.Batch batch = answer.as(new TypeReference<>() {});
                sessions += batch.sessions();
                next = batch.next();
            }
        }
        return new Pruning.Result(sessions, unreachable);
    }

    /**
     * Lists the retained messages that match a topic filter. Every edge has all of them, so one edge is asked.
     *
     * @param entity selects the messages about one entity; empty for all messages
     * @param bbox selects the standing messages for a map of {@code west,south,east,north}; empty for all messages
     */
    public RetainedInfo.Listing retained(String filter, String entity, String bbox, Paging paging) {
        Map<String, String> query = selection(filter, entity);
        if (!bbox.isEmpty()) {
            query.put("bbox", bbox);
        }
        return askAny("GET", "/retained", paged(query, paging.after(), paging.limit()))
                .as(new TypeReference<>() {});
    }

    /** Clears the messages that {@link #retained} lists, in batches, and returns their number. */
    public long clearRetained(String filter, String entity) {
        return clearRetained(selection(filter, entity));
    }

    /** Clears the messages of a topic filter that are about no entity, and returns their number. */
    public long clearRetainedWithoutEntity(String filter) {
        return clearRetained(new HashMap<>(Map.of("filter", filter, "without-entity", "true")));
    }

    /** Clears the messages that have the id of a replay, and returns their number. */
    public long clearRetainedOfReplay(String replay) {
        return clearRetained(new HashMap<>(Map.of("replay", replay)));
    }

    /** Returns whether {@link #clearRetainedOfReplay} would clear any message. */
    public boolean hasRetainedOfReplay(String replay) {
        for (String next = ""; next != null; ) {
            RetainedInfo.Cleared batch = askAny(
                            "DELETE", "/retained", Map.of("replay", replay, "dry-run", "true", "after", next))
                    .as(new TypeReference<>() {});
            if (batch.messages() > 0) {
                return true;
            }
            next = batch.next();
        }
        return false;
    }

    private long clearRetained(Map<String, String> query) {
        long cleared = 0;
        String next = "";
        while (next != null) {
            query.put("after", next);
            RetainedInfo.Cleared batch = askAny("DELETE", "/retained", query).as(new TypeReference<>() {});
            cleared += batch.messages();
            next = batch.next();
        }
        return cleared;
    }

    private static Map<String, String> selection(String filter, String entity) {
        return new HashMap<>(entity.isEmpty() ? Map.of("filter", filter) : Map.of("filter", filter, "entity", entity));
    }

    /** Returns the answer of the first edge that carries the request out or refuses it. */
    private Answer askAny(String method, String path, Map<String, String> query) {
        StringBuilder failures = new StringBuilder(edges.isEmpty() ? "no edge is running" : "the request has failed");
        for (EdgeClient edge : edges) {
            Answer answer = edge.send(method, path, query, authorization).join();
            if (answer.isOk() || answer.isRefusal()) {
                return answer;
            }
            failures.append("; edge ").append(edge.name()).append(": ").append(answer.body());
        }
        throw new HttpStatusException(502, failures.toString());
    }

    private void change(String method, String path, String client) {
        find(client, Map.of())
                .edge()
                .send(method, path, Map.of("id", client), authorization)
                .join()
                .requireOk();
    }

    private Answer find(String client, Map<String, String> more) {
        Map<String, String> query = new HashMap<>(more);
        query.put("id", client);
        List<Answer> answers = askAll("/clients", query);
        // The answer with the lowest status is the relevant one. If a user who is no administrator asks about their own
        // client, that client's edge answers 200 or 400, and all other edges answer 403.
        Answer best = answers.stream()
                .filter(answer -> answer.isOk() || answer.isRefusal())
                .min(Comparator.comparingInt(Answer::status))
                .orElseThrow(() -> notFound(client, answers));
        best.requireOk();
        return best;
    }

    private static HttpStatusException notFound(String client, List<Answer> answers) {
        String unreachable = answers.stream()
                .filter(answer -> answer.status() != 404)
                .map(answer -> "; edge " + answer.edge().name() + ": " + answer.body())
                .collect(Collectors.joining());
        return unreachable.isEmpty()
                ? new HttpStatusException(404, "found no session of client '" + client + "'")
                : new HttpStatusException(502, "cannot ask every edge for client '" + client + "'" + unreachable);
    }

    /**
     * Fetches one page of a list that is spread over the edges. Asks all edges for an empty page first, which
     * shows their totals and which of them have items after the cursor. The page ends early if its items are large.
     */
    private <T> Listing<T> list(
            String path, Map<String, String> query, Paging paging, TypeReference<EdgePage<T>> type) {
        Map<String, String> unreachable = new TreeMap<>();
        Function<Answer, EdgePage<T>> read = answer -> page(answer, type, unreachable);
        Map<EdgeClient, EdgePage<T>> counted = new LinkedHashMap<>();
        askAll(path, paged(query, paging.after(), 0)).forEach(answer -> counted.put(answer.edge(), read.apply(answer)));
        int total = counted.values().stream().mapToInt(EdgePage::total).sum();
        counted.values().removeIf(empty -> empty.next() == null);

        List<T> items = new ArrayList<>();
        AnswerBudget budget = AnswerBudget.ofPage(JsonMappers.TOLERANT);
        for (var edge : counted.entrySet()) {
            Map<String, String> rest = paged(query, paging.after(), paging.limit() - items.size());
            EdgePage<T> part = read.apply(
                    edge.getKey().send("GET", path, rest, authorization).join());
            boolean fits =
                    budget.take(part.items().stream()).size() == part.items().size();
            if (!fits && !items.isEmpty()) {
                return new Listing<>(total, items, edge.getValue().next(), unreachable);
            }
            items.addAll(part.items());
            if (part.next() != null) {
                return new Listing<>(total, items, part.next(), unreachable);
            }
        }
        return new Listing<>(total, items, null, unreachable);
    }

    /** Parses an edge's part of a list. An edge that has not answered is added to {@code unreachable} instead. */
    private static <T> EdgePage<T> page(
            Answer answer, TypeReference<EdgePage<T>> type, Map<String, String> unreachable) {
        if (answer.isOk() || answer.isRefusal()) {
            return answer.as(type);
        }
        unreachable.put(answer.edge().name(), answer.body());
        return new EdgePage<>(0, List.of(), null);
    }

    private static Map<String, String> paged(Map<String, String> query, Paging.Cursor after, int limit) {
        Map<String, String> paged = new HashMap<>(query);
        paged.put("after", after.toString());
        paged.put("limit", String.valueOf(limit));
        return paged;
    }

    private List<Answer> askAll(String path, Map<String, String> query) {
        List<CompletableFuture<Answer>> asked = edges.stream()
                .map(edge -> edge.send("GET", path, query, authorization))
                .toList();
        return asked.stream().map(CompletableFuture::join).toList();
    }
}
