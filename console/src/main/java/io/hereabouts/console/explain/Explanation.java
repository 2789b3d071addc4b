package io.hereabouts.console.explain;

import io.hereabouts.cluster.lease.EdgeRegistry;
import io.hereabouts.cluster.lease.EdgeRegistry.Lease;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.edgeapi.Diagnosis;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.Step.Check;
import io.hereabouts.edgeapi.Step.Result;
import io.hereabouts.edgeapi.SubscriptionChecks;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.Permission;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.jspecify.annotations.Nullable;

/**
 * Explains, from the state in Kafka, why a client does or does not receive a publication.
 *
 * <p>The checks follow the publication's route backwards: the client's subscriptions, the interests of its edge, the
 * spatial filters in the entity's partition, and the routers. Nothing is written to Kafka. The checks that need the
 * memory of an edge are made by that edge. Not thread-safe.
 */
public final class Explanation {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /**
     * The routers' lag, in publications, from which an explanation reports a delay. A smaller lag is normal in a busy
     * system, because routers commit only once a second.
     */
    private static final long NOTABLE_LAG = 10_000;

    /**
     * The Hereabouts installation to inspect.
     *
     * @param topics the Kafka topics; the generation does not matter, because the current one is looked up
     * @param edgeTimeout the time without a heartbeat after which routers regard an edge as down
     */
    public record Stack(KafkaConnection kafka, TopicCatalogue topics, Duration edgeTimeout) {}

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Duration leaseAge;
    private final @Nullable EntityId entity;
    private final @Nullable TopicName topic;
    private final TopicPartition filters;
    private final TopicPartition publications;
    private final Clock clock;

    private Explanation(
            Stack stack, TopicCatalogue topics, @Nullable EntityId entity, @Nullable TopicName topic, Clock clock) {
        this.kafka = stack.kafka();
        this.topics = topics;
        this.leaseAge = stack.edgeTimeout();
        this.entity = entity;
        this.topic = topic;
        this.clock = clock;
        // The interests that match a message without an entity are in every partition of "filters", so partition 0 is
        // used for such a message.
        int partition = entity == null ? 0 : Partitions.partitionOf(entity, topics.partitions());
        this.filters = new TopicPartition(topics.filters(), partition);
        this.publications = new TopicPartition(topics.publications(), partition);
    }

    /**
     * Checks a publication against each subscription of a client. Blocks while it reads the current state from Kafka.
     *
     * @param diagnosis the report of the client's edge, if any. Unless it has the client's subscriptions, this method
     *     reads the whole Kafka topics {@code sessions} and {@code interests}.
     * @param entity the publication's entity; null for a message without an entity
     * @param topic the publication's topic name; null to skip the check of the topic filters
     * @param clock should agree with Kafka's clock, because it is compared with the timestamps of heartbeats
     * @return the checks for each subscription of the client, in a stable order; empty if it has none
     * @throws TimeoutException if Kafka does not answer, or refuses a request
     */
    public static Map<Subscription, SubscriptionChecks> of(
            Stack stack,
            String client,
            Optional<Diagnosis> diagnosis,
            @Nullable EntityId entity,
            @Nullable TopicName topic,
            Clock clock,
            Disclosure disclosure)
            throws InterruptedException, TimeoutException {
        try {
            TopicCatalogue now = stack.topics()
                    .at(GenerationsTopic.read(stack.kafka(), stack.topics(), TIMEOUT)
                            .published());
            return new Explanation(stack, now, entity, topic, clock).explain(client, diagnosis, disclosure);
        } catch (KafkaException | ExecutionException e) {
            throw (TimeoutException) new TimeoutException(e.getMessage()).initCause(e);
        }
    }

    /**
     * The routed subscriptions of a client, and its edge.
     *
     * @param isRegistered tests whether the interest of a subscription is in the Kafka topic {@code interests}
     */
    private record Session(EdgeId edge, List<Subscription> subscriptions, Predicate<Interest> isRegistered) {}

    private static Optional<Session> reportedSession(Diagnosis diagnosis) {
        if (diagnosis.activeSubscriptions() == null) {
            return Optional.empty();
        }
        List<Subscription> subscriptions = new ArrayList<>();
        try {
            for (String encoded : diagnosis.activeSubscriptions()) {
                var stored = Framing.decode(Base64.getDecoder().decode(encoded), StoredSubscription.class);
                SubscriptionCodec.decode(diagnosis.client().id(), stored).ifPresent(subscriptions::add);
            }
        } catch (UndecodableException e) {
            return Optional.empty();
        }
        return Optional.of(new Session(EdgeId.of(diagnosis.client().edge()), subscriptions, active -> true));
    }

