package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import com.hivemq.extension.sdk.api.packets.connect.WillPublishPacket;
import com.hivemq.extension.sdk.api.packets.publish.ModifiableConnectPacket;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.DevicesFile;
import io.hereabouts.bridge.devices.PublishRule;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.AuthenticationResult;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Checks the will and the location of a CONNECT; see {@link CheckedConnect}. Thread-safe. */
final class ConnectChecks {

    private final Security security;
    private final Publishing publishing;
    private final Devices devices;
    private final PublicationRecords records;
    private final UserPropertyNames names;

    ConnectChecks(EdgeRuntime runtime, Security security, Publishing publishing, Devices devices) {
        this.devices = devices;
        this.security = security;
        this.publishing = publishing;
        this.records = new PublicationRecords(runtime);
        this.names = runtime.config().names();
    }

    /** Checks the will like a PUBLISH, and takes it out of the packet if it goes through Kafka. */
    CheckedConnect intercept(ConnectPacket connect, String client, ModifiableConnectPacket packet) {
        ReportedLocation location;
        try {
            location = Placement.location(connect.getUserProperties(), names);
        } catch (RefusedException e) {
            return CheckedConnect.refused("location", e.refusal.code(), e.refusal.text());
        }
        WillPublishPacket will = connect.getWillPublish().orElse(null);
        // OwnTracks has one there
        if (will == null || will.getTopic().equals(ConnectionLocation.TOPIC)) {
            if (will != null) {
                packet.setWillPublish(null);
            }
            return CheckedConnect.PLAIN.at(location);
        }
        DevicesFile rules = devices.current();
        // a token or a certificate may prove a user that the CONNECT does not name
        if (security.access().isPresent() && connect.getUserName().isEmpty() && rules.dependsOnUser(will.getTopic())) {
            records.countReserved(will);
            packet.setWillPublish(null);
            return new CheckedConnect(Optional.empty(), Optional.empty(), location, will);
        }
        PublishRule.Match rule = PublicationRecords.rule(
                rules, will, client, connect.getUserName().orElse(""));
        CheckedConnect requested = check(will, client, rule, location != null, entity -> true);
        if (requested.will().isPresent()) {
            records.countReserved(will);
            packet.setWillPublish(null);
        } else {
            packet.getModifiableWillPublish().ifPresent(plain -> records.strip(plain.getUserProperties()));
        }
        return requested.at(location);
    }

    /** @param routed whether it goes through Kafka in any case */
    private CheckedConnect check(
            WillPublishPacket will,
            String client,
            PublishRule.@Nullable Match rule,
            boolean routed,
            Predicate<EntityId> permitted) {
        String topic = will.getTopic();
        if (topic.startsWith(TopicName.NAMED)) {
            return CheckedConnect.refused(PublishRules.notAuthorized(topic, Optional.empty()));
        }
        if (topic.startsWith("$")) {
            return CheckedConnect.refused(
                    "will_on_dollar_topic",
                    ReasonCode.TOPIC_NAME_INVALID,
                    "will on " + topic + ": nobody may publish to topics that begin with '$'");
        }
        // the client's location is added when it is published
        Placement own;
        try {
            own = records.placement(will, rule);
        } catch (RefusedException e) {
            return CheckedConnect.refused(e.refusal);
        }
        PublishRules.Facts facts = PublicationRecords.facts(will, records.entities(will, rule));
        Function<String, CheckedConnect> taken = key -> new CheckedConnect(
                Optional.empty(),
                Optional.of(new ClientWill(
                        key,
                        publishing.points().locate(key, records.of(will, own, client)),
                        will.getWillDelay(),
                        facts.payloadBytes() + facts.otherBytes())));
        if (facts.entities().isEmpty() && (routed || !own.isEmpty())) {
            return publishing
                    .rules()
                    .checkLocatedWill(facts)
                    .map(CheckedConnect::refused)
                    .orElseGet(() -> taken.apply(
                            will.getRetain() || publishing.isBridged(topic)
                                    ? Keys.withoutEntity(topic)
                                    : Keys.ofPublisher(client)));
        }
        if (facts.entities().isEmpty()) {
            return publishing.isBridged(topic)
                    ? publishing
                            .rules()
                            .checkBridgedWill(facts)
                            .map(CheckedConnect::refused)
                            .orElseGet(() -> taken.apply(Keys.withoutEntity(topic)))
                    : CheckedConnect.PLAIN;
        }
        PublishRules.Decision decision = publishing.rules().decideWill(facts, permitted);
        return decision instanceof PublishRules.Accept accepted
                ? taken.apply(accepted.entity().value())
                : CheckedConnect.refused((PublishRules.Refuse) decision);
    }

    /**
     * Why an authenticated client may not have its will; empty if it may, or has none. A will that was found invalid is
     * checked again with the ACL, so that nobody learns whether the world has an entity that they may not publish
     * about.
     */
    Optional<RefusedConnect> authorize(
            Connection connection, ConnectPacket connect, AuthenticationResult.Admitted admitted) {
        Acl acl = admitted.acl();
        BiPredicate<String, Optional<EntityId>> permitted =
                (topic, entity) -> security.mayPublish(Optional.of(acl), topic, entity);
        if (UplinkProtocol.isFieldEdge(connection.client) && !acl.relays()) {
            return Optional.of(new RefusedConnect(
                    "field_edge",
                    ReasonCode.NOT_AUTHORIZED,
                    "not authorized to be a field edge: no role of the user has 'relays'"));
        }
        Function<WillPublishPacket, CheckedConnect> withAcl = will -> check(
                will,
                connection.client,
                PublicationRecords.rule(
                        devices.current(),
                        will,
                        connection.client,
                        admitted.admission().user().orElse("")),
                connection.connect.location() != null || connection.connect.deferred() != null,
                entity -> permitted.test(will.getTopic(), Optional.of(entity)));
        WillPublishPacket deferred = connection.connect.deferred();
        if (deferred != null) {
            CheckedConnect checked = withAcl.apply(deferred).at(connection.connect.location());
            connection.connect = checked;
        }
        if (connection.connect.refused().isPresent()) {
            return connect.getWillPublish()
                    .flatMap(will -> withAcl.apply(will).refused())
                    .or(connection.connect::refused);
        }
        boolean reportsLocation = connection.connect.location() != null
                || connection.connect.will().filter(this::reportsLocation).isPresent();
        if (reportsLocation && acl.pinned().isPresent()) {
            return Optional.of(new RefusedConnect(
                    "location_pinned",
                    ReasonCode.NOT_AUTHORIZED,
                    RefusedException.pinned().refusal.text()));
        }
        // a will that was taken is not in the CONNECT any more
        Optional<EntityId> entity = connection.connect.will().flatMap(ClientWill::entity);
        return connection
                .connect
                .will()
                .map(will -> will.publication().getTopic())
                .or(() -> connect.getWillPublish().map(WillPublishPacket::getTopic))
                .filter(topic -> !permitted.test(topic, entity))
                .map(topic -> RefusedConnect.of(PublishRules.notAuthorized(topic, entity)));
    }

    /** The point of its entity is the world model's word, not the client's. */
    private boolean reportsLocation(ClientWill will) {
        LonLat at = will.publication().getLocation();
        return at != null
                && !new Location(at.getLon(), at.getLat())
                        .equals(publishing.points().of(will.key()));
    }
}
