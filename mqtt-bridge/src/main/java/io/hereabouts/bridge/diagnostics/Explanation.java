package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.security.Permission;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionCodec;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.runtime.kafka.EdgeRegistry;
import io.hereabouts.runtime.kafka.EdgeRegistry.Lease;
import io.hereabouts.runtime.kafka.EdgesLog;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.session.StoredClaim;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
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
import org.jspecify.annotations.Nullable;

/**
 * Explains why a client does or does not get a publication. It follows the route backwards through Kafka: from the
 * client's subscriptions to the interests of its edge, the filters in the entity's partition, and the router that
 * applies them. It writes nothing. The checks that need the state of an edge are in {@link Probe}. Not thread-safe.
 */
public final class Explanation {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** A placeholder for the checks that only the client's edge can make; see {@link Probe}. */
    public static final Step AT_EDGE = new Step(false, "only its edge can check its geofence and content filter");

    /**
     * One condition for the client to get the publications.
     *
     * @param holds whether the condition is met
     * @param text the finding, for people
     */
    public record Step(boolean holds, String text) {

        /** Creates a placeholder for a check whose result the caller is not permitted to know. */
        static Step unchecked(String what, Permission needed) {
            return new Step(false, "checking " + what + " needs the permission " + needed);
        }
    }

    /**
     * The conditions for one subscription.
     *
     * @param subscription a description with the topic filter, the name and the edge
     */
    public record Path(String subscription, List<Step> steps) {
        public Path {
            steps = List.copyOf(steps);
        }

        /** Whether all conditions are met. */
        public boolean holds() {
            return steps.stream().allMatch(Step::holds);
        }
    }

    /**
     * The installation to inspect.
     *
     * @param topics the Kafka topics of any generation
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
        // The interests that match a message without an entity are in every partition, so any partition will do.
        int partition = entity == null ? 0 : Partitions.partitionOf(entity, topics.partitions());
        this.filters = new TopicPartition(topics.filters(), partition);
        this.publications = new TopicPartition(topics.publications(), partition);
    }

    /**
     * Reads the current state from Kafka, which blocks.
     *
     * @param entity null for a message without an entity
     * @param topic the topic name that is published to; null for any
     * @param clock should agree with Kafka's clock, because it is compared with the heartbeats
     * @return one path for each subscription of the client; empty if it has none
     * @throws TimeoutException if Kafka does not answer, or refuses a request
     */
    public static List<Path> of(
            Stack stack,
            String client,
            @Nullable EntityId entity,
            @Nullable TopicName topic,
            Clock clock,
            Disclosure disclosure)
            throws InterruptedException, TimeoutException {
        try {
            TopicCatalogue now = stack.topics()
                    .at(GenerationsTopic.read(stack.kafka(), stack.topics(), TIMEOUT)
                            .published());
            return new Explanation(stack, now, entity, topic, clock).explain(client, disclosure);
        } catch (KafkaException | ExecutionException e) {
            throw (TimeoutException) new TimeoutException(e.getMessage()).initCause(e);
        }
    }

    private List<Path> explain(String client, Disclosure disclosure) throws InterruptedException, ExecutionException {
        StoredSessions sessions = StoredSessions.read(kafka, topics, client::equals);
        StoredClaim owner = sessions.owner(client).orElse(null);
        List<Subscription> subscriptions = owner == null
                ? List.of()
                : SubscriptionCodec.decode(owner).stream()
                        .filter(Subscription::isRouted)
                        .sorted(Comparator.comparing(each -> SubscriptionCodec.part(each.key())))
                        .toList();
        if (owner == null || subscriptions.isEmpty()) {
            return List.of();
        }
        EdgeId edge = EdgeId.of(owner.edge());
        Set<String> keys = new HashSet<>();
        Set<NeighborhoodId> shared = new HashSet<>();
        for (Subscription subscription : subscriptions) {
            Interest interest = subscription.interest(edge);
            Stream.of(Keys.interest(interest), Keys.filterInterest(interest), Keys.slice(interest.neighborhood()))
                    .forEach(key -> keys.add(text(key)));
            if (interest.isShared()) {
                shared.add(interest.neighborhood());
            }
        }
        Map<String, ConsumerRecord<byte[], byte[]>> interests = new HashMap<>();
        TopicReader.readAll(kafka, topics.interests(), latest(interests, key -> keys.contains(text(key))));
        EdgeRegistry edges = edges();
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
        Router router = router();
        List<Path> paths = new ArrayList<>();
        for (Subscription subscription : subscriptions) {
            List<Step> steps = new ArrayList<>();
            Interest interest = subscription.interest(edge);
            matches(interest.topicFilter()).ifPresent(steps::add);
            steps.add(lease(interest.edge(), edges));
            steps.add(
                    interests.containsKey(text(Keys.interest(interest)))
                            ? new Step(true, "its edge has asked for it")
                            : new Step(false, "its edge has not asked the resolver for it"));
            if (interest.neighborhood().hasMembers() && disclosure == Disclosure.OWN) {
                // The filters are left out too, because they show in which partitions the neighborhood has members.
                steps.add(Step.unchecked("its neighborhood", Permission.READ_WORLD));
            } else if (!interest.isDirect()) {
                steps.addAll(filterSteps(interest, applicable, router, edges));
            }
            steps.add(router.routes());
            if (subscription.constraint() instanceof Constraint.TestedAtEdge
                    || subscription.constraint().isSuspended()) {
                steps.add(AT_EDGE);
            }
            paths.add(new Path(name(subscription, edge), steps));
        }
        return paths;
    }