    private Session storedSession(StoredClaim owner) {
        EdgeId edge = EdgeId.of(owner.edge());
        List<Subscription> subscriptions = SubscriptionCodec.decode(owner).stream()
                .filter(Subscription::isRouted)
                .toList();
        Set<String> keys = new HashSet<>();
        subscriptions.forEach(each -> keys.add(text(Keys.interest(each.interest(edge)))));
        Map<String, ConsumerRecord<byte[], byte[]>> interests = new HashMap<>();
        TopicReader.readAll(kafka, topics.interests(), latest(interests, key -> keys.contains(text(key))));
        return new Session(edge, subscriptions, interest -> interests.containsKey(text(Keys.interest(interest))));
    }

    private Map<Subscription, SubscriptionChecks> explain(
            String client, Optional<Diagnosis> diagnosis, Disclosure disclosure)
            throws InterruptedException, ExecutionException {
        EdgeRegistry edges = edges();
        // Reading a million sessions takes longer than a lease lasts, so leases are judged as of this moment.
        long leasesReadAt = clock.millis();
        Session session = diagnosis
                .flatMap(Explanation::reportedSession)
                // A field edge has no lease, and its subscriptions are not routed through Kafka.
                .filter(reported -> edges.lease(reported.edge()) != null)
                .or(() -> StoredSessions.read(kafka, topics, client::equals)
                        .owner(client)
                        .map(this::storedSession))
                .orElse(null);
        if (session == null || session.subscriptions().isEmpty()) {
            return Map.of();
        }
        EdgeId edge = session.edge();
        List<Subscription> subscriptions = session.subscriptions().stream()
                .sorted(Comparator.comparing(each -> SubscriptionCodec.part(each.key())))
                .toList();
        Set<String> keys = new HashSet<>();
        Set<NeighborhoodId> shared = new HashSet<>();
        for (Subscription subscription : subscriptions) {
            Interest interest = subscription.interest(edge);
            Stream.of(Keys.filterInterest(interest), Keys.slice(interest.neighborhood()))
                    .forEach(key -> keys.add(text(key)));
            if (interest.isShared()) {
                shared.add(interest.neighborhood());
            }
        }
        Map<String, ConsumerRecord<byte[], byte[]>> applicable = new HashMap<>();
        TopicReader.read(
                kafka,
                filters,
                latest(
                        applicable,
                        key -> keys.contains(text(key))
                                || sharedInterest(key)
                                        .filter(other -> shared.contains(other.neighborhood()))
                                        .isPresent()));
        Router router = router(disclosure.positions() || disclosure.others());
        Map<Subscription, SubscriptionChecks> paths = new LinkedHashMap<>();
        for (Subscription subscription : subscriptions) {
            List<Step> steps = new ArrayList<>();
            Interest interest = subscription.interest(edge);
            Optional<Permission> missing =
                    disclosure.missing(subscription.constraint().followsReferences());
            Optional<Step> matches = matches(interest.topicFilter());
            matches.ifPresent(steps::add);
            if (matches.isEmpty() || matches.get().result() == Result.PASSED) {
                steps.add(lease(interest.edge(), edges, leasesReadAt));
                steps.add(
                        session.isRegistered().test(interest)
                                ? routing(true, "the edge has registered its interest in Kafka")
                                : routing(false, "edge " + edge + " has not registered the subscription in Kafka yet"));
                if (interest.neighborhood().hasMembers() && entity == null) {
                    steps.add(Step.of(
                            Check.NEIGHBORHOOD,
                            false,
                            "the message has no entity, but the subscription selects entities by a neighborhood"));
                } else if (interest.neighborhood().hasMembers() && missing.isPresent()) {
                    // The checks of the spatial filter are withheld too, because they would show in which partitions
                    // the neighborhood has members.
                    steps.add(Step.withheld(Check.NEIGHBORHOOD, "the neighborhood", missing.get()));
                } else if (!interest.isDirect()) {
                    steps.addAll(filterSteps(interest, subscription.baseShareName(), applicable, router, edges));
                }
                steps.addAll(router.progress());
            }
            paths.put(subscription, SubscriptionChecks.of(subscription, edge, steps));
        }
        return paths;
    }

