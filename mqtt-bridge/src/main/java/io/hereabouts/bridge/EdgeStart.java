package io.hereabouts.bridge;

import io.hereabouts.bridge.EdgeConfig.Limits;
import io.hereabouts.bridge.access.Audit;
import io.hereabouts.bridge.claim.EarlierClaims;
import io.hereabouts.bridge.delivery.ClientDeliveries;
import io.hereabouts.bridge.delivery.DeliveryBounds;
import io.hereabouts.bridge.delivery.Staging;
import io.hereabouts.bridge.hivemq.Bridge;
import io.hereabouts.bridge.hivemq.HostBroker;
import io.hereabouts.bridge.kafka.ClaimReader;
import io.hereabouts.bridge.kafka.CompactedTable;
import io.hereabouts.bridge.kafka.DeliveryReader;
import io.hereabouts.bridge.kafka.EdgeProducer;
import io.hereabouts.bridge.kafka.EdgeTopics;
import io.hereabouts.bridge.kafka.HandingOn;
import io.hereabouts.bridge.kafka.Lease;
import io.hereabouts.bridge.kafka.LeaseWatch;
import io.hereabouts.bridge.kafka.Leftovers;
import io.hereabouts.bridge.kafka.MessageWriter;
import io.hereabouts.bridge.kafka.PreviousRun;
import io.hereabouts.bridge.kafka.PublicationWriter;
import io.hereabouts.bridge.kafka.Qos0Room;
import io.hereabouts.bridge.kafka.RetainedMessagesReader;
import io.hereabouts.bridge.kafka.RetainedWriter;
import io.hereabouts.bridge.kafka.SubscriptionEffects;
import io.hereabouts.bridge.kafka.WithdrawnInterests;
import io.hereabouts.bridge.loop.DeliveryOutput;
import io.hereabouts.bridge.loop.EdgeHealth;
import io.hereabouts.bridge.loop.EdgeLoop;
import io.hereabouts.bridge.loop.EdgeMetrics;
import io.hereabouts.bridge.loop.EdgeState;
import io.hereabouts.bridge.loop.GenerationChange;
import io.hereabouts.bridge.loop.Housekeeping;
import io.hereabouts.bridge.loop.Incoming;
import io.hereabouts.bridge.loop.LeavingGroups;
import io.hereabouts.bridge.loop.SessionComparison;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.UnreleasedIds;
import io.hereabouts.bridge.retained.RetainedMessages;
import io.hereabouts.bridge.status.StatusBoard;
import io.hereabouts.bridge.subscription.AppliedPositions;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.GenerationsTopic;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.ops.Started;
import io.micrometer.core.instrument.MeterRegistry;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Starts an edge: creates its parts, each before those that need it, and takes over what an earlier run with the same
 * id has left in Kafka before there are clients. For one start.
 */
final class EdgeStart {

    private static final Duration TICK = Duration.ofMillis(100);
    /**
     * Delivery tokens begin at the start time in milliseconds, shifted by so many bits. A run sends a client fewer than
     * 2^20 copies in a millisecond, so the next run does not repeat its tokens.
     */
    private static final int TOKEN_BITS = 20;
    /** Copies that HiveMQ may be taking at a time: enough to keep it busy, few enough for the next not to wait long. */
    private static final int HANDING = 128;

    /** Opens the broker and registers the edge's gates with it. */
    interface Host {
        HostBroker open(Bridge bridge) throws InterruptedException;
    }

    private final EdgeConfig config;
    private final EdgeId id;
    private final String name;
    private final Limits limits;
    private final TopicCatalogue topics;
    private final Started started;
    private final EdgeMetrics metrics;
    private final Clock clock = Clock.systemUTC();

    /** @param started gets everything that is started, also if the start fails */
    EdgeStart(EdgeConfig config, MeterRegistry registry, Started started) {
        this.config = config;
        this.id = config.edge();
        this.name = "hereabouts-edge-" + id;
        this.limits = config.limits();
        this.topics = config.topics();
        this.started = started;
        this.metrics = new EdgeMetrics(registry);
    }