    private List<Step> filterSteps(
            Interest interest,
            Map<String, ConsumerRecord<byte[], byte[]>> applicable,
            Router router,
            EdgeRegistry edges) {
        List<Step> steps = new ArrayList<>();
        if (interest.neighborhood().hasMembers()) {
            steps.add(member(applicable.get(text(Keys.slice(interest.neighborhood())))));
        }
        ConsumerRecord<byte[], byte[]> filter = applicable.get(text(Keys.filterInterest(interest)));
        steps.add(
                filter == null
                        ? new Step(false, "there is no filter for it in " + filters)
                        : router.applied(filter.offset()));
        if (interest.isShared() && entity != null) {
            steps.add(chosen(entity, interest, applicable.values(), edges));
        }
        return steps;
    }

    static String name(Subscription subscription, EdgeId edge) {
        if (subscription.constraint().isByTopic()) {
            return subscription.subscribed()
                    + (subscription.constraint().isSuspended() ? ", suspended after a change of" : ", as in")
                    + " devices.file, on edge " + edge;
        }
        String what = subscription
                .name()
                .map(name -> (subscription.constraint().descriptor().isEmpty() ? "named " : "neighborhood ") + name)
                .orElse("without neighborhood");
        return subscription.filter().text() + ", " + what + ", on edge " + edge;
    }

    private Optional<Step> matches(TopicFilter filter) {
        return Optional.ofNullable(topic)
                .map(name -> filter.matches(name)
                        ? new Step(true, "topic filter " + filter + " matches " + name)
                        : new Step(false, "topic filter " + filter + " does not match " + name));
    }

    private Step lease(EdgeId edge, EdgeRegistry edges) {
        Lease lease = edges.lease(edge);
        if (lease == null) {
            return new Step(false, "edge " + edge + " has no lease: it does not run; start it");
        }
        Duration silent = lease.age(clock.millis());
        boolean alive = silent.compareTo(leaseAge) < 0;
        return new Step(
                alive,
                "edge " + edge + " was last heard of " + silent.toSeconds() + " s ago" + (alive ? "" : "; start it"));
    }

    private Step member(@Nullable ConsumerRecord<byte[], byte[]> slice) {
        if (entity == null) {
            return new Step(false, "the publication has no entity, and the subscription has a neighborhood");
        }
        if (slice == null) {
            return new Step(
                    false, entity + " is not in the neighborhood, which has no entity in its partition " + filters);
        }
        try {
            Slice read = Framing.decode(slice.value(), Slice.class);
            byte[] id = entity.bytes();
            boolean[] found = new boolean[1];
            ByteBuffer ids = read.getIds().duplicate();
            byte[] packed = new byte[ids.remaining()];
            ids.get(packed);
            SliceIds.decode(packed, read.getCount(), each -> found[0] |= Arrays.equals(each, id));
            return new Step(
                    found[0],
                    entity + (found[0] ? " is" : " is not") + " in the neighborhood (size " + read.getTotal()
                            + ", world version " + read.getWorldVersion() + ")");
        } catch (UndecodableException e) {
            return new Step(false, "the slice in " + filters + " cannot be read: " + e.getMessage());
        }
    }

    /**
     * Checks whether routers send the entity's publications to this edge, out of all edges of the shared subscription
     * group. The edge then chooses one of its members.
     */
    private Step chosen(
            EntityId entity, Interest own, Collection<ConsumerRecord<byte[], byte[]>> filtersNow, EdgeRegistry edges) {
        Set<EdgeId> all = new TreeSet<>();
        for (ConsumerRecord<byte[], byte[]> filter : filtersNow) {
            sharedInterest(filter.key())
                    .filter(interest -> interest.group().equals(own.group()))
                    .ifPresent(interest -> all.add(interest.edge()));
        }
        // Like a router, this measures the age of a lease against the newest record, not against a clock.
        List<EdgeId> silent = edges.expired(leaseAge);
        EdgeId chosen = Rendezvous.choose(
                all,
                Rendezvous.hash(entity.bytes()),
                edge -> Rendezvous.hash(edge.value()),
                edge -> edges.lease(edge) != null && !silent.contains(edge));
        return new Step(
                own.edge().equals(chosen),
                "of the edges " + all + " of group " + own.group().filter().share() + " " + chosen
                        + " has what is about " + entity + ", for one of its members");
    }

    /** The progress of the routers in the entity's partition. */
    private record Router(String group, long appliedUpTo, long lag) {

        Step applied(long offset) {
            return new Step(
                    appliedUpTo > offset,
                    "the filter is at offset " + offset + ", routers of " + group + " have read up to " + appliedUpTo);
        }

        Step routes() {
            return new Step(lag == 0, "the routers' lag on its partition is " + lag);
        }
    }

    private Router router() throws InterruptedException, ExecutionException {
        try (Admin admin = Admin.create(kafka.base("hereabouts-explain"))) {
            Map<TopicPartition, OffsetAndMetadata> committed = admin.listConsumerGroupOffsets(topics.routerGroup())
                    .partitionsToOffsetAndMetadata()
                    .get();
            long end = admin.listOffsets(Map.of(publications, OffsetSpec.latest()))
                    .partitionResult(publications)
                    .get()
                    .offset();
            return new Router(
                    topics.routerGroup(), offset(committed.get(filters)), end - offset(committed.get(publications)));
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

    /** Collects the latest record of each wanted key. All records of a large system might not fit into memory. */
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
            // Routers cannot decode this key either, so it has no effect on routing.
            return Optional.empty();
        }
    }

    private static String text(byte[] key) {
        return new String(key, StandardCharsets.UTF_8);
    }
}
