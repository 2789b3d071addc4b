package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.connection.DerivedPublications.Progress;
import io.hereabouts.bridge.connection.PublicationReader.Authorized;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the PUBLISH packets of one connection, and writes them to Kafka. Called on the connection's event loop. While
 * {@link DerivedPublications} works on a message, it uses this object from its own threads, and later messages wait.
 */
final class InboundPublishes implements PublishIntake {

    private static final Logger LOG = LoggerFactory.getLogger(InboundPublishes.class);

    /**
     * The prefix of the topic names on which a Mosquitto bridge reports its state whenever it connects. The edge
     * acknowledges and discards these messages, without counting them as dropped.
     */
    private static final String BRIDGE_STATE = "$SYS/broker/connection/";

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final Client client;
    private final PublicationReader reader;
    private final Publishing publishing;
    private final ReceivedPublishes received;
    private final ConnectionLocation location;
    private final PublishQuota quota;
    private final Refusals refusals;
    private final Transport transport;
    private final Backpressure.Publisher publisher;
    private final DerivedPublications derived;

    /** Completes when all messages so far, and the publications derived from them, have been passed to the producer. */
    private CompletableFuture<Void> sent = DONE;

    /** The permit of the last replayed publication, for which the next PUBLISH must wait. */
    private CompletableFuture<Void> replayPermit = DONE;

    InboundPublishes(
            Client client,
            Transport transport,
            Backpressure.Publisher publisher,
            PublicationReader reader,
            Publishing publishing,
            ReceivedPublishes received,
            ConnectionLocation location,
            PublishQuota quota,
            DerivedPublications derived,
            Refusals refusals) {
        this.client = client;
        this.transport = transport;
        this.publisher = publisher;
        this.reader = reader;
        this.publishing = publishing;
        this.received = received;
        this.location = location;
        this.quota = quota;
        this.derived = derived;
        this.refusals = refusals;
    }

    @Override
    public CompletableFuture<Void> received(int packetId, ApplicationMessage message) {
        if (sent.isDone()) {
            Progress progress = process(packetId, message);
            sent = progress.sent();
            CompletableFuture<Void> ready = sent.isDone() ? replayPermit : sent.thenCompose(done -> replayPermit);
            if (!ready.isDone()) {
                publisher.pauseUntil(ready);
            }
            return progress.stored();
        }
        // Only the last packets of a closed connection ignore the pause. Their session may be gone when their turn
        // comes, so a packet id of QoS 2 can no longer be recorded. The client has no acknowledgement, and resends.
        if (message.qos() == 2) {
            return CompletableFuture.failedFuture(new CancellationException("the connection has closed"));
        }
        CompletableFuture<Progress> later = sent.thenApply(done -> process(packetId, message));
        sent = later.thenCompose(Progress::sent);
        return later.thenCompose(Progress::stored);
    }

    @Override
    public CompletableFuture<Void> sent() {
        return sent;
    }

    private Progress process(int packetId, ApplicationMessage message) {
        try {
            if (message.topic().startsWith(BRIDGE_STATE)) {
                return new Progress(DONE, DONE);
            }
            Optional<CompletableFuture<Void>> earlier = earlierWrite(packetId, message);
            if (message.topic().equals(ConnectionLocation.TOPIC)) {
                return new Progress(DONE, earlier.isPresent() ? earlier.get() : reportLocation(message));
            }
            PublishRule.Match rule = reader.matchRule(client, message);
            CompletableFuture<Void> stored = earlier.isPresent() ? earlier.get() : publish(packetId, message, rule);
            // A duplicate of QoS 2 is derived again, because the first attempt may have ended before it was complete.
            return rule == null || !rule.derives()
                    ? new Progress(DONE, stored)
                    : derived.publish(client, transport, message, rule, quota, this::publishDerived)
                            .after(stored);
        } catch (RefusedException e) {
            return new Progress(DONE, refuse(packetId, message.qos(), e));
        } catch (RuntimeException | LinkageError e) {
            LOG.error("Failed to process a PUBLISH from client {}", client.id(), e);
            return new Progress(
                    DONE, refuse(packetId, message.qos(), new RefusedException(Reason.BUG, "internal error")));
        }
    }

    /** Returns the write of the original PUBLISH if this one is a duplicate of QoS 2. */
    private Optional<CompletableFuture<Void>> earlierWrite(int packetId, ApplicationMessage message) {
        if (message.qos() < 2) {
            return Optional.empty();
        }
        received.forgetIfReused(packetId, message.checksum());
        return received.duplicate(packetId);
    }

    private CompletableFuture<Void> publish(int packetId, ApplicationMessage message, PublishRule.@Nullable Match rule)
            throws RefusedException {
        Authorized authorized = rule == null || rule.derives()
                ? reader.applyRuleAndAuthorize(client, message, rule)
                : quota.applyRule(message, () -> reader.applyRuleAndAuthorize(client, message, rule));
        return place(authorized, publication -> {
            publishing.checkRetained(client.chargedUser(), authorized.key(), publication);
            return write(packetId, message, authorized.key(), publication);
        });
    }

    /** Publishes a derived message. If the retained memory is full, the message is delivered but not retained. */
    private CompletableFuture<Void> publishDerived(ApplicationMessage message, Metadata metadata)
            throws RefusedException {
        Authorized authorized = reader.authorize(client, message, metadata);
        String key = authorized.key();
        return place(
                authorized,
                publication ->
                        write(0, message, key, publishing.retainedIfItFits(client.chargedUser(), key, publication)));
    }

    private interface Write {
        CompletableFuture<Void> of(Publication publication) throws RefusedException;
    }

    /** Gives a message its location and writes it. If the location is that of the publisher, the client moves too. */
    private CompletableFuture<Void> place(Authorized authorized, Write write) throws RefusedException {
        if (authorized.isReplayed()) {
            replayPermit = publishing.replayPermit();
        } else {
            location.recordEntity(authorized.key());
        }
        publishing.checkAvailable(authorized.message().qos());
        Optional<String> geofence =
                authorized.message().properties().first(reader.names().geofence());
        if (geofence.isPresent()) {
            quota.parseGeofence(geofence.get());
        }
        Placement own = reader.placement(authorized);
        Publication publication = reader.record(authorized, own.withFallbackLocation(fallbackLocation(authorized)));
        CompletableFuture<Void> stored = write.of(publication);
        if (own.location() == null || !authorized.isAboutPublisher()) {
            return stored;
        }
        CompletableFuture<Void> moved = location.move(own.location());
        return stored.thenCompose(done -> moved);
    }

    /**
     * Returns the location for a message that has none of its own: the point of its entity if
     * {@code edge.locate-entities} applies, or else the client's location, or else null. A replayed message never gets
     * the client's location.
     *
     * <p>If a device rule has rejected the message's position, the result is null. Otherwise a vehicle would seem to
     * jump to the fallback location whenever it loses its GPS fix.
     */
    private @Nullable ReportedLocation fallbackLocation(Authorized authorized) {
        if (authorized.ofRule().hasRejectedPosition()) {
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