    /** @throws IllegalStateException saying what is wrong */
    Edge run(Host host) throws InterruptedException {
        Generations generations = EdgeGenerations.read(config, name);
        EdgeTopics.check(config.kafka(), topics.at(generations.current()));
        EdgeProducers producers = EdgeProducers.open(config, name, generations, started);
        EdgeLoop loop = started.add(new EdgeLoop(name));
        String run = UUID.randomUUID().toString();
        Lease lease = new Lease(
                id,
                topics.deliveries(id),
                generations.published().number(),
                new CompactedTable(producers.control(), topics.edges(), loop),
                clock,
                run);
        Qos0Room room = new Qos0Room(limits.qos0Bytes());
        PublicationWriter writer = new PublicationWriter(
                producers.publications(), producers.patient(), topics.at(generations.published()), room);
        RetainedMessages retainedMessages = new RetainedMessages(limits.retainedBytes());
        MessageWriter messages =
                new MessageWriter(producers.publications(), producers.patient(), topics, retainedMessages, room, clock);
        Audit audit = new Audit(clock);
        EdgeClients clients =
                EdgeClients.of(config, run, producers.control(), writer, messages, loop, metrics, audit, clock);
        CompletableFuture<String> end = new CompletableFuture<>();
        LeaseWatch watch = started.add(
                EdgeLease.watch(config, name, run, lease, clients, loop, producers.control(), metrics, end));

        EdgeTopics.create(config.kafka(), topics, id);
        EarlierClaims claimed = PreviousRun.settle(
                config.kafka(),
                name + "-left-behind",
                topics.at(generations.published()),
                id,
                clock,
                config.keepsSessions());
        WithdrawnInterests withdrawn =
                started.add(WithdrawnInterests.follow(config.kafka(), name + "-interests", topics.interests(), id));
        Leftovers.Found left = Leftovers.take(
                config.kafka(),
                name + "-leftovers",
                topics,
                id,
                producers.control(),
                client -> config.keepsSessions() && !claimed.isElsewhere(client));

        SubscriptionEffects effects = effects(producers.control(), loop);
        Subscriptions subscriptions = subscriptions(effects, generations);
        DeliveryOutput output =
                new DeliveryOutput(loop, metrics, clock, config.keepsSessions(), config.disconnectsSlow());
        Staging staging = new Staging(limits.backpressureBytes());
        ClientDeliveries deliveries = new ClientDeliveries(output, bounds(), staging, clock.millis() << TOKEN_BITS);
        EdgeRetained retained = started.add(EdgeRetained.load(config, name, clock, metrics));
        EdgeState state = new EdgeState(
                id,
                config.keepsSessions() ? clock.millis() : 0,
                subscriptions,
                deliveries,
                new StatusBoard(subscriptions.table(), output),
                retained.deliveries(subscriptions.table(), deliveries),
                output,
                staging,
                new HandingOn(writer::handOn, loop),
                metrics);
        Incoming incoming = new Incoming(state, staging, metrics, loop, clock);
        output.reportsTo(deliveries);
        restore(left, subscriptions, loop);
        DeliveryReader reader = started.add(reader(left, incoming));

        clients.endIn(state, output);
        ClaimReader claims = started.add(clients.follow(config, name, loop));
        GenerationChange change = new GenerationChange(loop, topics, generations, writer, subscriptions, lease, clock);
        RetainedWriter retainedWriter = retained.writer(writer, producers.publications());
        clients.retainBy(retainedWriter);
        Optional<RetainedMessagesReader> restored = EdgeMessages.load(config, name, retainedMessages, metrics, clock)
                .map(started::add);
        EdgeAccess access = started.add(EdgeAccess.open(config, name, clock, metrics));
        SessionComparison comparison = new SessionComparison(
                loop,
                state,
                output,
                clients.records().claims(),
                claimed,
                () -> watch.loss().isPresent() ? Set.of() : withdrawn.stillWithdrawn(),
                metrics,
                clock,
                config.security().isPresent());
        Optional<UnreleasedIds> unreleased =
                config.sessions().map(UnreleasedIds::open).map(started::add);
        unreleased.ifPresent(ids -> claimed.byClient().keySet().stream()
                .filter(claimed::isElsewhere)
                .forEach(ids::forget));
        Bridge bridge = new Bridge(
                id,
                config.userProperties(),
                new DescriptorParser(config.descriptors()),
                new PublishRules(config.userProperties().entity(), limits.maxPayloadBytes(), access::isKnown),
                writer,
                retainedWriter,
                config.carried(),
                messages,
                restored,
                producers.health()::isDown,
                loop,
                state,
                metrics,
                clock,
                limits.publishTimeout(),
                limits.subscribeTimeout(),
                audit,
                access.access(),
                access,
                clients.records(),
                comparison,
                unreleased,
                config.inPipeline());
        Housekeeping housekeeping = new Housekeeping(
                loop,
                state,
                effects,
                clients.records(),
                lease,
                watch,
                change,
                output,
                clock,
                limits.retry(),
                config.keepsSessions(),
                comparison,
                limits.compare());
        started.add(housekeeping);
        incoming.startsAt(reader.endOffset());
        HostBroker broker = started.add(host.open(bridge));
        output.deliverTo(broker.services());
        started.add(output::deliverToNobody);
        // added a second time, because they have to end before the broker does
        started.add(reader);
        restored.ifPresent(started::add);
        reader.begin();
        if (!config.carried().isEmpty()) {
            started.add(EdgeMessages.follow(config, name, retainedMessages, output, metrics, clock));
        }
        housekeeping.start(TICK, limits.heartbeat());
        if (watch.loss().isPresent()) {
            throw new IllegalStateException(watch.loss().get());
        }
        GenerationsTopic followed = started.add(EdgeGenerations.follow(config, name, change));
        started.add(change);
        access.follow(loop, subscriptions, followed::now);
        retained.start(reader, followed::now, loop, state, incoming.seen());
        if (!config.keepsSessions()) {
            started.add(
                    new LeavingGroups(loop, state, effects, () -> watch.loss().isPresent(), clock));
        }
        show(state, reader);
        return new Edge(
                config,
                broker,
                new EdgeHealth(
                        loop,
                        reader,
                        retained.reader(),
                        claims,
                        followed,
                        producers.health(),
                        lease,
                        watch,
                        broker::listener,
                        clock,
                        limits.heartbeat()),
                loop,
                state,
                end,
                started);
    }

