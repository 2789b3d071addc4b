package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.interceptor.puback.PubackOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.puback.parameter.PubackOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.puback.parameter.PubackOutboundOutput;
import com.hivemq.extension.sdk.api.interceptor.publish.PublishInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.publish.parameter.PublishInboundInput;
import com.hivemq.extension.sdk.api.interceptor.publish.parameter.PublishInboundOutput;
import com.hivemq.extension.sdk.api.interceptor.pubrec.PubrecOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.pubrec.parameter.PubrecOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.pubrec.parameter.PubrecOutboundOutput;
import com.hivemq.extension.sdk.api.interceptor.pubrel.PubrelInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.pubrel.parameter.PubrelInboundInput;
import com.hivemq.extension.sdk.api.interceptor.pubrel.parameter.PubrelInboundOutput;
import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.packets.publish.AckReasonCode;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the PUBLISHes of one client. The inbound interceptor decides and returns at once, so that the client can send
 * many in a row; the interceptor of the outgoing acknowledgement holds it until Kafka has the publication. A held
 * acknowledgement can no longer become an error, and HiveMQ sends success when holding it times out: so if Kafka fails,
 * the client is disconnected, well before that. All exceptions are caught, because HiveMQ would answer them with
 * success, too.
 */
final class PublishGate
        implements PublishInboundInterceptor,
                PubackOutboundInterceptor,
                PubrecOutboundInterceptor,
                PubrelInboundInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(PublishGate.class);
    private static final int UNSPECIFIED_ERROR = 0x80;
    private static final int NOT_AUTHORIZED = 0x87;
    private static final int TOPIC_NAME_INVALID = 0x90;
    private static final int QUOTA_EXCEEDED = 0x97;

    private final Bridge bridge;
    private final BrokerServices broker;
    private final Connection connection;
    private final Permissions permissions;
    private final PublicationRecords records;
    private final HeldPubrecs heldPubrecs;
    private final Optional<IntConsumer> forget;

    /**
     * @param forget makes HiveMQ forget the packet id of a QoS 2 PUBLISH before it does anything else for the
     *     connection; empty if that is not possible
     */
    PublishGate(
            Bridge bridge,
            BrokerServices broker,
            Connection connection,
            Permissions permissions,
            HeldPubrecs heldPubrecs,
            Optional<IntConsumer> forget) {
        this.forget = forget;
        this.bridge = bridge;
        this.broker = broker;
        this.connection = connection;
        this.permissions = permissions;
        this.heldPubrecs = heldPubrecs;
        this.records = new PublicationRecords(bridge.edge(), bridge.names());
    }

    @Override
    public void onInboundPublish(PublishInboundInput input, PublishInboundOutput output) {
        PublishPacket publish = input.getPublishPacket();
        if (publish.getQos() == Qos.AT_LEAST_ONCE && connection.isGivenUp()) {
            output.preventPublishDelivery();
            return;
        }
        try {
            if (publish.getQos() == Qos.EXACTLY_ONCE) {
                if (heldPubrecs.isTaken(connection.client, publish.getPacketId())) {
                    output.preventPublishDelivery();
                    return;
                }
                hold(publish, CompletableFuture.completedFuture(null));
            }
            List<String> entities = List.of();
            if (!publish.getUserProperties().isEmpty()) {
                entities =
                        publish.getUserProperties().getAllForName(bridge.names().entity());
                bridge.strip(output.getPublishPacket().getUserProperties());
            }
            // HiveMQ itself refuses topics that begin with '$': leave those to it.
            if (publish.getTopic().startsWith("$")) {
                bridge.metrics().refused("publish", "dollar_topic");
                forget(publish, new Refusal(TOPIC_NAME_INVALID, "topics that begin with '$' are the broker's"));
                return;
            }
            if (!entities.isEmpty()) {
                spatial(publish, entities, output);
            } else if (!isGranted(publish, Optional.empty())) {
                refuse(publish, output, PublishRules.notAuthorized(publish.getTopic(), Optional.empty()));
            } else if (bridge.carried().matches(publish.getTopic())) {
                carry(publish, output);
            }
        } catch (RuntimeException | Error e) {
            // errors too, such as a class that is missing: HiveMQ would never answer
            LOG.error("PUBLISH of {} failed", connection.client, e);
            refuse(publish, output, "BUG", UNSPECIFIED_ERROR, false, "internal error");
        }
    }

    /**
     * Carries a message to the other edges. HiveMQ hands it to its own clients as usual; it is acknowledged when Kafka
     * has it, too.
     */
    private void carry(PublishPacket publish, PublishInboundOutput output) {
        int qos = publish.getQos().getQosNumber();
        if (!permissions.mayPublish(publish.getTopic(), qos, publish.getRetain())) {
            // HiveMQ refuses it
            return;
        }
        Optional<PublishRules.Refuse> refused = bridge.rules()
                .carried(
                        qos,
                        publish.getPayload().map(ByteBuffer::remaining).orElse(0),
                        PublicationRecords.bytesBesidesPayload(publish),
                        PublicationRecords.noRoomToRetain(publish, bridge),
                        bridge.kafkaDown().getAsBoolean());
        if (refused.isPresent()) {
            refuse(publish, output, refused.get());
            return;
        }
        CompletableFuture<Void> stored = bridge.messages()
                .write(
                        qos,
                        records.of(
                                publish,
                                connection.client,
                                output.getPublishPacket().getUserProperties(),
                                bridge.clock().millis()));
        hold(publish, stored);
        var unused = stored.handle((ok, failure) -> {
            if (failure == null) {
                bridge.metrics().carried("out");
            } else {
                bridge.metrics().dropped("not_carried", qos);
            }
            return failure == null;
        });
    }

    /** Whether the security file allows it. HiveMQ checks its own permissions for what it hands out itself. */
    private boolean isGranted(PublishPacket publish, Optional<EntityId> entity) {
        return bridge.access().isEmpty()
                || connection
                        .rights()
                        .map(rights -> rights.mayPublish(publish.getTopic(), entity, bridge.places()))
                        .orElse(false);
    }

    private void spatial(PublishPacket publish, List<String> entities, PublishInboundOutput output) {
        int qos = publish.getQos().getQosNumber();
        PublishRules.Decision decision = bridge.rules()
                .decide(new PublishRules.Facts(
                        publish.getTopic(),
                        qos,
                        PublicationRecords.noRoomToRetain(publish, entities.get(0), bridge),
                        publish.getPayload().map(ByteBuffer::remaining).orElse(0),
                        PublicationRecords.bytesBesidesPayload(publish),
                        entities,
                        entity -> permissions.mayPublish(publish.getTopic(), qos, publish.getRetain())
                                && isGranted(publish, Optional.of(entity)),
                        bridge.kafkaDown().getAsBoolean()));
        if (decision instanceof PublishRules.Refuse refused) {
            refuse(publish, output, refused);
        } else if (decision instanceof PublishRules.Take taken) {
            take(publish, taken.entity(), output);
        }
    }

    private void take(PublishPacket publish, EntityId entity, PublishInboundOutput output) {
        int qos = publish.getQos().getQosNumber();
        byte[] record = Framing.encode(records.of(
                publish,
                idOf(publish),
                connection.client,
                output.getPublishPacket().getUserProperties().asList(),
                bridge.clock().millis()));
        CompletableFuture<Void> stored = publish.getRetain()
                ? bridge.retained().write(qos, entity, record, publish.getTopic(), PublicationRecords.isEmpty(publish))
                : switch (publish.getQos()) {
                    case AT_MOST_ONCE -> bridge.writer().writeQos0(entity, record);
                    case AT_LEAST_ONCE -> bridge.writer().write(entity, record);
                    case EXACTLY_ONCE -> bridge.writer().writeUntilStored(entity, record);
                };
        hold(publish, stored);
        output.preventPublishDelivery();
        count(stored, qos);
    }

    /** A new id, unless this is a QoS 2 PUBLISH that an earlier process has taken from the session. */
    private String idOf(PublishPacket publish) {
        String fresh = PublicationRecords.newId();
        return bridge.unreleased()
                .filter(ids -> publish.getQos() == Qos.EXACTLY_ONCE)
                .map(ids ->
                        ids.idOf(connection.client, publish.getPacketId(), PublicationRecords.checksum(publish), fresh))
                .orElse(fresh);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are handled
    private void count(CompletableFuture<Void> stored, int qos) {
        stored.whenComplete((ok, failure) -> {
            if (failure == null) {
                bridge.metrics().published(qos);
            } else {
                bridge.metrics().dropped("kafka", qos);
            }
        });
    }

    /** Makes the acknowledgement of the PUBLISH wait for this. */
    private void hold(PublishPacket publish, CompletableFuture<Void> stored) {
        switch (publish.getQos()) {
            case AT_MOST_ONCE -> {}
            case AT_LEAST_ONCE -> connection.held.put(publish.getPacketId(), stored);
            case EXACTLY_ONCE -> heldPubrecs.hold(connection.client, publish.getPacketId(), stored);
        }
    }

    private void refuse(PublishPacket publish, PublishInboundOutput output, PublishRules.Refuse why) {
        refuse(publish, output, why.reason().name(), why.code(), why.disconnects(), why.text());
    }

    private void refuse(
            PublishPacket publish,
            PublishInboundOutput output,
            String reason,
            int code,
            boolean disconnects,
            String text) {
        int qos = publish.getQos().getQosNumber();
        bridge.metrics().refused("publish", reason);
        if (code == NOT_AUTHORIZED) {
            bridge.audit()
                    .denied(
                            "publish",
                            connection.client,
                            connection.user(),
                            connection.address,
                            "not_authorized",
                            text);
        }
        Refusal refusal = new Refusal(code, text);
        forget(publish, refusal);
        if (qos == 0) {
            bridge.metrics().dropped("refused", 0);
            output.preventPublishDelivery();
        } else if (disconnects || (qos == 2 && forget.isEmpty())) {
            hold(publish, CompletableFuture.failedFuture(refusal));
            output.preventPublishDelivery();
        } else {
            output.preventPublishDelivery(ReasonCodes.ack(code), text);
        }
    }

    /**
     * Makes HiveMQ forget the packet id of a QoS 2 PUBLISH that is refused. HiveMQ notes the id before anybody can
     * refuse, and would answer the next PUBLISH with that id by a success, without asking the edge. If the connection
     * has ended by now, the next one is refused like this one, and the one after that is taken.
     */
    private void forget(PublishPacket publish, Refusal why) {
        if (publish.getQos() == Qos.EXACTLY_ONCE) {
            hold(publish, CompletableFuture.failedFuture(why));
            forget.ifPresent(now -> now.accept(publish.getPacketId()));
        }
    }

    @Override
    public void onOutboundPuback(PubackOutboundInput input, PubackOutboundOutput output) {
        CompletableFuture<Void> stored =
                connection.held.remove(input.getPubackPacket().getPacketIdentifier());
        if (stored != null && !isError(input.getPubackPacket().getReasonCode()) && !succeeded(stored)) {
            hold(stored, output.async(beyondTimeout()));
        }
    }

    @Override
    public void onOutboundPubrec(PubrecOutboundInput input, PubrecOutboundOutput output) {
        int packetId = input.getPubrecPacket().getPacketIdentifier();
        Optional<CompletableFuture<Void>> stored = heldPubrecs.of(connection.client, packetId);
        if (isError(input.getPubrecPacket().getReasonCode())) {
            // after an error the client is done with the packet id, whoever refuses; if HiveMQ does, it ends the
            // connection
            bridge.unreleased().ifPresent(ids -> ids.released(connection.client, packetId));
            if (stored.filter(PublishGate::succeeded).isPresent()) {
                String why = input.getPubrecPacket().getReasonString().orElse("refused");
                heldPubrecs.hold(
                        connection.client,
                        packetId,
                        CompletableFuture.failedFuture(new Refusal(UNSPECIFIED_ERROR, why)));
            }
            forget(packetId);
        } else if (stored.isEmpty()) {
            // nobody has taken this PUBLISH, and HiveMQ forgets its packet id only together with the session
            bridge.metrics().refused("publish", "stale_packet_id");
            Async<?> held = output.async(beyondTimeout());
            broker.endSession(connection.client).whenComplete((done, error) -> held.resume());
        } else if (!succeeded(stored.get())) {
            if (stored.get().isCompletedExceptionally()) {
                forget(packetId);
            }
            hold(stored.get(), output.async(beyondTimeout()));
        }
    }

    /** That nobody here has subscribed is no error: somebody may have on another edge. */
    private static boolean isError(AckReasonCode code) {
        return code != AckReasonCode.SUCCESS && code != AckReasonCode.NO_MATCHING_SUBSCRIBERS;
    }

    /**
     * Makes HiveMQ forget a packet id. If that is not possible, the next PUBLISH with that id ends the session, and the
     * note with it.
     */
    private void forget(int packetId) {
        forget.ifPresentOrElse(now -> now.accept(packetId), () -> heldPubrecs.released(connection.client, packetId));
    }

    @Override
    public void onInboundPubrel(PubrelInboundInput input, PubrelInboundOutput output) {
        heldPubrecs.released(connection.client, input.getPubrelPacket().getPacketIdentifier());
    }

    private static boolean succeeded(CompletableFuture<Void> stored) {
        return stored.isDone() && !stored.isCompletedExceptionally();
    }

    private Duration beyondTimeout() {
        return bridge.publishTimeout().multipliedBy(2).plusSeconds(30);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are handled
    private void hold(CompletableFuture<Void> stored, Async<?> held) {
        if (connection.isGivenUp()) {
            // it has ended, and the client may be back already
            held.resume();
            return;
        }
        stored.copy()
                .orTimeout(bridge.publishTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((ok, failure) -> {
                    if (failure == null) {
                        held.resume();
                        return;
                    }
                    connection.giveUp();
                    Refusal refusal = refusal(failure);
                    // Resuming sends the success, so the connection has to be closed before that.
                    broker.disconnect(connection.client, refusal.code(), refusal.text())
                            .whenComplete((done, error) -> held.resume());
                });
    }

    private static Refusal refusal(Throwable failure) {
        Throwable cause = failure.getCause();
        Throwable why = failure instanceof CompletionException && cause != null ? cause : failure;
        return why instanceof Refusal refusal
                ? refusal
                : new Refusal(QUOTA_EXCEEDED, "Kafka has not acknowledged the PUBLISH: " + brief(why));
    }

    private static String brief(Throwable failure) {
        return failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
    }
}
