package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.bridge.session.ClientDirectory;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.cluster.publish.EntityPlaces;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.edgeapi.ClientInfo;
import io.hereabouts.edgeapi.Diagnosis;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.EdgePage;
import io.hereabouts.edgeapi.RuleReport;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.SubscriptionChecks;
import io.hereabouts.edgeapi.SubscriptionInfo;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.subscription.Subscription;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the clients and subscriptions of an edge for operators, and diagnoses single clients.
 *
 * <p>Searching runs on the caller's thread. Each task on the edge loop covers only {@value #SLICE} clients, so that a
 * long list does not delay deliveries. Thread-safe.
 */
public final class ClientReports {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final int SLICE = 100;
    private static final long MAX_REPORTED_SUBSCRIPTION_BYTES = 1 << 20;

    private final EdgeLoop loop;
    private final Devices devices;
    private final ClientDirectory sessions;
    private final Subscriptions subscriptions;
    private final Outboxes outboxes;
    private final FanOut fanOut;
    private final EntityPlaces places;
    private final AccessChecks access;
    private final ClientProblems problems;

    public ClientReports(
            EdgeLoop loop,
            ClientDirectory sessions,
            Subscriptions subscriptions,
            Outboxes outboxes,
            FanOut fanOut,
            Devices devices,
            EntityPlaces places,
            AccessChecks access,
            ClientProblems problems) {
        this.problems = problems;
        this.access = access;
        this.places = places;
        this.devices = devices;
        this.loop = loop;
        this.sessions = sessions;
        this.subscriptions = subscriptions;
        this.outboxes = outboxes;
        this.fanOut = fanOut;
    }

    /**
     * A subscription of a session on this edge, with its state of activation.
     *
     * @param waitingFor describes why the subscription is not active yet; "nothing" if it is active
     */
    public record Served(Subscription subscription, String waitingFor) {}

    /**
     * Returns the subscriptions of a client, or an empty list if the client has no session on this edge.
     *
     * @throws IllegalStateException if the edge loop does not answer within 5 s
     */
    public List<Served> served(String client) {
        return Futures.await(
                loop.query(() -> subscriptions.table().ofClient(client).stream()
                        .map(each -> new Served(each, subscriptions.waitingFor(each)))
                        .toList()),
                TIMEOUT,
                "look up a client");
    }

    /**
     * Lists the clients whose id, user name or address contains {@code search}, ignoring case, ordered by client id.
     */
    public EdgePage<ClientInfo> list(EdgeId edge, String search, Paging paging) {
        String text = search.toLowerCase(Locale.ROOT);
        Predicate<String> matches =
                value -> text.isEmpty() || value.toLowerCase(Locale.ROOT).contains(text);
        List<ClientDirectory.Entry> found = sessions.all()
                .filter(each -> matches.test(each.client())
                        || matches.test(each.remote().user())
                        || matches.test(each.remote().address()))
                .toList();
        List<ClientInfo> candidates = inSlices(
                paging.candidates(found.stream(), each -> sortKey(edge, each.client()))
                        .toList(),
                this::info);
        return EdgePage.of(
                found.size(),
                paging.page(candidates.stream(), each -> sortKey(edge, each.id()), each -> each, JsonMappers.PLAIN));
    }

    /**
     * Lists the subscriptions of a client or, if the client is null, those of all clients in the order of their ids.
     */
    public EdgePage<SubscriptionInfo> subscriptions(
            EdgeId edge, @Nullable String client, Paging paging, Disclosure disclosure) {
        SubscriptionTable table = subscriptions.table();
        int total = Futures.await(
                loop.query(() -> client == null ? table.size() : table.countOf(client)),
                TIMEOUT,
                "count subscriptions");
        Stream<String> subscribers = client == null
                ? sessions.all().map(ClientDirectory.Entry::client).filter(table::isSubscriber)
                : Stream.of(client);
        Stream<Served> candidates =
                subscribers.filter(each -> paging.reaches(sortKey(edge, each))).flatMap(each -> served(each).stream());
        return EdgePage.of(
                total,
                paging.page(
                        candidates,
                        each -> sortKey(edge, each.subscription().client()),
                        each -> info(each, disclosure),
                        JsonMappers.PLAIN));
    }

    /** Returns a key that sorts by edge and then by client id. A space sorts before every character of an edge id. */
    private static String sortKey(EdgeId edge, String client) {
        return edge + " " + client;
    }

