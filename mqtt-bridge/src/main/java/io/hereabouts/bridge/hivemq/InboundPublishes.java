package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.PublishRule;
import io.hereabouts.bridge.hivemq.internal.PublishIntake;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides on the PUBLISH packets of one connection. Those with an entity, a location or a geofence, or on a bridged
 * topic, go to Kafka, and the rest stays with HiveMQ. Runs on the connection's event loop.
 */
final class InboundPublishes implements PublishIntake {

    private static final Logger LOG = LoggerFactory.getLogger(InboundPublishes.class);
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    // The allowance for parsing a geofence. An ordinary polygon takes a small part of it.
    static final long NANOS_PER_GEOFENCE = 200_000;
    static final long NANOS_PER_CHARACTER = 1_000;

    private final EdgeRuntime runtime;
    private final Security security;
    private final Publishing publishing;
    private final Devices devices;
    private final Connection connection;
    private final ReceivedPublishes received;
    private final PublicationRecords records;
    private final ConnectionLocation location;
    private final CpuQuotas.Quota quota;

    /** Once true, its located messages are keyed by topic name as retained ones are, to stay in order with them. */
    private boolean retains;

    InboundPublishes(
            SessionConnection.Shared edge,
            Connection connection,
            ReceivedPublishes received,
            ConnectionLocation location) {
        this.location = location;
        this.runtime = edge.runtime();
        this.security = edge.security();
        this.publishing = edge.publishing();
        this.devices = edge.devices();
        this.connection = connection;
        this.quota = connection.openQuota();
        this.received = received;
        this.records = new PublicationRecords(runtime);
    }

    @Override
    public Outcome received(PublishPacket publish) {
        try {
            Optional<CompletableFuture<Void>> duplicate =
                    publish.getQos() == Qos.EXACTLY_ONCE ? received.duplicate(publish.getPacketId()) : Optional.empty();
            return duplicate.isPresent() ? new Taken(duplicate.get()) : decide(publish);
        } catch (RefusedException e) {
            return refuse(publish, e.refusal);
        } catch (RuntimeException | LinkageError e) {
            LOG.error("Failed to process a PUBLISH from client {}", connection.client, e);
            return refuse(
                    publish,
                    new PublishRules.Refuse(PublishRules.Reason.BUG, ReasonCode.UNSPECIFIED_ERROR, "internal error"));
        }
    }

    private Outcome decide(PublishPacket publish) throws RefusedException {
        String topic = publish.getTopic();
        boolean hasReserved = records.countReserved(publish);
        if (topic.startsWith("$") && connection.isMqtt3) {
            throw RefusedException.invalid(
                    PublishRules.Reason.DOLLAR_TOPIC, "nobody may publish to topics that begin with '$'");
        }
        if (topic.startsWith("$")) {
            // HiveMQ disconnects the client
            runtime.metrics().refused("publish", PublishRules.Reason.DOLLAR_TOPIC.name());
            return new ToBroker(List.of(), DONE);
        }
        if (topic.equals(ConnectionLocation.TOPIC)) {
            return report(publish);
        }
        RefusedException.throwIfPresent(PublishRules.checkTopicNames(topic, publish.getResponseTopic()));
        PublishRule.Match rule = PublicationRecords.rule(
                devices.current(), publish, connection.client, connection.user(), connection.acl());
        List<String> entities = records.entities(publish, rule);
        if (!entities.isEmpty()) {
            return aboutEntity(publish, entities, rule);
        }
        if (!security.mayPublish(connection.acl(), topic, Optional.empty())) {
            return refuse(publish, PublishRules.notAuthorized(topic, Optional.empty()));
        }
        Placement own = readPlacement(publish, rule);
        Placement placement = own.orAt(location.current());
        if (!placement.isEmpty()) {
            // a gateway does not move to a device whose id is missing
            return located(publish, placement, rule != null && rule.isAboutEntity() ? null : own.location());
        }
        if (publishing.isBridged(topic) && isPermitted(publish)) {
            // what is retained here alone would stay beside what other edges retain
            if (publish.getQos() != Qos.AT_MOST_ONCE || publish.getRetain() || !publishing.isKafkaDown()) {
                return publishing
                        .rules()
                        .checkBridged(PublicationRecords.facts(publish, List.of()))
                        .map(refused -> refuse(publish, refused))
                        .orElseGet(() -> take(publish, placement, Keys.withoutEntity(topic)));
            }
            runtime.metrics().dropped(DropReason.NOT_BRIDGED, 0);
        }
        if (publish.getQos() == Qos.EXACTLY_ONCE) {
            received.acceptForBroker(publish.getPacketId());
        }
        boolean isEmpty = !publish.getPayload().map(ByteBuffer::hasRemaining).orElse(false);
        return new ToBroker(
                hasReserved ? records.reserved : List.of(),
                publish.getRetain() && isPermitted(publish) ? publishing.retainedByBroker(topic, isEmpty) : DONE);
    }

    private Outcome aboutEntity(PublishPacket publish, List<String> entities, PublishRule.@Nullable Match rule)
            throws RefusedException {
        PublishRules.Decision decision = publishing
                .rules()
                .decide(
                        PublicationRecords.facts(publish, entities),
                        entity -> isPermitted(publish)
                                && security.mayPublish(connection.acl(), publish.getTopic(), Optional.of(entity)));
        if (!(decision instanceof PublishRules.Accept accepted)) {
            return refuse(publish, (PublishRules.Refuse) decision);
        }
        String entity = accepted.entity().value();
        Location ofEntity = publishing.points().of(entity);
        Placement placement = readPlacement(publish, rule)
                .orAt(ofEntity == null ? location.current() : new ReportedLocation(ofEntity));
        return take(publish, placement, entity);
    }

