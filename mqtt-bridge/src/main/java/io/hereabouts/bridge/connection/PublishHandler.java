package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.connection.DerivedPublications.Progress;
import io.hereabouts.bridge.connection.PublicationReader.Authorized;
import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.subscription.EntityAreas;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the PUBLISH packets of one connection, and writes them to Kafka. Called on the connection's event loop. While
 * {@link DerivedPublications} works on a message, it uses this object from its own threads, and later messages wait.
 * They also wait while the area of an {@code ENTITY} geofence is looked up.
 */
final class PublishHandler implements PublishIntake {

    private static final Logger LOG = LoggerFactory.getLogger(PublishHandler.class);

    /**
     * The prefix of the topic names on which a Mosquitto bridge reports its state whenever it connects. The edge
     * acknowledges and discards these messages, without counting them as dropped.
     */
    private static final String BRIDGE_STATE = "$SYS/broker/connection/";

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final Client client;
    private final PublicationReader reader;
    private final RuleReadAhead readAhead;
    private final Publishing publishing;
    private final ReceivedPublishes received;
    private final ConnectionLocation location;
    private final PublishQuota quota;
    private final Refusals refusals;
    private final ClientTransport transport;
    private final Backpressure.Publisher publisher;

    /** The handle for what the edge adds to a message: derived publications and the areas of entities. */
    private final Backpressure.Publisher additions;

    private final DerivedPublications derived;
    private final EntityAreas areas;

    /** Completes when all messages so far, and the publications derived from them, have been passed to the producer. */
    private CompletableFuture<Void> sent = DONE;

    /** The permit of the last replayed publication, for which the next PUBLISH must wait. */
    private CompletableFuture<Void> replayPermit = DONE;

    /** Whether a lookup has timed out since the connection closed. More would let the next connection overtake it. */
    private boolean skipsLookups;

    PublishHandler(
            Client client,
            ClientTransport transport,
            Backpressure.Publisher publisher,
            PublicationReader reader,
            RuleReadAhead readAhead,
            Publishing publishing,
            ReceivedPublishes received,
            ConnectionLocation location,
            PublishQuota quota,
            DerivedPublications derived,
            EntityAreas areas,
            Refusals refusals) {
        this.client = client;
        this.transport = transport;
        this.publisher = publisher;
        this.additions = publishing.backpressure().open(client.chargedUser());
        this.reader = reader;
        this.readAhead = readAhead;
        this.publishing = publishing;
        this.received = received;
        this.location = location;
        this.quota = quota;
        this.derived = derived;
        this.areas = areas;
        this.refusals = refusals;
    }

    @Override
    public CompletableFuture<Void> prepare(ApplicationMessage message) {
        return readAhead.start(message);
    }

    @Override
    public CompletableFuture<Void> received(int packetId, ApplicationMessage message) {
        PublishRule.Match rule = readAhead.takeRule(message);
        if (sent.isDone()) {
            Progress progress = process(packetId, message, rule);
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
            return closed();
        }
        CompletableFuture<Progress> later = sent.thenApply(done -> process(packetId, message, rule));
        sent = later.thenCompose(Progress::sent);
        return later.thenCompose(Progress::stored);
    }

    @Override
    public CompletableFuture<Void> sent() {
        return sent;
    }

    private Progress process(int packetId, ApplicationMessage message, PublishRule.@Nullable Match rule) {
        try {
            if (message.topic().startsWith(BRIDGE_STATE)) {
                return new Progress(DONE, DONE);
            }
            Optional<CompletableFuture<Void>> earlier = earlierWrite(packetId, message);
            if (message.topic().equals(ConnectionLocation.TOPIC)) {
                return new Progress(DONE, earlier.isPresent() ? earlier.get() : reportLocation(message));
            }
            Progress own = earlier.isPresent() ? new Progress(DONE, earlier.get()) : publish(packetId, message, rule);
            // A duplicate of QoS 2 is derived again, because the first attempt may have ended before it was complete.
            return rule == null || !rule.derives()
                    ? own
                    : derived.publish(
                                    client,
                                    transport,
                                    message,
                                    rule,
                                    quota,
                                    additions,
                                    (one, read) -> publishDerived(one, read, rule))
                            .after(own.stored());
        } catch (RefusedException | RuntimeException | LinkageError e) {
            return new Progress(DONE, refuse(packetId, message.qos(), toRefusal(e)));
        }
    }

