package io.hereabouts.console.explain;

import io.hereabouts.edgeapi.ClientInfo;
import io.hereabouts.edgeapi.Diagnosis;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.edgeapi.RuleReport;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.Step.Check;
import io.hereabouts.edgeapi.Step.Result;
import io.hereabouts.edgeapi.SubscriptionChecks;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a client would get a publication, or why not. It joins three sources: the client's edge, the route
 * through Kafka, and the world model. It publishes nothing. Thread-safe if its {@link World} is.
 */
public final class Explainer {

    /** Provides the world model, which is needed only if a subscription has a neighborhood. */
    @FunctionalInterface
    public interface World {
        WorldModel open() throws WorldUnavailableException, InterruptedException;
    }

    /**
     * The user who asks for an explanation, and the information that this user may see.
     *
     * @param edges a client for the edges' HTTP routes, which sends this user's credentials
     * @param user the user's name. Without {@link Disclosure#others}, only the clients of this user may be explained.
     */
    public record Asker(Edges edges, Optional<String> user, Disclosure disclosure) {}

    /** The response of a client's edge: either a diagnosis, or the failure that prevented it. */
    private record EdgeReport(
            Optional<Diagnosis> diagnosis, @Nullable HttpStatusException failure) {}

    private final Explanation.Stack stack;
    private final World world;
    private final PositionSource positions;
    private final DescriptorLimits limits;
    private final Clock clock;

    public Explainer(
            Explanation.Stack stack, World world, PositionSource positions, DescriptorLimits limits, Clock clock) {
        this.stack = stack;
        this.world = world;
        this.positions = positions;
        this.limits = limits;
        this.clock = clock;
    }

    /**
     * Returns whether the client in the question would receive the publication, and why. The call blocks while it reads
     * from Kafka; see {@link Explanation#of}.
     *
     * @throws HttpStatusException 400 if an edge finds the question invalid; 401 or 403 if the asker is not authorized
     *     to see the client or the publisher
     * @throws TimeoutException if Kafka does not answer
     */
    public Answer explain(Question question, Asker asker) throws InterruptedException, TimeoutException {
        // The edge is asked first, because only its response shows whether the client belongs to the asker.
        EdgeReport report = ask(question.client(), question, asker);
        Optional<Diagnosis> edge = report.diagnosis();
        List<Step> general = new ArrayList<>(ofPublisher(question, asker));
        edge.ifPresent(found -> found.access().stream()
                .filter(step -> step.check() != Check.PUBLISH_ACL)
                .forEach(general::add));

        Optional<RuleReport> rule = edge.map(Diagnosis::deviceRule);
        EntityId entity = Optional.ofNullable(question.entity())
                .or(() -> rule.map(RuleReport::entity))
                .map(EntityId::of)
                .orElse(null);
        TopicName topic = question.topic() == null ? null : TopicName.parse(question.topic());
        Map<Subscription, SubscriptionChecks> routes =
                Explanation.of(stack, question.client(), edge, entity, topic, clock, asker.disclosure());
        WorldReasons reasons = new WorldReasons(
                world,
                positions,
                new DescriptorParser(limits),
                entity,
                edge.map(Diagnosis::location).map(GeofenceCodec::readLocation).orElse(null));

        List<SubscriptionChecks> paths = new ArrayList<>();
        for (Map.Entry<Subscription, SubscriptionChecks> route : withEdgeChecks(routes, report, question)) {
            List<Step> steps = new ArrayList<>();
            Constraint constraint = route.getKey().constraint();
            boolean isDisclosed =
                    asker.disclosure().missing(constraint.followsReferences()).isEmpty();
            for (Step step : route.getValue().steps()) {
                steps.add(isDisclosed ? reasons.refine(step, constraint.resolvedDescriptor()) : step);
            }
            paths.add(new SubscriptionChecks(route.getValue().subscription(), steps));
        }
        if (paths.isEmpty()) {
            general.add(withoutSubscriptions(report));
        }
        edge.map(Diagnosis::client).flatMap(Explainer::lastDrop).ifPresent(general::add);
        edge.ifPresent(found ->
                found.client().problems().forEach(text -> general.add(new Step(Check.SESSION, Result.NOTE, text))));
        Verdict verdict = Verdict.of(general, paths);
        if (rule.map(RuleReport::derived).isPresent()) {
            verdict = verdict.withNote("this answer is about the unchanged message; to ask about a publication that its"
                    + " publish rule derives, give that publication's topic name, entity, location and payload");
        }
        return new Answer(verdict, paths, edge.map(Diagnosis::client).orElse(null), rule.orElse(null));
    }

