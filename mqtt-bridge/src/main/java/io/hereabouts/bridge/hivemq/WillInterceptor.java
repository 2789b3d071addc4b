package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.async.TimeoutFallback;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthOutput;
import com.hivemq.extension.sdk.api.interceptor.connack.parameter.ConnackOutboundOutput;
import com.hivemq.extension.sdk.api.packets.connect.ConnackReasonCode;
import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import com.hivemq.extension.sdk.api.packets.connect.WillPublishPacket;
import com.hivemq.extension.sdk.api.packets.publish.ModifiableConnectPacket;
import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.bridge.will.WillMessages;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Stores the will of a CONNECT in Kafka before the CONNACK is sent. Only an authenticator can refuse a CONNECT with a
 * reason. Where another extension authenticates, the CONNACK is held instead, and a client whose will cannot be stored
 * is disconnected right after it. Thread-safe.
 */
final class WillInterceptor {

    private final EdgeRuntime runtime;
    private final Broker broker;
    private final Security security;
    private final Publishing publishing;
    private final WillMessages wills;
    private final PublicationRecords records;

    WillInterceptor(EdgeRuntime runtime, Broker broker, Security security, Publishing publishing, WillMessages wills) {
        this.runtime = runtime;
        this.broker = broker;
        this.security = security;
        this.publishing = publishing;
        this.wills = wills;
        this.records = new PublicationRecords(runtime);
    }

    /**
     * Checks the will of a CONNECT like a PUBLISH, and takes one about an entity out of the packet.
     *
     * @param connection its number
     */
    RequestedWill intercept(WillPublishPacket will, String client, long connection, ModifiableConnectPacket packet) {
        RequestedWill requested = check(will, client, connection, entity -> true);
        if (requested.spatial().isPresent()) {
            records.countReserved(will);
            packet.setWillPublish(null);
        } else {
            packet.getModifiableWillPublish().ifPresent(plain -> records.strip(plain.getUserProperties()));
        }
        return requested;
    }