    private RefusedException toRefusal(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof RefusedException refusal) {
            return refusal;
        }
        LOG.error("Failed to process a PUBLISH from client {}", client.id(), failure);
        return new RefusedException(Reason.BUG, "internal error");
    }

    /** Returns the write of the original PUBLISH if this one is a duplicate of QoS 2. */
    private Optional<CompletableFuture<Void>> earlierWrite(int packetId, ApplicationMessage message) {
        if (message.qos() < 2) {
            return Optional.empty();
        }
        received.forgetIfReused(packetId, message.checksum());
        return received.duplicate(packetId);
    }

    private Progress publish(int packetId, ApplicationMessage message, PublishRule.@Nullable Match rule)
            throws RefusedException {
        Authorized authorized = rule == null || rule.derives()
                ? reader.applyRuleAndAuthorize(client, message, rule)
                : quota.applyRule(message, () -> reader.applyRuleAndAuthorize(client, message, rule));
        boolean locatesClient = rule != null && rule.locatesClient();
        Write write = publication -> {
            publishing.checkRetained(client.chargedUser(), authorized.key(), publication);
            return write(packetId, message, authorized.key(), publication);
        };
        Optional<Geofence.OfEntity> entity =
                message.properties().first(reader.names().geofence()).flatMap(MessageFences::entityIn);
        return entity.isEmpty() || (rule != null && rule.derives())
                ? new Progress(DONE, place(authorized, locatesClient, /* area= */ null, write))
                : publishTo(entity.get(), packetId, authorized, locatesClient, write);
    }

    /** Looks up the area of an entity, and then writes the message with that area, on the connection's event loop. */
    private Progress publishTo(
            Geofence.OfEntity geofence, int packetId, Authorized authorized, boolean locatesClient, Write write)
            throws RefusedException {
        reader.checkMayAddress(client, geofence);
        if (skipsLookups) {
            throw new RefusedException(Reason.NOT_ACTIVE, "geofence: no resolver has answered in time");
        }
        int qos = authorized.message().qos();
        CompletableFuture<Progress> later = areas.of(geofence, client.id(), client.chargedUser())
                .thenComposeAsync(area -> encodeAndAwaitTurn(area, authorized.message()), transport.eventLoop())
                .handleAsync(
                        (area, failure) -> {
                            RefusedException refusal = failure == null ? null : toRefusal(failure);
                            skipsLookups =
                                    !transport.isOpen() && refusal != null && refusal.reason() == Reason.NOT_ACTIVE;
                            try {
                                if (qos == 2 && !transport.isOpen()) {
                                    return new Progress(DONE, closed());
                                }
                                return new Progress(
                                        DONE,
                                        refusal == null
                                                ? place(authorized, locatesClient, area, write)
                                                : refuse(packetId, qos, refusal));
                            } catch (RefusedException | RuntimeException e) {
                                return new Progress(DONE, refuse(packetId, qos, toRefusal(e)));
                            } finally {
                                additions.release();
                            }
                        },
                        transport.eventLoop());
        return new Progress(later.thenCompose(Progress::sent), later.thenCompose(Progress::stored));
    }

    /** Applies backpressure to the size of the record, which can be a thousand times that of the PUBLISH. */
    private CompletableFuture<String> encodeAndAwaitTurn(Polygons area, ApplicationMessage message) {
        String text;
        try {
            text = quota.encodeArea(area);
        } catch (RefusedException e) {
            return CompletableFuture.failedFuture(e);
        }
        derived.chargeRate(client, text.length());
        long bytes = (long) text.length() + message.payload().remaining();
        CompletableFuture<String> ready = new CompletableFuture<>();
        if (additions.tryAcquire(bytes)) {
            ready.complete(text);
        } else {
            additions.awaitTurn(bytes, () -> ready.complete(text));
        }
        return ready;
    }

    private static CompletableFuture<Void> closed() {
        return CompletableFuture.failedFuture(new CancellationException("the connection has closed"));
    }

    /** Publishes a derived message. If the retained memory is full, the message is delivered but not retained. */
    private CompletableFuture<Void> publishDerived(
            ApplicationMessage message, Metadata metadata, PublishRule.Match rule) throws RefusedException {
        Authorized authorized = reader.authorize(client, message, metadata);
        String key = authorized.key();
        return place(
                authorized,
                rule.locatesClient(),
                /* area= */ null,
                publication ->
                        write(0, message, key, publishing.retainedIfItFits(client.chargedUser(), key, publication)));
    }

    private interface Write {
        CompletableFuture<Void> of(Publication publication) throws RefusedException;
    }

    /**
     * Gives a message its location and writes it. If the location is that of the publisher, the client moves too.
     *
     * @param locatesClient whether the message's device rule says that the client is the entity
     * @param area the encoded area if the message's geofence is an entity; otherwise null
     */
    private CompletableFuture<Void> place(
            Authorized authorized, boolean locatesClient, @Nullable String area, Write write) throws RefusedException {
        if (authorized.isReplayed()) {
            replayPermit = publishing.replayPermit();
        } else {
            location.recordEntity(authorized.key());
        }
        publishing.checkAvailable(authorized.message().qos());
        Optional<String> geofence =
                authorized.message().properties().first(reader.names().geofence());
        if (geofence.isPresent() && area == null) {
            quota.parseGeofence(geofence.get());
        }
        Placement own = reader.placement(authorized, area);
        Publication publication = reader.record(authorized, own.withFallbackLocation(fallbackLocation(authorized)));
        CompletableFuture<Void> stored = write.of(publication);
        boolean isEntity = locatesClient && authorized.isAboutEntityOfRule();
        if (own.location() == null || !(isEntity || authorized.isAboutPublisher())) {
            return stored;
        }
        CompletableFuture<Void> moved =
                isEntity ? location.moveWithEntity(authorized.key(), own.location()) : location.move(own.location());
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
