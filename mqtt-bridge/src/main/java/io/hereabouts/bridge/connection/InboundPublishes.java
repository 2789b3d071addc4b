package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the PUBLISH packets of one connection, and writes them to Kafka. Confined to the connection's event loop. */
final class InboundPublishes implements PublishIntake {

    private static final Logger LOG = LoggerFactory.getLogger(InboundPublishes.class);

    /**
     * The prefix of the topic names on which a Mosquitto bridge reports its state whenever it connects. The edge
     * acknowledges and discards these messages, without counting them as dropped.
     */
    private static final String BRIDGE_STATE = "$SYS/broker/connection/";

    private final Client client;
    private final PublicationReader reader;
    private final Publishing publishing;
    private final ReceivedPublishes received;
    private final ConnectionLocation location;
    private final PublishQuota quota;
    private final Refusals refusals;
    private final Transport transport;
    private final Backpressure.Publisher publisher;

    InboundPublishes(
            Client client,
            Transport transport,
            Backpressure.Publisher publisher,
            PublicationReader reader,
            Publishing publishing,
            ReceivedPublishes received,
            ConnectionLocation location,
            PublishQuota quota,
            Refusals refusals) {
        this.client = client;
        this.transport = transport;
        this.publisher = publisher;
        this.reader = reader;
        this.publishing = publishing;
        this.received = received;
        this.location = location;
        this.quota = quota;
        this.refusals = refusals;
    }

    @Override
    public CompletableFuture<Void> received(int packetId, ApplicationMessage message) {
        if (message.qos() == 2) {
            received.forgetIfReused(packetId, message.checksum());
            Optional<CompletableFuture<Void>> original = received.duplicate(packetId);
            if (original.isPresent()) {
                return original.get();
            }
        }
        if (message.topic().startsWith(BRIDGE_STATE)) {
            return CompletableFuture.completedFuture(null);
        }
        try {
            return message.topic().equals(ConnectionLocation.TOPIC)
                    ? reportLocation(message)
                    : publish(packetId, message);
        } catch (RefusedException e) {
            return refuse(packetId, message.qos(), e);
        } catch (RuntimeException | LinkageError e) {
            LOG.error("Failed to process a PUBLISH from client {}", client.id(), e);
            return refuse(packetId, message.qos(), new RefusedException(Reason.BUG, "internal error"));
        }
    }

    private CompletableFuture<Void> publish(int packetId, ApplicationMessage message) throws RefusedException {
        PublicationReader.Authorized authorized = charged(message, () -> reader.authorize(client, message));
        String key = authorized.key();
        if (authorized.isReplayed()) {
            publisher.pauseUntil(publishing.replayPermit());
        } else {
            location.recordEntity(key);
        }
        publishing.checkAvailable(message.qos());
        Optional<String> geofence = message.properties().first(reader.names().geofence());
        if (geofence.isPresent()) {
            quota.parseGeofence(geofence.get());
        }
        Placement own = charged(message, () -> reader.placement(authorized));
        Placement placement = own.withFallbackLocation(fallbackLocation(authorized));
        Publication publication = charged(message, () -> reader.record(authorized, placement));
        publishing.checkRetained(client.chargedUser(), key, publication);
        if (own.location() == null || !authorized.isAboutPublisher()) {
            return write(packetId, message, key, publication);
        }
        CompletableFuture<Void> moved = location.move(own.location());
        return write(packetId, message, key, publication).thenCompose(stored -> moved);
    }

    /** Runs a step that can evaluate a publish rule. Without any rule, the step is too cheap to be measured. */
    private <T> T charged(ApplicationMessage message, PublishQuota.Step<T> step) throws RefusedException {
        return reader.hasRules() ? quota.applyRule(message, step) : step.run();
    }

    /**
     * Returns the location for a message that has none of its own: the point of its entity if
     * {@code edge.locate-entities} applies, or else the client's location, or else null. A replayed message never gets
     * the client's location.
     *
     * <p>If a device rule has rejected the message's position, the result is null. Otherwise a vehicle would seem to
     * jump to the fallback location whenever it loses its GPS fix.
     */
    private @Nullable ReportedLocation fallbackLocation(PublicationReader.Authorized authorized) {
        if (authorized.rule() != null && authorized.rule().hasRejectedPosition()) {
            return null;
        }
        Location ofEntity = publishing.points().of(authorized.key());
        if (ofEntity != null) {
            return new ReportedLocation(ofEntity);
        }
        return authorized.isReplayed() ? null : location.forMessage(authorized.key());
    }

    private CompletableFuture<Void> write(
            int packetId, ApplicationMessage message, String key, Publication publication) {
        int qos = publication.getQos();
        CompletableFuture<Void> stored = qos == 2
                ? publishing.writeOnce(client.chargedUser(), received, packetId, message.checksum(), key, publication)
                : publishing.write(client.chargedUser(), qos, key, publication);
        var unused = stored.whenComplete((done, failure) -> {
            // The write to Kafka is cancelled when another edge takes over the session. That is not counted as a
            // failure, because the client sends the message again to that edge.
            if (failure == null || !(failure.getCause() instanceof CancellationException)) {
                publishing.count(qos, failure == null);
            }
        });
        return stored;
    }

    private CompletableFuture<Void> reportLocation(ApplicationMessage message) throws RefusedException {
        if (Placement.isReplayed(message.properties(), reader.names())) {
            return CompletableFuture.completedFuture(null);
        }
        String report = message.payload().hasRemaining()
                ? StandardCharsets.UTF_8.decode(message.payload().duplicate()).toString()
                : message.properties().first(reader.names().location()).orElse("");
        return location.report(report, Placement.eventTime(message.properties(), reader.names()))
                .exceptionallyCompose(failure -> {
                    String text = "the client has moved, but its geofences are not active at the new location yet";
                    refusals.count(client, "publish", Reason.NOT_ACTIVE.tag(), Reason.NOT_ACTIVE.code(), text);
                    return CompletableFuture.failedFuture(new RefusedException(Reason.NOT_ACTIVE, text));
                });
    }

    private CompletableFuture<Void> refuse(int packetId, int qos, RefusedException refusal) {
        refusals.countPublish(client, qos, refusal);
        if (qos == 0 && refusal.reason() == Reason.TOO_COSTLY) {
            transport.disconnect(refusal.reason().code(), refusal.getMessage());
        }
        CompletableFuture<Void> refused = CompletableFuture.failedFuture(refusal);
        // After a PUBREC with an error, the client may reuse the packet id. The session may have stored that id before
        // a restart or a move, so the id is released before the PUBREC is sent. MQTT 3 has no such PUBREC: the client
        // is disconnected or sends a PUBREL.
        return qos == 2 && !client.protocol().isMqtt3() ? released(packetId).thenCompose(done -> refused) : refused;
    }

    @Override
    public void dropped() {
        refusals.countDroppedAtClose();
    }

    @Override
    public CompletableFuture<Void> released(int packetId) {
        return received.release(packetId);
    }
}
