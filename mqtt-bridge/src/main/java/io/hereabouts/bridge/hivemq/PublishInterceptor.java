package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.client.ClientContext;
import com.hivemq.extension.sdk.api.interceptor.publish.PublishInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.publish.parameter.PublishInboundInput;
import com.hivemq.extension.sdk.api.interceptor.publish.parameter.PublishInboundOutput;
import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles PUBLISH packets. The inbound interceptor decides and returns at once, so that the client can pipeline its
 * messages; the interceptor of the outgoing acknowledgement holds it until Kafka has acknowledged the publication. A
 * held acknowledgement can no longer become an error, and HiveMQ sends success when holding it times out: so if Kafka
 * fails, the client is disconnected, well before that. All exceptions are caught, because HiveMQ would answer them with
 * success, too.
 */
final class PublishInterceptor implements ClientInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(PublishInterceptor.class);
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final EdgeRuntime runtime;
    private final Broker broker;
    private final Security security;
    private final Publishing publishing;
    private final PublicationRecords records;

    PublishInterceptor(EdgeRuntime runtime, Broker broker, Security security, Publishing publishing) {
        this.runtime = runtime;
        this.broker = broker;
        this.security = security;
        this.publishing = publishing;
        this.records = new PublicationRecords(runtime);
    }

    @Override
    public void install(Connection connection, ClientContext context, ClientPipeline pipeline) {
        HeldAcknowledgements acks =
                new HeldAcknowledgements(runtime, broker, publishing.pubrecs(), connection.client, pipeline);
        context.addPublishInboundInterceptor(new OfConnection(connection, acks));
        context.addPubackOutboundInterceptor(acks);
        context.addPubrecOutboundInterceptor(acks);
        context.addPubrelInboundInterceptor(acks);
    }

    private final class OfConnection implements PublishInboundInterceptor {
        private final Connection connection;
        private final HeldAcknowledgements acks;

        OfConnection(Connection connection, HeldAcknowledgements acks) {
            this.connection = connection;
            this.acks = acks;
        }

        @Override
        public void onInboundPublish(PublishInboundInput input, PublishInboundOutput output) {
            PublishPacket publish = input.getPublishPacket();
            try {
                if (acks.isIgnored(publish)) {
                    output.preventPublishDelivery();
                    return;
                }
                if (publish.getQos() == Qos.EXACTLY_ONCE) {
                    acks.hold(publish, DONE);
                }
                List<String> entities = List.of();
                if (!publish.getUserProperties().isEmpty()) {
                    entities = PublicationRecords.entities(publish);
                    records.strip(output.getPublishPacket().getUserProperties());
                }
                if (publish.getTopic().startsWith("$")) {
                    // HiveMQ itself refuses these
                    runtime.metrics().refused("publish", "dollar_topic");
                    acks.refused(
                            publish,
                            new Refusal(ReasonCode.TOPIC_NAME_INVALID, "topics that begin with '$' are the broker's"));
                } else if (!entities.isEmpty()) {
                    spatial(publish, entities, output);
                } else if (!security.mayPublish(connection.acl(), publish.getTopic(), Optional.empty())) {
                    refuse(publish, output, PublishRules.notAuthorized(publish.getTopic(), Optional.empty()));
                } else if (publishing.isBridged(publish.getTopic()) && isPermitted(publish)) {
                    bridge(publish, output);
                }
            } catch (RuntimeException | Error e) {
                // errors too, such as a class that is missing: HiveMQ would never answer
                LOG.error("Failed to process a PUBLISH from client {}", connection.client, e);
                refuse(
                        publish,
                        output,
                        new PublishRules.Refuse(
                                PublishRules.Reason.BUG, ReasonCode.UNSPECIFIED_ERROR, "internal error"));
            }
        }

        /** By another extension's permissions. HiveMQ checks those itself for what it delivers itself. */
        private boolean isPermitted(PublishPacket publish) {
            return connection.mayPublish(publish.getTopic(), publish.getQos().getQosNumber(), publish.getRetain());
        }

        /**
         * HiveMQ delivers the message to its own clients as usual; it is acknowledged when Kafka has stored it, too.
         */
        private void bridge(PublishPacket publish, PublishInboundOutput output) {
            publishing
                    .rules()
                    .checkBridged(PublicationRecords.facts(publish, List.of()))
                    .ifPresentOrElse(
                            refused -> refuse(publish, output, refused),
                            () -> write(publish, Optional.empty(), PublicationRecords.newId()));
        }

        private void spatial(PublishPacket publish, List<String> entities, PublishInboundOutput output) {
            PublishRules.Decision decision = publishing
                    .rules()
                    .decide(
                            PublicationRecords.facts(publish, entities),
                            entity -> isPermitted(publish)
                                    && security.mayPublish(connection.acl(), publish.getTopic(), Optional.of(entity)));
            if (decision instanceof PublishRules.Refuse refused) {
                refuse(publish, output, refused);
            } else if (decision instanceof PublishRules.Accept accepted) {
                write(publish, Optional.of(accepted.entity()), publicationId(publish));
                output.preventPublishDelivery();
            }
        }

        /** A new id, unless this is a QoS 2 PUBLISH that an earlier process has received from the session. */
        private String publicationId(PublishPacket publish) {
            String fresh = PublicationRecords.newId();
            return publish.getQos() == Qos.EXACTLY_ONCE
                    ? publishing
                            .pubrecs()
                            .publicationId(
                                    connection.client,
                                    publish.getPacketId(),
                                    () -> PublicationRecords.checksum(publish),
                                    fresh)
                    : fresh;
        }

        @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are counted
        private void write(PublishPacket publish, Optional<EntityId> entity, String id) {
            int qos = publish.getQos().getQosNumber();
            CompletableFuture<Void> stored = publishing.write(qos, entity, records.of(publish, id, connection.client));
            acks.hold(publish, stored);
            stored.whenComplete((ok, failure) -> publishing.count(qos, entity, failure == null));
        }

        private void refuse(PublishPacket publish, PublishInboundOutput output, PublishRules.Refuse why) {
            runtime.metrics().refused("publish", why.reason().name());
            if (why.code() == ReasonCode.NOT_AUTHORIZED) {
                connection.denied(security.audit(), "publish", "not_authorized", why.text());
            }
            Refusal refusal = new Refusal(why.code(), why.text());
            acks.refused(publish, refusal);
            if (publish.getQos() == Qos.AT_MOST_ONCE) {
                runtime.metrics().dropped(DropReason.REFUSED, 0);
                output.preventPublishDelivery();
            } else if (why.disconnects()) {
                acks.hold(publish, CompletableFuture.failedFuture(refusal));
                output.preventPublishDelivery();
            } else {
                output.preventPublishDelivery(ReasonCodes.ack(why.code()), why.text());
            }
        }
    }
}