    private SubscriptionEffects effects(EdgeProducer control, EdgeLoop loop) {
        return new SubscriptionEffects(
                id,
                new CompactedTable(control, topics.interests(), loop),
                control.partitionsOf(topics.interests()),
                new CompactedTable(control, topics.subscriptions(), loop),
                control.partitionsOf(topics.subscriptions()));
    }

    private Subscriptions subscriptions(SubscriptionEffects effects, Generations generations) {
        return new Subscriptions(
                id,
                effects,
                new AppliedPositions(),
                generations.all().stream().map(Generation::number).toList(),
                limits.retry().toMillis(),
                new SecureRandom().nextLong() >>> 2);
    }

    private DeliveryBounds bounds() {
        int queue = config.discardsOldest() ? config.queueLimit() : limits.queue();
        return new DeliveryBounds(
                limits.window(),
                limits.pendingBytes(),
                config.discardsOldest(),
                config.keepsSessions() ? Optional.of(new DeliveryBounds.Kept(queue, HANDING)) : Optional.empty(),
                config.userProperties());
    }

    private void restore(Leftovers.Found left, Subscriptions subscriptions, EdgeLoop loop) {
        CompletableFuture.runAsync(
                        () -> {
                            left.groups().forEach(subscriptions.groups()::note);
                            left.kept().forEach(s -> subscriptions.restore(s, clock.millis()));
                        },
                        loop)
                .join();
    }

    private DeliveryReader reader(Leftovers.Found left, Incoming incoming) {
        DeliveryReader.Start kept =
                left.kept().isEmpty() ? DeliveryReader.Start.CONTINUE : DeliveryReader.Start.CONTINUE_OR_BEGINNING;
        return DeliveryReader.open(
                config.kafka(),
                name + "-deliveries",
                topics.deliveries(id),
                config.keepsSessions() ? kept : DeliveryReader.Start.END,
                topics.deliveriesGroup(id),
                incoming,
                () -> metrics.ignored("failed_batch"));
    }

    private void show(EdgeState state, DeliveryReader reader) {
        metrics.gauge("hereabouts.edge.subscriptions", id, () -> state.figures().subscriptions());
        metrics.gauge("hereabouts.edge.interests", id, () -> state.figures().interests());
        metrics.gauge(
                "hereabouts.edge.interests.waiting", id, () -> state.figures().waitingInterests());
        metrics.gauge("hereabouts.edge.pending.bytes", id, () -> state.figures().pendingBytes());
        metrics.gauge("hereabouts.edge.in.flight", id, () -> state.figures().inFlight());
        metrics.gauge("hereabouts.edge.lag", id, reader::lag);
    }
}
