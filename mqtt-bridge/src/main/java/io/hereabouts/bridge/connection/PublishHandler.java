package io.hereabouts.bridge.connection;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.hereabouts.bridge.connection.PublicationReader.Authorized;
import io.hereabouts.bridge.delivery.MessageFences;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.bridge.subscription.EntityAreas;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the PUBLISH packets of one connection into records, and writes these records to Kafka.
 *
 * <p>{@link #prepare} does the work that can be slow, and waits for nothing else. A record is authorized when it is
 * written, because a grant can change while the record waits. The connection's queue prepares one PUBLISH at a time, so
 * the pool and the event loop never use this object at once.
 */
final class PublishHandler implements PublishIntake {

    private static final Logger LOG = LoggerFactory.getLogger(PublishHandler.class);

    /**
     * The prefix of the topic names on which a Mosquitto bridge reports its state whenever it connects. The edge
     * acknowledges and discards these messages, without counting them as dropped.
     */
    private static final String BRIDGE_STATE = "$SYS/broker/connection/";

    private static final CompletableFuture<Void> DONE = completedFuture(null);

    /** The size of the largest payload that a rule reads on an event loop. Reading 2 MB can take 0.4 s. */
    private static final int MAX_INLINE_BYTES = 16 << 10;

    private record Packet(int id, ApplicationMessage message, int bytes) {}

    /** Writes the record of a message that is no duplicate. */
    private interface FirstWrite {
        CompletableFuture<Void> run() throws RefusedException;
    }

    private final Client client;
    private final ClientTransport transport;
    private final PublicationReader reader;
    private final Publishing publishing;
    private final ReceivedPublishes received;
    private final ConnectionLocation location;
    private final PublishQuota quota;
    private final DerivedPublications derived;
    private final Function<Geofence.OfEntity, CompletableFuture<Polygons>> areas;
    private final Executor pool;
    private final Refusals refusals;

    /**
     * @param areas looks up the area of an entity, as {@link EntityAreas#of} does
     * @param pool runs the work that would delay the other clients of an event loop
     */
    PublishHandler(
            Client client,
            ClientTransport transport,
            PublicationReader reader,
            Publishing publishing,
            ReceivedPublishes received,
            ConnectionLocation location,
            PublishQuota quota,
            DerivedPublications derived,
            Function<Geofence.OfEntity, CompletableFuture<Polygons>> areas,
            Executor pool,
            Refusals refusals) {
        this.client = client;
        this.transport = transport;
        this.reader = reader;
        this.publishing = publishing;
        this.received = received;
        this.location = location;
        this.quota = quota;
        this.derived = derived;
        this.areas = areas;
        this.pool = pool;
        this.refusals = refusals;
    }

    @Override
    public CompletableFuture<List<PreparedRecord>> prepare(int packetId, ApplicationMessage message, int packetBytes) {
        var packet = new Packet(packetId, message, packetBytes);
        if (message.topic().startsWith(BRIDGE_STATE)) {
            return completedFuture(List.of(new PreparedRecord(packetBytes, /* isReplayed= */ false, () -> DONE)));
        }
        if (message.topic().equals(ConnectionLocation.TOPIC)) {
            return completedFuture(unpublished(packet, () -> reportLocation(message)));
        }
        try {
            PublishRule.Match rule = reader.matchRule(client, message);
            CompletableFuture<List<PreparedRecord>> records = prepare(packet, rule);
            CompletableFuture<Void> loaded = loadLocations(message, rule);
            return loaded.isDone() ? records : loaded.thenCompose(done -> records);
        } catch (RefusedException | RuntimeException | LinkageError e) {
            return completedFuture(refused(packet, e));
        }
    }

    /** Loads what is needed to locate a message, so that even the first one after the edge's start is right. */
    private CompletableFuture<Void> loadLocations(ApplicationMessage message, PublishRule.@Nullable Match rule) {
        Optional<String> named = message.properties().first(reader.names().entity());
        PublishRule.Match byRule = rule != null && (rule.isAboutEntity() || rule.derives()) ? rule : null;
        CompletableFuture<Void> loaded = (named.isEmpty() && byRule == null)
                        || message.properties().first(reader.names().location()).isPresent()
                ? DONE
                : location.loadOwnPositions(
                        named.isPresent() || (byRule != null && !byRule.locatesClient()), mayBePoint(named, byRule));
        return rule != null && rule.locatesClient() && !rule.readsLocation()
                ? location.loadEntities(rule.entityPrefix()).thenCompose(done -> loaded)
                : loaded;
    }

    /** Returns whether the named entity, or any entity that the rule can give, may be a point of the world model. */
    private boolean mayBePoint(Optional<String> named, PublishRule.@Nullable Match rule) {
        return named.map(publishing.points()::of).isPresent()
                || (rule != null && publishing.points().hasPrefix(rule.entityPrefix()));
    }

    private CompletableFuture<List<PreparedRecord>> prepare(Packet packet, PublishRule.@Nullable Match rule)
            throws RefusedException {
        ApplicationMessage message = packet.message();
        Optional<Geofence.OfEntity> entity =
                message.properties().first(reader.names().geofence()).flatMap(MessageFences::entityIn);
        boolean needsArea = entity.isPresent() && (rule == null || !rule.derives());
        if (needsArea && PublicationReader.hasGrantOn(client, message.topic())) {
            reader.checkMayAddress(client, entity.get());
            return areas.apply(entity.get())
                    .handleAsync(
                            (area, failure) -> failure == null ? records(packet, rule, area) : refused(packet, failure),
                            pool);
        }
        if (rule != null && (rule.splits() || message.payload().remaining() > MAX_INLINE_BYTES)) {
            return CompletableFuture.supplyAsync(() -> records(packet, rule, /* area= */ null), pool);
        }
        return completedFuture(records(packet, rule, /* area= */ null));
    }

    /** Returns the records of a message, or one record that refuses it. Runs on any thread. */
    private List<PreparedRecord> records(Packet packet, PublishRule.@Nullable Match rule, @Nullable Polygons area) {
        try {
            return read(packet, rule, area == null ? null : quota.encodeArea(area));
        } catch (RefusedException | RuntimeException | LinkageError e) {
            return refused(packet, e);
        }
    }

    private List<PreparedRecord> read(Packet packet, PublishRule.@Nullable Match rule, @Nullable String encodedArea)
            throws RefusedException {
        ApplicationMessage message = packet.message();
        if (rule != null && !rule.derives()) {
            // The match keeps what it has read.
            var _ = quota.applyRule(message, rule::metadata);
        }
        // A client without a grant must not use up the replay permits of others.
        boolean isReplayed = Placement.isReplayed(message.properties(), reader.names())
                && PublicationReader.hasGrantOn(client, message.topic());
        // With an area, the record can be a thousand times as large as the PUBLISH.
        var own = new PreparedRecord(
                packet.bytes() + (encodedArea == null ? 0 : encodedArea.length()),
                isReplayed,
                () -> writeOnce(packet, () -> publish(packet, rule, encodedArea)));
        if (rule == null || !rule.derives()) {
            return List.of(own);
        }
        // A duplicate of QoS 2 is derived again, because the first attempt may have ended before it was complete.
        List<PreparedRecord> records = new ArrayList<>(List.of(own));
        records.addAll(derived.prepare(
                client,
                transport,
                message,
                rule,
                quota,
                isReplayed,
                one -> reader.isForbidden(client, one),
                (one, read) -> publishDerived(one, read, rule)));
        return records;
    }

    private List<PreparedRecord> refused(Packet packet, Throwable failure) {
        RefusedException refusal = toRefusal(failure);
        return unpublished(packet, () -> {
            throw refusal;
        });
    }

    private List<PreparedRecord> unpublished(Packet packet, FirstWrite effect) {
        return List.of(new PreparedRecord(packet.bytes(), /* isReplayed= */ false, () -> writeOnce(packet, effect)));
    }

    /** Runs the write, unless the PUBLISH is a duplicate of QoS 2. The result is then that of the original's write. */
    private CompletableFuture<Void> writeOnce(Packet packet, FirstWrite write) {
        ApplicationMessage message = packet.message();
        try {
            if (message.qos() < 2) {
                return write.run();
            }
            received.forgetIfReused(packet.id(), message.checksum());
            Optional<CompletableFuture<Void>> original = received.duplicate(packet.id());
            return original.isPresent() ? original.get() : write.run();
        } catch (RefusedException | RuntimeException | LinkageError e) {
            return refuse(message.qos(), toRefusal(e));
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

    private CompletableFuture<Void> publish(Packet packet, PublishRule.@Nullable Match rule, @Nullable String area)
            throws RefusedException {
        Optional<Authorized> clearing = reader.clearingOfEntities(client, packet.message(), rule);
        if (clearing.isPresent()) {
            return clearEntities(packet.id(), clearing.get());
        }
        Authorized authorized = reader.applyRuleAndAuthorize(client, packet.message(), rule);
        return place(authorized, rule, area, publication -> {
            publishing.checkRetained(client.chargedUser(), authorized.key(), publication);
            return write(
                    packet.id(), packet.message(), authorized.key(), publication, replacedBy(authorized, publication));
        });
    }

    /** Writes the empty message for each entity that it clears, and succeeds even if there is none. */
    private CompletableFuture<Void> clearEntities(int packetId, Authorized clearing) throws RefusedException {
        publishing.checkAvailable(clearing.message().qos());
        Publication empty = reader.record(clearing, new Placement(null, /* byRule= */ false, null));
        List<RetainedKey> keys = replacedBy(clearing, empty);
        return keys.isEmpty() || publishing.isOutdatedReplay(keys.get(0).entity(), empty, keys)
                ? DONE
                : write(packetId, clearing.message(), keys.get(0).entity(), empty, keys.subList(1, keys.size()));
    }

    /** Publishes a derived message. If the retained memory is full, the message is delivered but not retained. */
    private CompletableFuture<Void> publishDerived(
            ApplicationMessage message, Metadata metadata, PublishRule.Match rule) throws RefusedException {
        Authorized authorized = reader.datedLikeFirstCopy(reader.authorize(client, message, metadata));
        String key = authorized.key();
        boolean hasEnded =
                !message.payload().hasRemaining() && metadata.expires().isPresent();
        if (hasEnded && !publishing.clearing().isRetained(new RetainedKey(message.topic(), key))) {
            // A feed can list an ended item for a long time, and only its first appearance clears anything.
            return DONE;
        }
        return place(
                authorized,
                rule,
                /* area= */ null,
                publication -> {
                    Publication fitting = publishing.retainedIfItFits(client.chargedUser(), key, publication);
                    return write(0, message, key, fitting, replacedBy(authorized, fitting));
                });
    }

    /** An empty message can search all retained messages of its topic name, so that is charged to the CPU quota. */
    private List<RetainedKey> replacedBy(Authorized authorized, Publication publication) throws RefusedException {
        if (!publication.getRetain()) {
            return List.of();
        }
        return publication.getPayload().hasRemaining()
                ? reader.replacedBy(authorized, publication)
                : quota.applyRule(authorized.message(), () -> reader.replacedBy(authorized, publication));
    }

    private interface Write {
        CompletableFuture<Void> of(Publication publication) throws RefusedException;
    }

    /**
     * Gives a message its location and writes it. If the location is that of the publisher, the client moves too.
     *
     * @param area the encoded area if the message's geofence is an entity; otherwise null
     */
    private CompletableFuture<Void> place(
            Authorized authorized, PublishRule.@Nullable Match rule, @Nullable String area, Write write)
            throws RefusedException {
        if (!authorized.isReplayed()) {
            location.recordEntity(authorized.key());
        }
        publishing.checkAvailable(authorized.message().qos());
        Optional<String> geofence =
                authorized.message().properties().first(reader.names().geofence());
        if (geofence.isPresent() && area == null) {
            quota.parseGeofence(geofence.get());
        }
        Placement own = reader.placement(authorized, area);
        ReportedLocation position = own.location();
        boolean isEntity = rule != null && rule.locatesClient() && authorized.isAboutEntityOfRule();
        CompletableFuture<Void> followed = rule != null && isEntity && !isCurrent(position)
                ? location.followEntity(authorized.key(), rule.entityPrefix(), reader.stillAuthorized(authorized))
                : DONE;
        Publication publication = reader.record(
                authorized, position == null ? own.withFallbackLocation(fallbackLocation(authorized, isEntity)) : own);
        CompletableFuture<Void> stored =
                authorized.isReplayed() ? writeReplayed(authorized, publication, write) : write.of(publication);
        if (position != null && Keys.isEntity(authorized.key())) {
            publishing.places().noteFix(authorized.key(), publication);
        }
        if (position == null || !(isEntity || authorized.isAboutPublisher())) {
            return followed.isDone() ? stored : stored.thenCompose(done -> followed);
        }
        CompletableFuture<Void> moved = isEntity
                ? location.moveWithEntity(authorized.key(), position, publication.getEventTime())
                : location.move(position);
        return stored.thenCompose(done -> followed).thenCompose(done -> moved);
    }

    /** Writes a replayed message, but without RETAIN if it would replace a newer live message. */
    private CompletableFuture<Void> writeReplayed(Authorized authorized, Publication publication, Write write)
            throws RefusedException {
        if (!publishing.isOutdatedReplay(authorized.key(), publication, replacedBy(authorized, publication))) {
            return write.of(publication);
        }
        // Subscribers would take an empty message for the clearing of the newer message.
        return publication.getPayload().hasRemaining()
                ? write.of(Publication.newBuilder(publication).setRetain(false).build())
                : DONE;
    }

    /** A current position needs no lookup, which spares the edges of a fleet from reading the latest state. */
    private boolean isCurrent(@Nullable ReportedLocation position) {
        long now = reader.now();
        return position != null && position.time().orElse(now) >= now - MessageTime.MAX_AHEAD;
    }

    /**
     * Returns the location for a message that has none of its own: the place of its entity if that is a point of the
     * world model, or else the client's location, or else null.
     *
     * <p>A replayed message never gets the client's location. Nor does a message whose position a publish rule has
     * rejected, because a vehicle would seem to jump there whenever it loses its GPS fix.
     *
     * @param isEntity whether the client is the entity. Its location then comes first, so that it moves the entity.
     */
    private @Nullable ReportedLocation fallbackLocation(Authorized authorized, boolean isEntity) {
        boolean isDated = authorized.ofRule().time().isPresent()
                || authorized
                        .message()
                        .properties()
                        .first(reader.names().eventTime())
                        .isPresent();
        ReportedLocation ofClient =
                authorized.isReplayed() || authorized.ofRule().hasRejectedPosition()
                        ? null
                        : location.forMessage(authorized.key(), isDated, isEntity);
        if (!Keys.isEntity(authorized.key()) || (ofClient != null && isEntity && location.mayFollowEntity())) {
            return ofClient;
        }
        ReportedLocation place = publishing.places().of(authorized.key(), authorized.isReplayed());
        if (place != null || ofClient == null) {
            return place;
        }
        // A road stays where it is when somebody reports about it.
        return publishing.points().hasGeometry(authorized.key()) ? ofClient.asNoFix() : ofClient;
    }

    private CompletableFuture<Void> write(
            int packetId, ApplicationMessage message, String key, Publication publication, List<RetainedKey> replaced) {
        int qos = publication.getQos();
        String user = client.chargedUser();
        CompletableFuture<Void> stored = qos == 2
                ? publishing.writeOnce(user, received, packetId, message.checksum(), key, publication, replaced)
                : publishing
                        .clearing()
                        .clear(user, replaced, publication, publishing.write(user, qos, key, publication));
        var _ = stored.whenComplete((done, failure) -> {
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
            return DONE;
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

    private CompletableFuture<Void> refuse(int qos, RefusedException refusal) {
        refusals.countPublish(client, qos, refusal);
        if (qos == 0 && refusal.reason() == Reason.TOO_COSTLY) {
            transport.disconnect(refusal.reason().code(), refusal.getMessage());
        }
        return CompletableFuture.failedFuture(refusal);
    }

    @Override
    public CompletableFuture<Void> replayPermit() {
        return publishing.replayPermit();
    }

    @Override
    public void dropped(int records) {
        refusals.countDroppedAtClose(records);
    }

    @Override
    public CompletableFuture<Void> released(int packetId) {
        return received.release(packetId);
    }
}
