package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.hivemq.internal.PublishIntake;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides on the PUBLISH packets of one connection. Those with an entity or on a bridged topic go to Kafka, and the
 * rest stays with HiveMQ. Runs on the connection's event loop.
 */
final class InboundPublishes implements PublishIntake {

    private static final Logger LOG = LoggerFactory.getLogger(InboundPublishes.class);
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final EdgeRuntime runtime;
    private final Security security;
    private final Publishing publishing;
    private final Connection connection;
    private final ReceivedPublishes received;
    private final PublicationRecords records;

    InboundPublishes(
            EdgeRuntime runtime,
            Security security,
            Publishing publishing,
            Connection connection,
            ReceivedPublishes received) {
        this.runtime = runtime;
        this.security = security;
        this.publishing = publishing;
        this.connection = connection;
        this.received = received;
        this.records = new PublicationRecords(runtime);
    }

    @Override
    public Outcome received(PublishPacket publish) {
        try {
            Optional<CompletableFuture<Void>> duplicate =
                    publish.getQos() == Qos.EXACTLY_ONCE ? received.duplicate(publish.getPacketId()) : Optional.empty();
            return duplicate.isPresent() ? new Taken(duplicate.get()) : decide(publish);
        } catch (RuntimeException | LinkageError e) {
            LOG.error("Failed to process a PUBLISH from client {}", connection.client, e);
            return refuse(
                    publish,
                    new PublishRules.Refuse(PublishRules.Reason.BUG, ReasonCode.UNSPECIFIED_ERROR, "internal error"));
        }
    }

    private Outcome decide(PublishPacket publish) {
        String topic = publish.getTopic();
        List<String> entities = PublicationRecords.entities(publish);
        boolean hasReserved = records.countReserved(publish);
        if (topic.startsWith("$")) {
            // HiveMQ disconnects the client
            runtime.metrics().refused("publish", "dollar_topic");
            return new ToBroker(List.of());
        }
        if (!entities.isEmpty()) {
            PublishRules.Decision decision = publishing
                    .rules()
                    .decide(
                            PublicationRecords.facts(publish, entities),
                            entity -> isPermitted(publish)
                                    && security.mayPublish(connection.acl(), topic, Optional.of(entity)));
            return decision instanceof PublishRules.Accept accepted
                    ? write(publish, accepted.entity().value())
                    : refuse(publish, (PublishRules.Refuse) decision);
        }
        if (!security.mayPublish(connection.acl(), topic, Optional.empty())) {
            return refuse(publish, PublishRules.notAuthorized(topic, Optional.empty()));
        }
        if (publishing.isBridged(topic) && isPermitted(publish)) {
            // what is retained here alone would stay beside what other edges retain
            if (publish.getQos() != Qos.AT_MOST_ONCE || publish.getRetain() || !publishing.isKafkaDown()) {
                return publishing
                        .rules()
                        .checkBridged(PublicationRecords.facts(publish, List.of()))
                        .map(refused -> refuse(publish, refused))
                        .orElseGet(() -> write(publish, Keys.withoutEntity(topic)));
            }
            runtime.metrics().dropped(DropReason.NOT_BRIDGED, 0);
        }
        if (publish.getQos() == Qos.EXACTLY_ONCE) {
            received.acceptForBroker(publish.getPacketId());
        }
        return new ToBroker(hasReserved ? PublicationRecords.RESERVED : List.of());
    }

    /** By another extension's permissions. HiveMQ checks those itself for what it delivers itself. */
    private boolean isPermitted(PublishPacket publish) {
        return connection.mayPublish(publish.getTopic(), publish.getQos().getQosNumber(), publish.getRetain());
    }

    private Outcome write(PublishPacket publish, String key) {
        int qos = publish.getQos().getQosNumber();
        Publication publication = records.of(publish, PublicationRecords.newId(), connection.client);
        CompletableFuture<Void> stored = qos == 2
                ? publishing.writeOnce(received, publish.getPacketId(), key, publication)
                : publishing.write(qos, key, publication);
        var unused = stored.whenComplete((done, failure) -> {
            // one that is cancelled is sent again, to the edge that has taken its session over
            if (failure == null || !(failure.getCause() instanceof CancellationException)) {
                publishing.count(qos, failure == null);
            }
        });
        return new Taken(stored);
    }

    private Outcome refuse(PublishPacket publish, PublishRules.Refuse why) {
        runtime.metrics().refused("publish", why.reason().name());
        if (why.code() == ReasonCode.NOT_AUTHORIZED) {
            connection.denied(security.audit(), "publish", "not_authorized", why.text());
        }
        if (publish.getQos() == Qos.AT_MOST_ONCE) {
            runtime.metrics().dropped(DropReason.REFUSED, 0);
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