    /**
     * Reports on a client, and checks whether a hypothetical publication would pass its ACL and subscriptions.
     *
     * @param publication any of {@code topic}, {@code entity}, {@code location}, {@code geofence} and {@code payload};
     *     empty to skip the checks
     * @param disclosure the data that the caller may learn from the result
     * @throws IllegalArgumentException if a value of the publication is invalid; the message names that value
     */
    public Diagnosis diagnose(ClientDirectory.Entry session, Map<String, String> publication, Disclosure disclosure) {
        ByteBuffer payload = StandardCharsets.UTF_8.encode(publication.getOrDefault("payload", ""));
        Optional<RuleReport> rule = Optional.ofNullable(publication.get("topic"))
                .map(TopicName::parse)
                .map(topic -> devices.current()
                        .report(new DeviceMessage(topic.value(), payload, "", "", System.currentTimeMillis())))
                .filter(report -> report.rule() != null);
        Map<String, String> all = new HashMap<>(publication);
        rule.map(RuleReport::entity).ifPresent(entity -> all.putIfAbsent("entity", entity));
        rule.map(RuleReport::location).ifPresent(location -> all.putIfAbsent("location", location));
        // An entity's point is part of the world model, so it is used only for a caller who may read the world.
        if (disclosure.world()) {
            Optional.ofNullable(all.get("entity"))
                    .flatMap(entity -> disclosure.positions()
                            ? Optional.ofNullable(places.of(entity, /* isReplayed= */ false))
                                    .map(ReportedLocation::location)
                            : Optional.ofNullable(places.pointOf(entity)))
                    .ifPresent(point -> all.putIfAbsent("location", point.toString()));
        }
        ClientInfo client = inSlices(List.of(session), this::info).get(0);
        List<String> active = encodeIfActive(served(session.client()));
        if (all.isEmpty()) {
            return new Diagnosis(client, null, null, List.of(), List.of(), active);
        }
        Probe probe = Probe.of(all);
        return new Diagnosis(
                client,
                rule.orElse(null),
                all.get("location"),
                Futures.await(
                        loop.query(() -> access.objections(session.client(), probe, disclosure)),
                        TIMEOUT,
                        "check a publication"),
                check(session.client(), probe, disclosure),
                active);
    }

    /** Returns the value of {@link Diagnosis#activeSubscriptions}. */
    private static @Nullable List<String> encodeIfActive(List<Served> all) {
        if (all.stream().anyMatch(each -> !each.waitingFor().equals("nothing"))
                || all.stream().mapToLong(each -> each.subscription().bytes()).sum()
                        > MAX_REPORTED_SUBSCRIPTION_BYTES) {
            return null;
        }
        return all.stream()
                .map(Served::subscription)
                .filter(Subscription::isRouted)
                // The region is left out, because it would disclose where the entity of a geofence is.
                .map(each -> each.changesRegion() ? each.routedFor(null) : each)
                .map(SubscriptionCodec::encode)
                .map(Base64.getEncoder()::encodeToString)
                .toList();
    }

    private <T, R> List<R> inSlices(List<T> all, Function<T, R> onLoop) {
        List<R> results = new ArrayList<>();
        for (int from = 0; from < all.size(); from += SLICE) {
            List<T> slice = all.subList(from, Math.min(all.size(), from + SLICE));
            results.addAll(
                    Futures.await(loop.query(() -> slice.stream().map(onLoop).toList()), TIMEOUT, "list clients"));
        }
        return results;
    }

    private ClientInfo info(ClientDirectory.Entry session) {
        String client = session.client();
        Outboxes.Backlog backlog = outboxes.backlog(client);
        return new ClientInfo(
                client,
                subscriptions.edge().value(),
                known(session.remote().user()),
                session.connected(),
                known(session.remote().address()),
                known(session.remote().protocol()),
                subscriptions.table().countOf(client),
                backlog.inFlight(),
                backlog.waiting(),
                outboxes.lastDrop(client)
                        .map(drop -> new ClientInfo.Drop(
                                drop.reason().tag(),
                                drop.qos(),
                                Instant.ofEpochMilli(drop.at()).toString()))
                        .orElse(null),
                problems.of(client));
    }

    private static @Nullable String known(String text) {
        return text.isEmpty() ? null : text;
    }

    /** Checks a publication against each subscription of the client whose topic filter matches. */
    private List<SubscriptionChecks> check(String client, Probe probe, Disclosure disclosure) {
        List<SubscriptionChecks> results = new ArrayList<>();
        SubscriptionTable table = subscriptions.table();
        EdgeChecks checks = new EdgeChecks(probe, table, fanOut, disclosure);
        for (Served served : served(client)) {
            Subscription each = served.subscription();
            if (!each.isRouted()
                    || (probe.topic() != null && !each.topicFilter().matches(probe.topic()))) {
                continue;
            }
            // Each subscription gets its own task, so that the edge loop serves other clients in between.
            Future<Optional<Supplier<List<Step>>>> prepared = loop.query(() ->
                    Optional.ofNullable(table.get(each.key())).map(present -> checks.prepare(present, loop.now())));
            Futures.await(prepared, TIMEOUT, "check a publication")
                    .map(Supplier::get)
                    .ifPresent(steps -> results.add(SubscriptionChecks.of(each, subscriptions.edge(), steps)));
        }
        return results;
    }

    private static SubscriptionInfo info(Served served, Disclosure disclosure) {
        Subscription of = served.subscription();
        boolean waits = of.isRouted() && !served.waitingFor().equals("nothing");
        // The details are shown only with a permission, because they name the partitions in which the neighborhood has
        // members.
        String pending = disclosure.world() || disclosure.others()
                ? served.waitingFor()
                : "the resolver or a router has not answered";
        String waitingFor =
                of.constraint().isSuspended() ? "it is suspended after a change of the rules" : waits ? pending : null;
        return new SubscriptionInfo(
                of.client(),
                of.subscribed().text(),
                of.options().qos(),
                of.name().orElse(null),
                of.constraint().properties(),
                waitingFor == null,
                waitingFor);
    }
}
