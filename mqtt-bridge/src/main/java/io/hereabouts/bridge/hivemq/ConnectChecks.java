package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import com.hivemq.extension.sdk.api.packets.connect.WillPublishPacket;
import com.hivemq.extension.sdk.api.packets.publish.ModifiableConnectPacket;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.devices.PublishRule;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the will and the location of a CONNECT. A will is checked like a PUBLISH. Nothing is parsed before the client
 * is authenticated, and a will's geofence is parsed only if the client may publish the will. Thread-safe.
 */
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

    /**
     * Takes the will out of the packet if it goes through Kafka, because HiveMQ would publish it only to its own
     * subscribers. The packet can be changed only before authentication, so this method parses nothing.
     */
    CheckedConnect intercept(ConnectPacket connect, ModifiableConnectPacket packet) {
        WillPublishPacket will = connect.getWillPublish().orElseThrow();
        if (will.getTopic().equals(ConnectionLocation.TOPIC)) {
            // OwnTracks sets a will on the topic that it reports its location to.
            packet.setWillPublish(null);
            return CheckedConnect.PLAIN;
        }
        if (!goesThroughKafka(connect, will)) {
            packet.getModifiableWillPublish().ifPresent(plain -> records.strip(plain.getUserProperties()));
            return CheckedConnect.PLAIN;
        }
        records.countReserved(will);
        packet.setWillPublish(null);
        return new CheckedConnect(Optional.empty(), Optional.empty(), null, will);
    }

    private boolean goesThroughKafka(ConnectPacket connect, WillPublishPacket will) {
        // HiveMQ would publish a delayed will without authorizing it again.
        return (will.getWillDelay() > 0 && security.access().isPresent())
                || publishing.isBridged(will.getTopic())
                || devices.current().maySupplyValues(will.getTopic())
                || connect.getUserProperties().getFirst(names.location()).isPresent()
                || Stream.of(names.entity(), names.location(), names.geofence())
                        .anyMatch(
                                name -> will.getUserProperties().getFirst(name).isPresent());
    }

    /**
     * Authorizes and parses the will and the location, and stores the result in the connection.
     *
     * @param connect the packet as {@link #intercept} has left it
     * @param acl the ACL of the authenticated user; empty without a security file
     * @return why the CONNECT is refused; empty if it is not
     */
    Optional<RefusedConnect> check(Connection connection, ConnectPacket connect, String user, Optional<Acl> acl) {
        CheckedConnect intercepted = connection.connect;
        CheckedConnect checked = intercepted.refused().isPresent()
                ? intercepted
                : check(new Publisher(connection.client, user, acl), connect, intercepted.unparsed());
        connection.connect = checked;
        return checked.refused();
    }

    private record Publisher(String client, String user, Optional<Acl> acl) {}

    private CheckedConnect check(Publisher publisher, ConnectPacket connect, @Nullable WillPublishPacket taken) {
        if (UplinkProtocol.isFieldEdge(publisher.client)
                && !publisher.acl.map(Acl::relays).orElse(true)) {
            return CheckedConnect.refused(
                    "field_edge",
                    ReasonCode.NOT_AUTHORIZED,
                    "not authorized to be a field edge: no role of the user has 'relays'");
        }
        WillPublishPacket sent = connect.getWillPublish().orElse(taken);
        if (sent != null && sent.getTopic().startsWith("$")) {
            return CheckedConnect.refused(
                    "will_on_dollar_topic",
                    ReasonCode.TOPIC_NAME_INVALID,
                    "will on " + sent.getTopic() + ": nobody may publish to topics that begin with '$'");
        }
        Optional<ClientWill> will;
        ReportedLocation location;
        try {
            will = sent == null ? Optional.empty() : checkWill(publisher, sent, taken != null);
        } catch (RefusedException e) {
            return CheckedConnect.refused(RefusedConnect.of(e.refusal));
        }
        try {
            location = Placement.location(connect.getUserProperties(), names);
        } catch (RefusedException e) {
            return CheckedConnect.refused("location", e.refusal.code(), e.refusal.text());
        }
        boolean reportsLocation =
                location != null || will.filter(this::reportsLocation).isPresent();
        if (reportsLocation && publisher.acl.flatMap(Acl::pinned).isPresent()) {
            return CheckedConnect.refused(
                    "location_pinned",
                    ReasonCode.NOT_AUTHORIZED,
                    RefusedException.pinned().refusal.text());
        }
        return new CheckedConnect(Optional.empty(), will, location, null);
    }

    /** Returns the will that the edge is to publish; empty if it was not taken from HiveMQ. */
    private Optional<ClientWill> checkWill(Publisher publisher, WillPublishPacket will, boolean isTaken)
            throws RefusedException {
        String topic = will.getTopic();
        RefusedException.throwIfPresent(PublishRules.checkTopicNames(topic, will.getResponseTopic()));
        PublishRule.Match rule = isTaken
                ? PublicationRecords.rule(devices.current(), will, publisher.client, publisher.user, publisher.acl)
                : null;
        PublishRules.Facts facts = PublicationRecords.facts(will, records.entities(will, rule));
        if (facts.entities().isEmpty() && !security.mayPublish(publisher.acl, topic, Optional.empty())) {
            throw new RefusedException(PublishRules.notAuthorized(topic, Optional.empty()));
        }
        if (!isTaken) {
            Placement.eventTime(will.getUserProperties(), names);
            return Optional.empty();
        }
        String key = keyOf(publisher, facts, will.getRetain());
        // The client's own location is added when the will is published.
        Publication publication =
                publishing.points().locate(key, records.of(will, records.placement(will, rule), publisher.client));
        RefusedException.throwIfPresent(
                publishing.checkRetained(publisher.acl.isPresent() ? publisher.user : null, key, publication));
        return Optional.of(
                new ClientWill(key, publication, will.getWillDelay(), facts.payloadBytes() + facts.otherBytes()));
    }

    /** Applies the {@link PublishRules}, and returns the will's key in the Kafka topic {@code publications}. */
    private String keyOf(Publisher publisher, PublishRules.Facts facts, boolean retain) throws RefusedException {
        PublishRules rules = publishing.rules();
        if (facts.entities().isEmpty()) {
            boolean isBridged = publishing.isBridged(facts.topic());
            RefusedException.throwIfPresent(isBridged ? rules.checkBridgedWill(facts) : rules.checkLocatedWill(facts));
            return isBridged || retain ? Keys.withoutEntity(facts.topic()) : Keys.ofPublisher(publisher.client);
        }
        PublishRules.Decision decision = rules.decideWill(
                facts, entity -> security.mayPublish(publisher.acl, facts.topic(), Optional.of(entity)));
        if (decision instanceof PublishRules.Accept accepted) {
            return accepted.entity().value();
        }
        throw new RefusedException((PublishRules.Refuse) decision);
    }

    /** The point of its entity is the world model's word, not the client's. */
    private boolean reportsLocation(ClientWill will) {
        LonLat at = will.publication().getLocation();
        return at != null
                && !new Location(at.getLon(), at.getLat())
                        .equals(publishing.points().of(will.key()));
    }
}