    private List<Step> filterSteps(
            Interest interest,
            String shareName,
            Map<String, ConsumerRecord<byte[], byte[]>> applicable,
            Router router,
            EdgeRegistry edges) {
        List<Step> steps = new ArrayList<>();
        if (entity != null && interest.neighborhood().hasMembers()) {
            steps.addAll(member(entity, applicable.get(text(Keys.slice(interest.neighborhood())))));
            if (steps.get(0).result() != Result.PASSED) {
                // The remaining checks are skipped, because a partition without a member of the neighborhood has no
                // spatial filter.
                return steps;
            }
        }
        ConsumerRecord<byte[], byte[]> filter = applicable.get(text(Keys.filterInterest(interest)));
        if (filter == null) {
            steps.add(routing(
                    false, "the resolver has not passed the subscription to the routers yet (" + filters + ")"));
            return steps;
        }
        steps.add(router.applied(filter.offset()));
        if (interest.isShared()) {
            steps.add(chosenEdge(interest, shareName, applicable.values(), edges));
        }
        return steps;
    }

    private static Step routing(boolean isMet, String text) {
        return Step.of(Check.ROUTING, isMet, text);
    }

    private Optional<Step> matches(TopicFilter filter) {
        return Optional.ofNullable(topic)
                .map(name -> filter.matches(name)
                        ? Step.of(Check.TOPIC_FILTER, true, "the topic filter " + filter + " matches " + name)
                        : Step.of(
                                Check.TOPIC_FILTER,
                                false,
                                "the topic filter " + filter + " does not match " + name + ": "
                                        + TopicMismatch.describe(filter, name)));
    }

    private Step lease(EdgeId edge, EdgeRegistry edges, long readAt) {
        Lease lease = edges.lease(edge);
        if (lease == null) {
            return routing(false, "the client's edge " + edge + " is not running; start it");
        }
        Duration silent = lease.age(readAt);
        return silent.compareTo(leaseAge) < 0
                ? routing(true, "edge " + edge + " sent its last heartbeat " + silent.toSeconds() + " s ago")
                : routing(
                        false,
                        "the client's edge " + edge + " has sent no heartbeat for " + silent.toSeconds()
                                + " s; start it");
    }

    /**
     * Checks whether the slice contains the entity. The first step of the result states whether routers treat the
     * entity as a member of the neighborhood. A second step may note the neighborhood's size.
     */
    private List<Step> member(EntityId entity, @Nullable ConsumerRecord<byte[], byte[]> slice) {
        if (slice == null) {
            return List.of(isMember(entity, false));
        }
        try {
            Slice read = Framing.decode(slice.value(), Slice.class);
            byte[] id = entity.bytes();
            boolean[] found = new boolean[1];
            ByteBuffer ids = read.getIds().duplicate();
            byte[] packed = new byte[ids.remaining()];
            ids.get(packed);
            SliceIds.decode(packed, read.getCount(), each -> found[0] |= Arrays.equals(each, id));
            return List.of(
                    isMember(entity, found[0]),
                    new Step(
                            Check.ROUTING,
                            Result.NOTE,
                            "the neighborhood has size " + read.getTotal() + " in world version "
                                    + read.getWorldVersion()));
        } catch (UndecodableException e) {
            return List.of(routing(false, "the slice in " + filters + " cannot be read: " + e.getMessage()));
        }
    }

    private static Step isMember(EntityId entity, boolean is) {
        return Step.of(Check.NEIGHBORHOOD, is, entity + (is ? " is" : " is not") + " in the neighborhood");
    }

    /**
     * Checks whether routers would choose the client's edge among all edges with members of the shared subscription
     * group. That edge then chooses one of its own members.
     */
    private Step chosenEdge(
            Interest own, String shareName, Collection<ConsumerRecord<byte[], byte[]>> filtersNow, EdgeRegistry edges) {
        Set<EdgeId> all = new TreeSet<>();
        for (ConsumerRecord<byte[], byte[]> filter : filtersNow) {
            sharedInterest(filter.key())
                    .filter(interest -> interest.group().equals(own.group()))
                    .ifPresent(interest -> all.add(interest.edge()));
        }
        String group = "the group " + shareName;
        if (all.size() == 1) {
            return routing(true, group + " has members at no other edge");
        }
        if (entity == null) {
            return new Step(
                    Check.SHARED_SUBSCRIPTION,
                    Result.UNKNOWN,
                    group + " has members at " + all.size() + " edges, and only one member gets each message");
        }
        // As in a router, the age of a lease is measured against the newest record in the Kafka topic "edges", and not
        // against this machine's clock.
        List<EdgeId> silent = edges.expired(leaseAge);
        EdgeId chosen = Rendezvous.choose(
                all,
                Rendezvous.hash(entity.bytes()),
                edge -> Rendezvous.hash(edge.value()),
                edge -> edges.lease(edge) != null && !silent.contains(edge));
        String messages = "in " + group + ", the messages about " + entity + " go to ";
        return own.edge().equals(chosen)
                ? Step.of(Check.SHARED_SUBSCRIPTION, true, messages + "the client's edge " + chosen)
                : Step.of(
                        Check.SHARED_SUBSCRIPTION,
                        false,
                        messages + "a member at edge " + chosen + ", as long as one is connected there");
    }

