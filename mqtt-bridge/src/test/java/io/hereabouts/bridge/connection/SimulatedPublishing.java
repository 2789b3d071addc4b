package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.location.OwnPositions;
import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.cluster.publish.EntityPoints;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The real code between a connection's queue and Kafka's producer. The pool, the resolver and Kafka do their work only
 * when the test tells them to. A rule reads the entity of a message on the topic name {@code read}, and splits a list
 * on the topic name {@code list} into publications on {@code item}. Not thread-safe.
 */
public final class SimulatedPublishing implements AutoCloseable {

    private static final EdgeId EDGE = EdgeId.of("e");
    private static final String RULES = """
            publish:
              - {topic: read, entity: '{payload.id}'}
              - {topic: list, each: payload, entity: '{item.id}', to: item}
            """;

    /** The tasks that wait for the pool. */
    public final Deque<Runnable> pool = new ArrayDeque<>();

    private final Deque<CompletableFuture<Polygons>> lookups = new ArrayDeque<>();
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final EdgeLifecycle lifecycle = new EdgeLifecycle(EDGE, Clock.systemUTC());
    private final EdgeConfig config;
    private final Publishing publishing;
    private final PublicationReader reader;
    private final OwnPositions ownPositions = new OwnPositions();
    private final Refusals refusals;
    private final DerivedPublications derived;

    /** @param kafka receives each publication, and returns when it is stored */
    public SimulatedPublishing(
            Path directory, Backpressure backpressure, Function<Publication, CompletableFuture<Void>> kafka)
            throws IOException {
        config = EdgeConfig.builder(EDGE, KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
                .set("rules.file", Files.writeString(directory.resolve("rules.yaml"), RULES))
                .build();
        var metrics = new EdgeMetrics(EDGE, meters);
        var interests = new Interests(EDGE, new NoRequests(), List.of(1), 2_000, 0);
        var security = Security.withMembers(
                lifecycle, config, lifecycle.loop(), metrics, interests, (neighborhood, entity) -> false);
        var devices = Devices.ofFile(lifecycle, config, metrics);
        publishing = new Publishing(
                config,
                metrics,
                /* kafkaDown= */ () -> false,
                /* kafkaFull= */ () -> false,
                backpressure,
                () -> CompletableFuture.completedFuture(null),
                (user, qos, key, publication, isWill) -> kafka.apply(publication),
                new NothingRetained(),
                new EntityPoints(),
                ownPositions,
                entity -> true);
        reader = new PublicationReader(config, Clock.systemUTC(), metrics, security, publishing, devices);
        refusals = new Refusals(metrics, security.refusals());
        derived = new DerivedPublications(config.names(), devices, refusals, metrics);
    }

    /** Returns the intake of a new connection of MQTT 5. */
    public PublishIntake open(ClientTransport transport, ReceivedPublishes received) {
        return open("c", new CpuQuotas(() -> 0, () -> 0), transport, received);
    }

    public PublishIntake open(String clientId, CpuQuotas cpu, ClientTransport transport, ReceivedPublishes received) {
        var client = new Client(
                clientId, 1, new MqttProtocol("5.0", false), "", "", Optional.empty(), new AtomicReference<>());
        var location = new ConnectionLocation(
                client,
                /* reported= */ null,
                /* ofSession= */ null,
                Optional.empty(),
                to -> CompletableFuture.completedFuture(null),
                () -> false,
                /* entities= */ null,
                ownPositions,
                lifecycle.loop());
        var quota = new PublishQuota(cpu.open(clientId, null), config.names());
        return new PublishHandler(
                client,
                transport,
                reader,
                publishing,
                received,
                location,
                quota,
                derived,
                this::lookUp,
                pool::add,
                refusals);
    }

    private CompletableFuture<Polygons> lookUp(Geofence.OfEntity geofence) {
        lookups.add(new CompletableFuture<>());
        return lookups.getLast();
    }

    /** Answers the oldest lookup of an entity's area, if there is one, or lets it time out. */
    public void endLookup(boolean succeeds) {
        CompletableFuture<Polygons> lookup = lookups.poll();
        if (lookup != null && succeeds) {
            lookup.complete(new Polygons(GeometryCodec.readWkt("POLYGON ((0 0, 1 0, 1 1, 0 0))")));
        } else if (lookup != null) {
            lookup.completeExceptionally(new RefusedException(RefusedException.Reason.NOT_ACTIVE, "no resolver"));
        }
    }

    /** Returns the number of QoS 0 messages that were counted as dropped, for any reason. */
    public int dropped() {
        return (int) meters.find("hereabouts.edge.dropped").tag("qos", "0").counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }

    @Override
    public void close() {
        lifecycle.close();
    }

    private static final class NoRequests implements Interests.Requests {
        @Override
        public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
            throw new AssertionError("Nobody subscribes");
        }

        @Override
        public void withdraw(Interest interest) {
            throw new AssertionError("Nobody subscribes");
        }
    }

    private static final class NothingRetained implements Publishing.RetainedSink {
        @Override
        public SharedBudget retainedMemory() {
            throw new AssertionError("No message has RETAIN");
        }

        @Override
        public long growth(@Nullable String user, RetainedKey key, int bytes) {
            throw new AssertionError("No message has RETAIN");
        }

        @Override
        public NavigableSet<RetainedKey> retainedKeys() {
            return new TreeSet<>(RetainedKey.ORDER);
        }

        @Override
        public Optional<Publication> retainedWithGeofence(RetainedKey key) {
            return Optional.empty();
        }

        @Override
        public Optional<Publication> retainedMessage(RetainedKey key) {
            return Optional.empty();
        }

        @Override
        public CompletableFuture<Void> write(
                @Nullable String user, int qos, String key, Publication publication, boolean isWill) {
            throw new AssertionError("No message has RETAIN");
        }
    }
}