    private RequestedWill check(WillPublishPacket will, String client, long connection, Predicate<EntityId> permitted) {
        String topic = will.getTopic();
        if (topic.startsWith("$")) {
            return RequestedWill.refused(
                    "will_on_dollar_topic",
                    ReasonCode.TOPIC_NAME_INVALID,
                    "will on " + topic + ": nobody may publish to topics that begin with '$'");
        }
        PublishRules.Facts facts = PublicationRecords.facts(will, PublicationRecords.entities(will));
        Function<Optional<EntityId>, Optional<ClientWill>> about = entity -> Optional.of(new ClientWill(
                client,
                connection,
                entity,
                records.of(will, PublicationRecords.newId(), client),
                will.getWillDelay(),
                facts.payloadBytes() + facts.otherBytes()));
        if (facts.entities().isEmpty()) {
            return publishing.isBridged(topic)
                    ? publishing
                            .rules()
                            .checkBridgedWill(facts)
                            .map(RequestedWill::refused)
                            .orElseGet(() -> new RequestedWill(
                                    Optional.empty(), Optional.empty(), about.apply(Optional.empty())))
                    : RequestedWill.PLAIN;
        }
        PublishRules.Decision decision = publishing.rules().decideWill(facts, permitted);
        return decision instanceof PublishRules.Accept accepted
                ? new RequestedWill(Optional.empty(), about.apply(Optional.of(accepted.entity())), Optional.empty())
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
                                    connection.number,
                                    entity -> permitted.test(will.getTopic(), Optional.of(entity)))
                            .refused())
                    .or(connection.will::refused);
        }
        // a will about an entity is not in the CONNECT any more
        Optional<EntityId> entity = connection.will.spatial().flatMap(ClientWill::entity);
        return connection
                .will
                .spatial()
                .map(will -> will.publication().getTopic())
                .or(() -> connect.getWillPublish().map(WillPublishPacket::getTopic))
                .filter(topic -> !permitted.test(topic, entity))
                .map(topic -> RefusedWill.of(PublishRules.notAuthorized(topic, entity)));
    }

    /** The client has sent a DISCONNECT with reason 0x00. */
    void discard(Connection connection) {
        wills.discard(connection.client, connection.number);
    }

    /** How long {@link #store} may take. */
    Duration storeTimeout(Connection connection) {
        return connection.will.spatial().isPresent() ? runtime.config().timing().publishTimeout() : Duration.ZERO;
    }

    /**
     * Stores the will. Completes with the reason for which the CONNECT is refused; empty if Kafka has the will, or
     * there is none.
     */
    CompletableFuture<Optional<RefusedWill>> store(Connection connection) {
        return connection
                .will
                .spatial()
                .map(will -> connection.storedWill(() -> store(connection, will)))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    private CompletableFuture<Optional<RefusedWill>> store(Connection connection, ClientWill will) {
        return wills.store(will, connection::isClosed).thenApply(stored -> switch (stored) {
            case OK -> Optional.empty();
            case BUFFER_FULL ->
                Optional.of(new RefusedWill(
                        "will_buffer_full",
                        ReasonCode.QUOTA_EXCEEDED,
                        "the wills of this edge's clients take too much memory, try again later"));
            case KAFKA_DOWN ->
                Optional.of(new RefusedWill(
                        "will_kafka_down",
                        ReasonCode.SERVER_UNAVAILABLE,
                        "Kafka has not taken the will, try again later"));
        });
    }

    /** Without a security file: admits the client when its will is stored. */
    void admit(Connection connection, SimpleAuthOutput output) {
        Async<SimpleAuthOutput> held = output.async(
                asyncTimeout(),
                TimeoutFallback.FAILURE,
                ConnackReasonCode.SERVER_BUSY,
                "the will was not kept in time");
        var unused = store(connection).thenAccept(refused -> {
            if (refused.isPresent()) {
                refuse(refused.get(), held.getOutput());
            } else {
                held.getOutput().authenticateSuccessfully();
            }
            held.resume();
        });
    }

    void refuse(RefusedWill will, SimpleAuthOutput output) {
        runtime.metrics().refused("connect", will.metricTag());
        output.failAuthentication(ReasonCodes.connack(will.code()), will.reason());
    }

    /**
     * The client has been admitted, by whatever extension. Makes sure that it may publish its will, and that Kafka has
     * the will.
     */
    void accepted(Connection connection, ConnackOutboundOutput output) {
        connection.will.bridged().ifPresent(wills::storeBridged);
        ClientWill will = connection.will.spatial().orElse(null);
        if (will == null) {
            return;
        }
        Publication publication = will.publication();
        if (!connection.mayPublish(publication.getTopic(), publication.getQos(), publication.getRetain())) {
            RefusedWill denied = RefusedWill.of(PublishRules.notAuthorized(publication.getTopic(), will.entity()));
            connection.denied(security.audit(), "connect", denied.metricTag(), denied.reason());
            disconnect(connection, denied);
            return;
        }
        CompletableFuture<Optional<RefusedWill>> stored = store(connection);
        if (stored.isDone()) {
            stored.join().ifPresent(refused -> disconnect(connection, refused));
            return;
        }
        Async<ConnackOutboundOutput> held = output.async(asyncTimeout());
        var unused = stored.thenAccept(refused -> {
            held.resume();
            refused.ifPresent(why -> disconnect(connection, why));
        });
    }

    private void disconnect(Connection connection, RefusedWill refused) {
        runtime.metrics().refused("connect", refused.metricTag());
        connection.discardWill();
        var unused = broker.disconnect(connection.client, refused.code(), refused.reason());
    }

    private Duration asyncTimeout() {
        return runtime.config().timing().publishTimeout().multipliedBy(2).plusSeconds(30);
    }
}