    /**
     * The state of the routers for the entity's partition.
     *
     * @param appliedUpTo the routers' committed offset in {@code filters}
     * @param lag the number of publications that the routers have not committed yet
     * @param showsCounts whether the caller may see offsets and the lag, which change as other entities publish and
     *     move
     */
    private record Router(boolean isRunning, long appliedUpTo, long lag, boolean showsCounts) {

        /**
         * Returns a note that compares the offset of a spatial filter with the routers' committed offset. The step
         * never fails, because routers apply a filter up to a second before they commit its offset.
         */
        Step applied(long offset) {
            return new Step(
                    Check.ROUTING,
                    Result.NOTE,
                    showsCounts
                            ? "the filter is at offset " + offset + ", and the routers have committed offset "
                                    + appliedUpTo
                            : "the resolver has passed the subscription to the routers");
        }

        List<Step> progress() {
            Step running =
                    routing(isRunning, isRunning ? "the routers are running" : "no router is running; start one");
            if (!showsCounts) {
                return List.of(running);
            }
            return List.of(
                    running,
                    lag < NOTABLE_LAG
                            ? new Step(Check.ROUTING, Result.NOTE, "the routers' lag in this partition is " + lag)
                            : new Step(
                                    Check.BACKLOG,
                                    Result.NOTE,
                                    "the message would wait for the routers, which are " + lag + " messages behind"));
        }
    }

    private Router router(boolean showsCounts) throws InterruptedException, ExecutionException {
        try (Admin admin = Admin.create(kafka.base("hereabouts-explain"))) {
            Map<TopicPartition, OffsetAndMetadata> committed = admin.listConsumerGroupOffsets(topics.routerGroup())
                    .partitionsToOffsetAndMetadata()
                    .get();
            long end = admin.listOffsets(Map.of(publications, OffsetSpec.latest()))
                    .partitionResult(publications)
                    .get()
                    .offset();
            return new Router(
                    hasRouters(admin),
                    offset(committed.get(filters)),
                    end - offset(committed.get(publications)),
                    showsCounts);
        }
    }

    private boolean hasRouters(Admin admin) throws InterruptedException, ExecutionException {
        try {
            return admin.describeConsumerGroups(List.of(topics.routerGroup())).all().get().values().stream()
                    .anyMatch(group -> !group.members().isEmpty());
        } catch (ExecutionException e) {
            if (e.getCause() instanceof GroupIdNotFoundException) {
                return false;
            }
            throw e;
        }
    }

    private static long offset(@Nullable OffsetAndMetadata committed) {
        return committed == null ? 0 : committed.offset();
    }

    private EdgeRegistry edges() {
        try (EdgesLog log = new EdgesLog(kafka, "hereabouts-explain-edges", topics)) {
            log.readToEnd();
            return log.registry();
        }
    }

    /**
     * Returns a consumer that keeps the latest record of each wanted key in {@code into}. Other keys are skipped,
     * because all records of a large system might not fit into memory.
     */
    private static Consumer<ConsumerRecord<byte[], byte[]>> latest(
            Map<String, ConsumerRecord<byte[], byte[]>> into, Predicate<byte[]> wanted) {
        return record -> {
            if (record.value() == null) {
                into.remove(text(record.key()));
            } else if (wanted.test(record.key())) {
                into.put(text(record.key()), record);
            }
        };
    }

    private static Optional<Interest> sharedInterest(byte[] filterKey) {
        try {
            return Keys.isFilterInterest(filterKey)
                    ? Optional.of(Keys.parseFilterInterest(filterKey)).filter(Interest::isShared)
                    : Optional.empty();
        } catch (UndecodableException e) {
            // The record is skipped. Routers cannot decode its key either, so it has no effect on routing.
            return Optional.empty();
        }
    }

    private static String text(byte[] key) {
        return new String(key, StandardCharsets.UTF_8);
    }
}
