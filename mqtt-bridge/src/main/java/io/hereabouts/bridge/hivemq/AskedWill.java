package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import com.hivemq.extension.sdk.api.packets.connect.WillPublishPacket;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.entity.EntityId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * The will in a CONNECT. HiveMQ publishes wills without calling the inbound interceptor and without its rule on topics
 * that begin with {@code $}, and would hand one about an entity to plain subscribers only. So a will is checked here
 * like a PUBLISH, and one about an entity is taken from HiveMQ. A will on a topic that is carried to other edges stays
 * with HiveMQ for the clients of this one. Whether the client may publish the will is decided later, when it is known
 * who the client is.
 *
 * @param refused why the will is refused, if it is
 * @param spatial the will, if it is about an entity and not refused
 * @param carried the will, if it is for the clients of other edges, too
 */
record AskedWill(Optional<RefusedWill> refused, Optional<ClientWill> spatial, Optional<ClientWill> carried) {

    private static final int TOPIC_NAME_INVALID = 0x90;

    static final AskedWill PLAIN = new AskedWill(Optional.empty(), Optional.empty(), Optional.empty());

    /**
     * @param number of the connection
     * @param permitted whether the client may publish to a topic about an entity, as far as that is known yet
     */
    static AskedWill of(
            ConnectPacket connect, String client, long number, BiPredicate<String, EntityId> permitted, Bridge bridge) {
        Optional<WillPublishPacket> asked = connect.getWillPublish();
        if (asked.isEmpty()) {
            return PLAIN;
        }
        WillPublishPacket will = asked.get();
        List<String> entities =
                will.getUserProperties().getAllForName(bridge.names().entity());
        String topic = will.getTopic();
        if (topic.startsWith("$")) {
            return refused(
                    "will_on_dollar_topic",
                    TOPIC_NAME_INVALID,
                    "will on " + topic + ": nobody may publish to topics that begin with '$'");
        }
        int payloadBytes = will.getPayload().map(ByteBuffer::remaining).orElse(0);
        long otherBytes = PublicationRecords.bytesBesidesPayload(will);
        if (entities.isEmpty()) {
            return bridge.carried().matches(topic)
                    ? bridge.rules()
                            .carried(
                                    will.getQos().getQosNumber(),
                                    payloadBytes,
                                    otherBytes,
                                    PublicationRecords.noRoomToRetain(will, bridge),
                                    false)
                            .map(AskedWill::refused)
                            .orElseGet(() -> new AskedWill(
                                    Optional.empty(),
                                    Optional.empty(),
                                    Optional.of(will(will, client, number, Optional.empty(), bridge))))
                    : PLAIN;
        }
        PublishRules.Decision decision = bridge.rules()
                .decide(new PublishRules.Facts(
                        topic,
                        will.getQos().getQosNumber(),
                        PublicationRecords.noRoomToRetain(will, entities.get(0), bridge),
                        payloadBytes,
                        otherBytes,
                        entities,
                        entity -> permitted.test(topic, entity),
                        false));
        if (decision instanceof PublishRules.Refuse wrong) {
            return refused(wrong);
        }
        Optional<EntityId> entity = Optional.of(((PublishRules.Take) decision).entity());
        return new AskedWill(
                Optional.empty(), Optional.of(will(will, client, number, entity, bridge)), Optional.empty());
    }

    private static ClientWill will(
            WillPublishPacket will, String client, long number, Optional<EntityId> entity, Bridge bridge) {
        return new ClientWill(
                client,
                number,
                entity,
                new PublicationRecords(bridge.edge(), bridge.names())
                        .of(
                                will,
                                PublicationRecords.newId(),
                                client,
                                bridge.unreserved(will.getUserProperties()),
                                bridge.clock().millis()),
                will.getWillDelay(),
                will.getPayload().map(ByteBuffer::remaining).orElse(0) + PublicationRecords.bytesBesidesPayload(will));
    }

    private static AskedWill refused(PublishRules.Refuse wrong) {
        return new AskedWill(Optional.of(RefusedWill.of(wrong)), Optional.empty(), Optional.empty());
    }

    static AskedWill refused(String counted, int code, String reason) {
        return new AskedWill(Optional.of(new RefusedWill(counted, code, reason)), Optional.empty(), Optional.empty());
    }
}
