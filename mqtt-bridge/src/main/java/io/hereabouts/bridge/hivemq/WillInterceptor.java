package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import com.hivemq.extension.sdk.api.packets.connect.WillPublishPacket;
import com.hivemq.extension.sdk.api.packets.publish.ModifiableConnectPacket;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/** Checks the will of a CONNECT; see {@link RequestedWill}. Thread-safe. */
final class WillInterceptor {

    private final Security security;
    private final Publishing publishing;
    private final PublicationRecords records;

    WillInterceptor(EdgeRuntime runtime, Security security, Publishing publishing) {
        this.security = security;
        this.publishing = publishing;
        this.records = new PublicationRecords(runtime);
    }

    /** Checks the will like a PUBLISH, and takes it out of the packet if it goes through Kafka. */
    RequestedWill intercept(WillPublishPacket will, String client, ModifiableConnectPacket packet) {
        RequestedWill requested = check(will, client, entity -> true);
        if (requested.taken().isPresent()) {
            records.countReserved(will);
            packet.setWillPublish(null);
        } else {
            packet.getModifiableWillPublish().ifPresent(plain -> records.strip(plain.getUserProperties()));
        }
        return requested;
    }

    private RequestedWill check(WillPublishPacket will, String client, Predicate<EntityId> permitted) {
        String topic = will.getTopic();
        if (topic.startsWith("$")) {
            return RequestedWill.refused(
                    "will_on_dollar_topic",
                    ReasonCode.TOPIC_NAME_INVALID,
                    "will on " + topic + ": nobody may publish to topics that begin with '$'");
        }
        PublishRules.Facts facts = PublicationRecords.facts(will, PublicationRecords.entities(will));
        Function<String, RequestedWill> taken = key -> new RequestedWill(
                Optional.empty(),
                Optional.of(new ClientWill(
                        key,
                        records.of(will, PublicationRecords.newId(), client),
                        will.getWillDelay(),
                        facts.payloadBytes() + facts.otherBytes())));
        if (facts.entities().isEmpty()) {
            return publishing.isBridged(topic)
                    ? publishing
                            .rules()
                            .checkBridgedWill(facts)
                            .map(RequestedWill::refused)
                            .orElseGet(() -> taken.apply(Keys.withoutEntity(topic)))
                    : RequestedWill.PLAIN;
        }
        PublishRules.Decision decision = publishing.rules().decideWill(facts, permitted);
        return decision instanceof PublishRules.Accept accepted
                ? taken.apply(accepted.entity().value())
                : RequestedWill.refused((PublishRules.Refuse) decision);
    }

    /**
     * Why an authenticated client may not have its will; empty if it may, or has none. A will that was found invalid is
     * checked again with the ACL, so that nobody learns whether the world has an entity that they may not publish
     * about.
     */
    Optional<RefusedWill> authorize(Connection connection, ConnectPacket connect, Acl acl) {
        BiPredicate<String, Optional<EntityId>> permitted =
                (topic, entity) -> security.mayPublish(Optional.of(acl), topic, entity);
        if (connection.will.refused().isPresent()) {
            return connect.getWillPublish()
                    .flatMap(will -> check(
                                    will,
                                    connection.client,
                                    entity -> permitted.test(will.getTopic(), Optional.of(entity)))
                            .refused())
                    .or(connection.will::refused);
        }
        // a will that was taken is not in the CONNECT any more
        Optional<EntityId> entity = connection.will.taken().flatMap(ClientWill::entity);
        return connection
                .will
                .taken()
                .map(will -> will.publication().getTopic())
                .or(() -> connect.getWillPublish().map(WillPublishPacket::getTopic))
                .filter(topic -> !permitted.test(topic, entity))
                .map(topic -> RefusedWill.of(PublishRules.notAuthorized(topic, entity)));
    }
}
