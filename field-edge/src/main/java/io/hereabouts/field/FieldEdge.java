package io.hereabouts.field;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.Broker;
import io.hereabouts.bridge.Subscribers;
import io.hereabouts.bridge.admin.EdgeRoutes;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.listener.EventLoops;
import io.hereabouts.bridge.listener.MqttServer;
import io.hereabouts.bridge.location.OwnPositions;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EventLoopBarrier;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.cluster.publish.EntityPoints;
import io.hereabouts.field.group.GroupMember;
import io.hereabouts.field.group.GroupMetrics;
import io.hereabouts.field.group.Roaming;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalSchemas;
import io.hereabouts.field.journal.JournalSpace;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.field.uplink.Demands;
import io.hereabouts.field.uplink.Gateways;
import io.hereabouts.field.uplink.StoredMembers;
import io.hereabouts.field.uplink.Uplink;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.PrivateFiles;
import io.hereabouts.runtime.release.DirectoryStamp;
import io.hereabouts.runtime.release.Release;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A running field edge: an MQTT broker that works without Kafka and without a network. It uses the same broker,
 * sessions and subscription matching as an ordinary edge, but writes publications to a journal on its own disk.
 *
 * <p>A PUBACK means that the publication is synced to that disk. From the journal, the publication is delivered to
 * local clients, sent to the other edges of the group, and uploaded to Kafka through an uplink. {@link #close} stops
 * everything that {@link #launch} has started. Thread-safe.
 */
public final class FieldEdge implements AutoCloseable, HealthCheck {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);

    private final FieldConfig config;
    private final EdgeLifecycle lifecycle;
    private final EdgeLoop loop;
    private final JournalStore store;
    private final JournalThread thread;
    private final JournalSchemas schemas;
    private final StoredMembers members;
    private final JournalSpace space;
    private final Gateways gateways;
    private final Uplink uplink;
    private final Optional<GroupMember> group;
    private final MqttServer server;
    private final EdgeRoutes routes;

    private volatile FieldStatus lastStatus;

    /**
     * Wires and starts the parts of the edge. The calling thread may read the journal here, because the journal thread
     * runs no task until the sessions are restored.
     */
    private FieldEdge(FieldConfig config, EdgeLifecycle lifecycle, MeterRegistry registry) throws InterruptedException {
        EdgeConfig edgeConfig = config.edge();
        var edgeMetrics = new EdgeMetrics(edgeConfig.edge(), registry);
        var groupMetrics = new GroupMetrics(registry);
        this.config = config;
        this.lifecycle = lifecycle;
        this.loop = lifecycle.loop();
        var run = RunId.random();
        var eventLoops = new EventLoops(lifecycle, edgeConfig);

        var devices = Devices.ofFile(lifecycle, edgeConfig, edgeMetrics);
        DirectoryStamp.check(config.directory());
        this.store = new JournalStore(config.directory().resolve("journal"));
        PrivateFiles.restrict(config.directory());
        this.thread = lifecycle.own(new JournalThread(lifecycle.fencing(), edgeConfig, loop.clock(), store));
        DirectoryStamp.write(config.directory());
        store.lockOutEarlierReleases();
        lifecycle.health().watchThread("the journal thread", thread);
        this.space = new JournalSpace(store, config.directory(), config.journalBytes());
        var journal = new FieldJournal(store, space, edgeConfig, loop, edgeMetrics);
        this.schemas = lifecycle.own(JournalSchemas.follow(journal));
        this.members = new StoredMembers(journal);
        var demands = new Demands(thread, loop.clock(), config.neighborhoods());
        this.gateways = new Gateways(edgeConfig, loop, MONOTONIC::millis, journal, store);
        this.uplink = Uplink.of(
                config.uplink(),
                config.directory(),
                edgeConfig,
                edgeMetrics,
                thread,
                store,
                journal,
                members,
                demands,
                gateways,
                registry);
        var router = new LocalRouter(edgeConfig, loop, edgeMetrics, members, demands, gateways::isAnyOnline);
        var interests = router.interests;
        var stored = new JournalSessions(edgeConfig, run, loop, thread, store, space::hasFailed);
        var log = new JournalLog(edgeConfig, loop, thread, store, router);
        var subscribers = new Subscribers(
                edgeConfig,
                loop,
                edgeMetrics,
                interests,
                log,
                (subscriptions, fanOut) -> SharedSubscriptions.local(
                        loop, edgeMetrics, stored.peers(), fanOut, subscriptions, interests.groups(), log));
        var retained = new RetainedMessages(edgeConfig, lifecycle, edgeMetrics, journal, log, router, subscribers);
        var position = stored.checkpoint()
                .orElseGet(() -> new LogPosition(config.edge().edge(), store.end(), new Watermarks()));
        var dispatcher = subscribers.dispatchFrom(
                new DeliveryDispatcher.Start(position, store.end()), List.of(retained.versions()));
        var security = Security.withMembers(
                lifecycle,
                edgeConfig,
                loop,
                edgeMetrics,
                interests,
                (neighborhood, entity) -> members.contains(neighborhood, entity.value()));
        var backpressure = Backpressure.start(
                edgeConfig.edge(),
                run,
                loop,
                eventLoops.barrier(),
                edgeMetrics,
                JournalSink.BUFFER_BYTES,
                () -> space.full().isPresent());
        var sink = new JournalSink(thread, journal, space, log, backpressure, retained);
        var publishing = new Publishing(
                edgeConfig,
                edgeMetrics,
                () -> false,
                /* kafkaFull= */ () -> false,
                backpressure,
                () -> CompletableFuture.completedFuture(null),
                sink,
                sink,
                new EntityPoints(),
                new OwnPositions(),
                entity -> true);
        space.dispatched(position.offset());
        space.check();
        this.lastStatus = status(Optional.empty());
        this.group = config.group()
                .map(settings -> new GroupMember(
                        settings,
                        lifecycle,
                        edgeConfig,
                        loop,
                        thread,
                        store,
                        journal,
                        demands,
                        subscribers.table(),
                        groupMetrics));
        var broker = new Broker(
                lifecycle,
                edgeConfig,
                edgeMetrics,
                devices,
                security,
                publishing,
                sink,
                subscribers,
                dispatcher,
                retained,
                stored);
        router.addStatusListener(broker.statuses());
        group.ifPresent(member -> {
            var roaming = new Roaming(
                    edgeConfig,
                    loop,
                    edgeMetrics,
                    thread,
                    store,
                    journal,
                    member,
                    broker.sessions().transfer(),
                    () -> dispatcher.position().offset());
            thread.execute(() -> {
                member.start();
                loop.execute(roaming::start);
            });
        });
        lifecycle.afterStart(() -> thread.execute(() -> start(log, dispatcher, retained, eventLoops.barrier())));
        lifecycle.own(() -> CompletableFuture.runAsync(uplink::stop, thread).join());
        loop.every(Peers.ROUND, () -> {
            long needed = Math.min(stored.lowestNeeded(), dispatcher.lowestNeeded());
            thread.execute(() -> space.needed(needed));
        });
        lifecycle.health().watch(space);
        FieldMetrics.gauges(edgeMetrics, () -> lastStatus);
        this.routes = broker.routes(retained.catalog(), /* fieldEdges= */ Optional.empty());
        this.server = broker.start(eventLoops, /* fieldEdges= */ Optional.empty(), /* entities= */ Optional.empty());
    }

    private void start(
            JournalLog log, DeliveryDispatcher dispatcher, RetainedMessages retained, EventLoopBarrier eventLoops) {
        boolean replicates = group.filter(GroupMember::replicates).isPresent();
        thread.inEachCommit(uplink::advance);
        log.feed(dispatcher, retained, space, eventLoops);
        thread.every(EdgeLoop.TICK, () -> {
            space.check();
            gateways.tick(replicates);
        });
        thread.every(EdgeLoop.SWEEP, retained::releaseExpired);
        thread.every(Peers.ROUND, () -> lastStatus = status(group));
    }

    /**
     * Starts a field edge, and returns when it accepts MQTT connections.
     *
     * @param clock the wall clock; ordering and deduplication work even if it is wrong
     * @throws IllegalStateException if the edge cannot start, for example because a port is in use or another process
     *     has locked the journal
     */
    public static FieldEdge launch(FieldConfig config, MeterRegistry registry, Clock clock)
            throws InterruptedException {
        config.edge().listeners().requireFree();
        var lifecycle = new EdgeLifecycle(config.edge().edge(), clock);
        try {
            return new FieldEdge(config, lifecycle, registry);
        } catch (InterruptedException | RuntimeException e) {
            lifecycle.close();
            throw e;
        }
    }

    /** Returns the port of the first MQTT listener. */
    public int port() {
        return server.port();
    }

    public Map<MqttListener, Integer> ports() {
        return server.ports();
    }

    /** Adds this edge's HTTP routes to the endpoint: its {@link #status} and the {@link EdgeRoutes}. */
    public void serve(OpsEndpoint endpoint) {
        Shares requests = new Shares("requests", 16, Duration.ZERO);
        endpoint.serve("GET", FieldStatus.PATH, List.of(), request -> requests.call(request.address(), this::status));
        routes.serve(endpoint, endpoint.advertised("localhost"));
    }

    /**
     * Returns the current state of the uplink, the journal and the overlay.
     *
     * @throws IllegalStateException if the journal thread does not respond within 5 s
     */
    public FieldStatus status() {
        return Futures.await(thread.submit(() -> status(group)), STATUS_TIMEOUT, "read the journal");
    }

    private FieldStatus status(Optional<GroupMember> member) {
        Gateways.Contact contact = gateways.lastContact();
        Path deadLetters = uplink.deadLetterFile();
        return new FieldStatus(
                config.edge().edge().value(),
                Release.CURRENT.toString(),
                new FieldStatus.UplinkStatus(
                        !config.uplink().addresses().isEmpty(),
                        uplink.isOnline(),
                        uplink.address(),
                        uplink.problem(),
                        age(contact.own()),
                        uplink.refused()),
                new FieldStatus.JournalStatus(
                        store.backlog(),
                        store.backlogBytes(),
                        store.bytes(),
                        config.journalBytes(),
                        space.full().orElse(""),
                        Files.exists(deadLetters) ? deadLetters.toAbsolutePath().toString() : "",
                        store.damage(),
                        schemas.unknown()),
                new FieldStatus.MembersStatus(members.size(), age(contact.any())),
                new FieldStatus.OverlayStatus(
                        config.group()
                                .map(each -> each.protocol().name().toLowerCase(Locale.ROOT))
                                .orElse(""),
                        member.map(GroupMember::peers).orElse(List.of()),
                        member.map(each -> List.copyOf(each.links())).orElse(List.of()),
                        gateways.others()));
    }

    private long age(long time) {
        return time == 0 ? -1 : Math.max(0, loop.now() - time) / 1_000;
    }

    /** Returns a stage that completes with the reason if the edge stops by itself after an unexpected error. */
    public CompletionStage<String> end() {
        return lifecycle.fencing().end();
    }

    /**
     * Returns a reason if one of the edge's threads has died, or if the journal has failed for any cause other than a
     * full disk.
     */
    @Override
    public Optional<String> dead() {
        return lifecycle.health().dead();
    }

    /** Returns the reasons why the edge is not ready, such as a full journal. An edge without uplink is still ready. */
    @Override
    public List<String> notReady() {
        return lifecycle.health().notReady();
    }

    @Override
    public void close() {
        lifecycle.close();
    }
}