    private Placement readPlacement(PublishPacket publish, PublishRule.@Nullable Match rule) throws RefusedException {
        Optional<String> geofence =
                publish.getUserProperties().getFirst(runtime.config().names().geofence());
        Placement placement =
                geofence.isEmpty() ? records.placement(publish, rule) : readWithinQuota(publish, rule, geofence.get());
        if (placement.location() != null) {
            location.checkNotPinned();
        }
        return placement;
    }

    /** Every edge that gets the message parses its geofence again, so this quota protects those edges too. */
    private Placement readWithinQuota(PublishPacket publish, PublishRule.@Nullable Match rule, String geofence)
            throws RefusedException {
        quota.earn(NANOS_PER_GEOFENCE + NANOS_PER_CHARACTER * geofence.length());
        if (!quota.tryStart(0)) {
            String reason = runtime.config().names().geofence()
                    + ": the client's geofences take too long to read; send simpler ones, or fewer";
            if (publish.getQos() == Qos.AT_MOST_ONCE) {
                connection.disconnectAsTooCostly(reason);
            }
            throw new RefusedException(PublishRules.Reason.TOO_COSTLY, ReasonCode.QUOTA_EXCEEDED, reason);
        }
        try {
            return records.placement(publish, rule);
        } finally {
            quota.stop();
        }
    }

    private Outcome report(PublishPacket publish) throws RefusedException {
        ByteBuffer report = publish.getPayload()
                .filter(ByteBuffer::hasRemaining)
                .or(() -> publish.getUserProperties()
                        .getFirst(runtime.config().names().location())
                        .map(StandardCharsets.UTF_8::encode))
                .orElse(ByteBuffer.allocate(0));
        CompletableFuture<Void> moved = location.report(
                report,
                Placement.eventTime(
                        publish.getUserProperties(), runtime.config().names()),
                publish.getQos() != Qos.AT_MOST_ONCE);
        return new Taken(moved.exceptionally(failure -> {
            runtime.metrics().refused("publish", PublishRules.Reason.NOT_ACTIVE.name());
            throw new RefusedLaterException(
                    ReasonCode.QUOTA_EXCEEDED, "the client has moved, but its geofences are not active there yet");
        }));
    }

    /** @param reported the message's own location, which becomes the client's */
    private Outcome located(PublishPacket publish, Placement placement, @Nullable ReportedLocation reported) {
        String topic = publish.getTopic();
        Optional<PublishRules.Refuse> refused = isPermitted(publish)
                ? publishing.rules().checkLocated(PublicationRecords.facts(publish, List.of()))
                : Optional.of(PublishRules.notAuthorized(topic, Optional.empty()));
        if (refused.isPresent()) {
            return refuse(publish, refused.get());
        }
        // before the move, or what is published there next would seem to have an older location
        Publication publication = records.of(publish, placement, connection.client);
        refused = publishing.checkRetained(connection.chargedUser(), Keys.withoutEntity(topic), publication);
        if (refused.isPresent()) {
            return refuse(publish, refused.get());
        }
        CompletableFuture<Void> moved = reported == null ? DONE : location.move(reported, false);
        retains |= publish.getRetain();
        CompletableFuture<Void> stored = write(
                publish,
                publication,
                retains || publishing.isBridged(topic)
                        ? Keys.withoutEntity(topic)
                        : Keys.ofPublisher(connection.client));
        return new Taken(stored.thenCompose(done -> moved));
    }

    /** By another extension's permissions. HiveMQ checks those itself for what it delivers itself. */
    private boolean isPermitted(PublishPacket publish) {
        return connection.mayPublish(publish.getTopic(), publish.getQos().getQosNumber(), publish.getRetain());
    }

    private Outcome take(PublishPacket publish, Placement placement, String key) {
        Publication publication = records.of(publish, placement, connection.client);
        return publishing
                .checkRetained(connection.chargedUser(), key, publication)
                .map(full -> refuse(publish, full))
                .orElseGet(() -> new Taken(write(publish, publication, key)));
    }

    private CompletableFuture<Void> write(PublishPacket publish, Publication publication, String key) {
        int qos = publish.getQos().getQosNumber();
        CompletableFuture<Void> stored = qos == 2
                ? publishing.writeOnce(connection.chargedUser(), received, publish.getPacketId(), key, publication)
                : publishing.write(connection.chargedUser(), qos, key, publication);
        var unused = stored.whenComplete((done, failure) -> {
            // one that is cancelled is sent again, to the edge that has taken its session over
            if (failure == null || !(failure.getCause() instanceof CancellationException)) {
                publishing.count(qos, failure == null);
            }
        });
        return stored;
    }

    private Outcome refuse(PublishPacket publish, PublishRules.Refuse why) {
        boolean isAcknowledged = connection.isMqtt3 && why.code() != ReasonCode.QUOTA_EXCEEDED;
        runtime.metrics().refused("publish", why.reason().name());
        if (why.code() == ReasonCode.NOT_AUTHORIZED) {
            connection.denied(security.audit(), "publish", "not_authorized", why.text());
        } else if (isAcknowledged) {
            // the client does not learn of it
            connection.denied(security.audit(), "publish", why.reason().name().toLowerCase(Locale.ROOT), why.text());
        }
        if (publish.getQos() == Qos.AT_MOST_ONCE || isAcknowledged) {
            runtime.metrics().dropped(DropReason.REFUSED, publish.getQos().getQosNumber());
        }
        // an earlier run may have accepted it
        return new Refused(
                why.code(), why.text(), publish.getQos() == Qos.EXACTLY_ONCE ? released(publish.getPacketId()) : DONE);
    }

    @Override
    public CompletableFuture<Void> released(int packetId) {
        return received.release(packetId);
    }
}