    private static EdgeReport ask(String client, Question question, Asker asker) {
        Diagnosis diagnosis;
        try {
            diagnosis = asker.edges().diagnose(client, question.publication());
        } catch (HttpStatusException e) {
            if (e.status() == 400 || !asker.disclosure().others()) {
                throw e;
            }
            return new EdgeReport(Optional.empty(), e);
        }
        // The console checks the client's user too, because the edge may be running without the security file.
        if (!asker.disclosure().others() && !diagnosis.client().isOf(asker.user())) {
            throw new HttpStatusException(403, "asking about another user's client needs the permission administer");
        }
        return new EdgeReport(Optional.of(diagnosis), null);
    }

    private static List<Step> ofPublisher(Question question, Asker asker) {
        String publisher = question.publisher();
        if (publisher == null) {
            return List.of();
        }
        EdgeReport report = ask(publisher, question, asker);
        return report.diagnosis()
                .map(found -> found.access().stream()
                        .filter(step -> step.check() == Check.PUBLISH_ACL)
                        .toList())
                .orElseGet(() -> List.of(new Step(
                        Check.PUBLISH_ACL, Result.UNKNOWN, "the publisher's ACL is unknown: " + problem(report))));
    }

    /**
     * Adds the edge's checks to the checks made in Kafka, for each subscription. Returns the subscriptions sorted so
     * that the first is the closest to delivering the message.
     */
    private static List<Map.Entry<Subscription, SubscriptionChecks>> withEdgeChecks(
            Map<Subscription, SubscriptionChecks> routes, EdgeReport report, Question question) {
        Map<String, List<Step>> atEdge = new HashMap<>();
        report.diagnosis()
                .ifPresent(found -> found.checks().forEach(path -> atEdge.put(path.subscription(), path.steps())));
        List<Map.Entry<Subscription, SubscriptionChecks>> all = new ArrayList<>();
        routes.forEach((subscription, route) -> {
            List<Step> steps = new ArrayList<>(route.steps());
            if (!Verdict.missesTopic(route)) {
                steps.addAll(atEdge.getOrDefault(
                        route.subscription(),
                        List.of(new Step(
                                Check.SESSION,
                                Result.UNKNOWN,
                                "the client's edge has not checked the message: " + problem(report)))));
                if (subscription.options().noLocal() && question.client().equals(question.publisher())) {
                    steps.add(Step.of(
                            Check.NO_LOCAL, false, "the client is the publisher, and has subscribed with No Local"));
                }
            }
            steps.sort(Comparator.comparing(Step::check));
            all.add(Map.entry(subscription, new SubscriptionChecks(route.subscription(), steps)));
        });
        all.sort(Map.Entry.comparingByValue(Verdict.CLOSEST_FIRST));
        return all;
    }

    private static Step withoutSubscriptions(EdgeReport report) {
        if (report.diagnosis().filter(found -> !found.checks().isEmpty()).isPresent()) {
            return new Step(
                    Check.ROUTING,
                    Result.UNKNOWN,
                    "the client's subscriptions are not in Kafka; either they were just created, or"
                            + " the client is connected to a field edge");
        }
        HttpStatusException failure = report.failure();
        if (failure == null) {
            return Step.of(
                    Check.SESSION,
                    false,
                    "the client has no subscription; it has sent no SUBSCRIBE, or its SUBSCRIBE was refused");
        }
        return Step.of(
                Check.SESSION,
                false,
                failure.status() == 404
                        ? "the client has no session: it has never connected with this id, or its session has ended"
                        : "Kafka has no subscription of the client, and no edge has reported on it: "
                                + problem(report));
    }

    private static Optional<Step> lastDrop(ClientInfo client) {
        return Optional.ofNullable(client.lastDrop())
                .map(drop -> new Step(
                        Check.BACKLOG,
                        Result.NOTE,
                        "the edge last dropped a message for this client at " + drop.at() + ", for the reason "
                                + drop.reason()));
    }

    private static String problem(EdgeReport report) {
        HttpStatusException failure = report.failure();
        return failure == null
                ? "the subscription has just changed; ask again"
                : failure.getMessage()
                        + (failure.status() == 401
                                ? "; log in as a user whom the edge knows (on the command line, with -u and -P)"
                                : "");
    }
}
