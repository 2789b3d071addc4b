package io.hereabouts.bridge;

import io.hereabouts.bridge.admin.EdgeRoutes;
import io.hereabouts.bridge.cluster.ClusterMember;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.consumer.ControlRecords;
import io.hereabouts.bridge.consumer.DeliveryConsumer;
import io.hereabouts.bridge.delivery.KafkaDeliveryLog;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.diagnostics.ClientReports;
import io.hereabouts.bridge.listener.EventLoops;
import io.hereabouts.bridge.listener.MqttServer;
import io.hereabouts.bridge.location.EntityLocations;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.publish.KafkaPublicationLookup;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.relay.FieldEdges;
import io.hereabouts.bridge.retained.RetainedPublications;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EdgeProducers;
import io.hereabouts.bridge.runtime.RunId;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.SessionTopic;
import io.hereabouts.bridge.shared.SharedSubscriptions;
import io.hereabouts.bridge.subscription.InterestStore;
import io.hereabouts.bridge.subscription.InterestWriter;
import io.hereabouts.cluster.publish.EntityPoints;
import io.hereabouts.cluster.publish.ReplayThrottle;
import io.hereabouts.rules.store.RulesFile;
import io.hereabouts.runtime.kafka.KafkaDisks;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.security.AccessControl;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running edge: an MQTT 5 broker that writes every publication to Kafka, and sends its clients the publications that
 * the routers have matched to their subscriptions.
 *
 * <p>Start an edge with {@link #launch}. Closing the edge stops all its parts, in the reverse order of their start.
 * Thread-safe.
 */
public final class Edge implements AutoCloseable, HealthCheck {

    private static final Logger LOG = LoggerFactory.getLogger(Edge.class);

    // These two are not private, so that tests can block their threads.
    final EdgeLifecycle lifecycle;
    final EventLoops eventLoops;

    private final EdgeConfig config;
    private final MqttServer server;
    private final ClientReports clients;
    private final EdgeRoutes routes;
    private final ClusterMember member;

    /**
     * Constructs the features in the order of their dependencies, and opens the listeners. Everything that has to be
     * closed is registered with the life cycle.
     */
    private Edge(EdgeLifecycle lifecycle, EdgeConfig config, EdgeMetrics metrics) throws InterruptedException {
        this.lifecycle = lifecycle;
        this.config = config;
        EdgeLoop loop = lifecycle.loop();
        var run = RunId.random();
        this.eventLoops = new EventLoops(lifecycle, config);

        Generations initial = ClusterMember.checkTopics(config);

        // The points are read before the edge has a lease or a client, because a large world model takes a while.
        EntityPoints points = lifecycle.own(new EntityPoints());
        lifecycle.follow(points.load(config.kafka(), config.topics(), config.clientId("points")));

        // The edge joins the cluster before it writes, because it may use its edge id only while it holds the lease.
        Admin admin = Admin.create(config.kafka().base(config.clientId("admin")));
        lifecycle.own(() -> admin.close(Duration.ZERO));
        EdgeProducers producers = EdgeProducers.open(lifecycle, config, initial);
        var interestWriter = new InterestWriter(config, loop, producers.control());
        this.member = ClusterMember.join(
                lifecycle, config, run, loop, metrics, producers.control(), initial, interestWriter::isFlushed);
        var devices = Devices.stored(lifecycle, config, metrics);
        member.reportRules(devices);
        var sessionTopic = new SessionTopic(lifecycle, config, run, loop, producers.kafkaDown());

        // The features that write publications to Kafka, and read deliveries from it.
        var backpressure = Backpressure.start(
                config.edge(),
                run,
                loop,
                eventLoops.barrier(),
                metrics,
                producers.publications().bufferBytes(),
                producers.kafkaDown());
        var writer = new PublicationWriter(producers, config.topics().at(initial.published()), backpressure);
        var store = new InterestStore(
                lifecycle,
                config,
                loop,
                metrics,
                interestWriter,
                initial,
                sessionTopic.peers().registry()::hasUnreadable);
        var interests = store.interests();
        var generations = member.followGenerations(initial, writer, interests);
        var logs = new KafkaDeliveryLog(lifecycle, config, loop, admin, producers.qos2(), generations);
        var subscribers = new Subscribers(
                config,
                loop,
                metrics,
                interests,
                logs,
                (subscriptions, fanOut) -> SharedSubscriptions.start(
                        lifecycle,
                        loop,
                        metrics,
                        sessionTopic.peers(),
                        fanOut,
                        subscriptions,
                        interests.groups(),
                        interestWriter,
                        writer,
                        logs));
        var retained = new RetainedPublications(
                lifecycle,
                config,
                loop,
                metrics,
                admin,
                () -> Math.max(member.joinedAt(), sessionTopic.peers().kafkaTime()),
                writer,
                generations,
                interests,
                subscribers.table(),
                subscribers.clients,
                subscribers.outboxes(),
                subscribers.fanOut());
        var security = new Security(lifecycle, config, loop, metrics, interests, generations);
        ReplayThrottle replays = lifecycle.own(ReplayThrottle.start(
                config.kafka(),
                config.clientId("lag"),
                () -> config.topics().at(generations.get().published())));
        var disks =
                lifecycle.own(KafkaDisks.watch(config.kafka(), config.clientId("disks"), config.topics(), LOG::warn));
        metrics.gauge("hereabouts.edge.kafka.disk.full", () -> disks.full().isPresent() ? 1 : 0);
        EntityLocations locations = lifecycle.own(new EntityLocations(config));
        lifecycle.health().watch(locations);
        var publishing = new Publishing(
                config,
                metrics,
                producers.kafkaDown(),
                () -> disks.full().isPresent(),
                backpressure,
                replays::acquire,
                writer,
                retained.sink(),
                points,
                locations.ownPositions(),
                security::isKnown);
        var deliveries = DeliveryConsumer.open(lifecycle, config, admin, sessionTopic.checkpoint());
        var dispatcher = subscribers.dispatchFrom(deliveries.start(), retained.interceptors());

        // Sessions, subscribing and connections, which are the same on a field edge.
        var lookup = lifecycle.own(new KafkaPublicationLookup(config, generations, retained.retainer()));
        var broker = new Broker(
                lifecycle,
                config,
                metrics,
                devices,
                security,
                publishing,
                lookup,
                subscribers,
                dispatcher,
                retained,
                sessionTopic);
        var _ = broker.sessions().vacated().thenRun(member::vacate);
        var fieldEdges = Optional.of(new FieldEdges(
                lifecycle,
                config,
                loop,
                metrics,
                sessionTopic.peers().registry(),
                broker.sessions(),
                subscribers.table(),
                broker.statuses(),
                generations));

        // The sessions are restored now, so the edge can begin to serve them.
        loop.execute(interests::withdrawStale);
        var control = new ControlRecords(
                interests, broker.subscribing(), broker.statuses(), metrics, broker.sessions()::interestsChanged);
        var consumer = new DeliveryConsumer(
                config,
                loop,
                eventLoops.barrier(),
                metrics,
                deliveries,
                dispatcher,
                control,
                backpressure::passed,
                subscribers.shared::capacity);
        lifecycle.followAfterStart(consumer.follower());
        retained.start(dispatcher::position);
        this.clients = broker.clients();
        this.routes = broker.routes(retained.catalog(), fieldEdges);
        this.server = broker.start(eventLoops, fieldEdges, Optional.of(locations));
    }

    /**
     * Checks that the MQTT ports are free, and that the security file and {@code rules.file} are valid. These checks
     * need no Kafka, so a process can make them before it starts Kafka or waits for it.
     *
     * @throws IllegalStateException with the cause, if an edge could not start
     */
    public static void checkPortsAndFiles(StackSettings settings) throws InvalidSettingsException {
        Listeners.of(settings.mqtt()).requireFree();
        Duration reload = settings.security().reload();
        DescriptorLimits limits = Settings.descriptorLimits(settings);
        settings.security()
                .file()
                .ifPresent(file -> AccessControl.checkFile(file, reload, new DescriptorParser(limits)));
        RulesFile.of(settings, limits)
                .ifPresent(file -> file.watch(outcome -> {}).close());
    }

    /**
     * Starts an edge, and returns when it accepts MQTT connections.
     *
     * @throws IllegalStateException if the edge cannot start. The message names the cause, such as a Kafka topic that
     *     is missing or has the wrong number of partitions, or an address in use.
     */
    public static Edge launch(EdgeConfig config, MeterRegistry registry) {
        config.listeners().requireFree();
        var lifecycle = new EdgeLifecycle(config.edge(), Clock.systemUTC());
        try {
            return new Edge(lifecycle, config, new EdgeMetrics(config.edge(), registry));
        } catch (InterruptedException e) {
            lifecycle.close();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while starting edge " + config.edge(), e);
        } catch (RuntimeException e) {
            lifecycle.close();
            throw e;
        }
    }

    /** Returns the port that the first MQTT listener is bound to. */
    public int port() {
        return server.port();
    }

    /** Returns the port that each MQTT listener is bound to. */
    public Map<MqttListener, Integer> ports() {
        return server.ports();
    }

    /** Returns the subscriptions of a client on this edge; see {@link ClientReports#served}. */
    public List<ClientReports.Served> subscriptions(String client) {
        return clients.served(client);
    }

    /**
     * Adds the {@link EdgeRoutes} to the HTTP endpoint. Also publishes the endpoint's address in the edge's lease,
     * where the console and the commands find it.
     */
    public void serve(OpsEndpoint endpoint) {
        String kafkaHost = config.kafka().bootstrapServers().replaceFirst(":\\d+\\s*(,.*)?$", "");
        String address = endpoint.advertised(kafkaHost);
        routes.serve(endpoint, address);
        member.advertise(address);
    }

    /**
     * Returns a stage that completes with the reason when the edge has lost its lease or met an unexpected error. The
     * edge then stops by itself.
     */
    public CompletionStage<String> end() {
        return lifecycle.fencing().end();
    }

    /** Returns the reason if a thread of the edge has failed or is stuck, or if the edge has lost its lease. */
    @Override
    public Optional<String> dead() {
        return lifecycle.health().dead();
    }

    /**
     * Returns the reasons why the edge is not ready, or an empty list. The edge is not ready while Kafka is
     * unavailable, its lease is not in Kafka, or clients cannot connect.
     */
    @Override
    public List<String> notReady() {
        return lifecycle.health().notReady();
    }

    /** Drains the connections, closes the listeners, stores the sessions, and stops the edge. */
    @Override
    public void close() {
        lifecycle.close();
    }
}
