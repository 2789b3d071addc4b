package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.client.parameter.ConnectionInformation;
import io.hereabouts.bridge.delivery.Acknowledgement;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.devices.Devices;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.hivemq.internal.PublishIntake;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Admission;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.ClientConnection;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.bridge.will.ClientWill;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Joins the pipeline of a connection that HiveMQ has accepted to its session at the edge. Thread-safe. */
final class SessionConnection implements ClientConnection, ClientPipeline.Listener {

    /** What all connections of an edge use. */
    record Shared(
            EdgeRuntime runtime,
            Security security,
            Sessions sessions,
            Publishing publishing,
            Devices devices,
            Interceptors.ForSubscribers out) {}

    private final Shared edge;
    private final Connection connection;
    private final ClientPipeline pipeline;
    private final boolean isFieldEdge;
    private volatile @Nullable Request request;

    SessionConnection(Shared edge, Connection connection, ConnectionInformation information) {
        this.edge = edge;
        this.connection = connection;
        this.isFieldEdge = UplinkProtocol.isFieldEdge(connection.client);
        this.pipeline = ClientPipeline.of(
                information,
                this,
                edge.runtime().clock(),
                edge.runtime().config().timing().publishTimeout());
    }

    ClientPipeline pipeline() {
        return pipeline;
    }

    @Override
    public void authenticated(boolean sessionPresent, long sessionExpirySeconds) {
        Optional<RefusedConnect> denied = connection
                .connect
                .will()
                .flatMap(this::authorize)
                .or(this::checkUplink)
                .or(this::countConnection);
        if (denied.isPresent()) {
            refuse(denied.get().metricTag(), denied.get().code(), denied.get().reason());
            return;
        }
        Optional<String> user = connection.admission().flatMap(Admission::user);
        StoredAdmission admission = connection
                .admission()
                .flatMap(admitted -> connection.acl().map(admitted::toRecord))
                .orElse(null);
        request = new Request(
                connection.client,
                connection.cleanStart,
                sessionExpirySeconds,
                new Identity(edge.security().owner(user).orElse(null), admission),
                connection
                        .connect
                        .will()
                        .map(will -> will.withAdmission(admission))
                        .orElse(null),
                sessionPresent);
        if (sessionPresent) {
            connection.contentFilters().resumed();
        }
        edge.sessions().connect(this);
    }

    /** HiveMQ has closed an earlier connection of the client by now, so a user at its limit can still reconnect. */
    private Optional<RefusedConnect> countConnection() {
        return edge.security().connections().tryAdd(connection.chargedUser(), 1)
                ? Optional.empty()
                : Optional.of(new RefusedConnect(
                        "many_connections",
                        ReasonCode.QUOTA_EXCEEDED,
                        "the user has used up its share of mqtt.max-connections"));
    }

    private Optional<RefusedConnect> checkUplink() {
        return isFieldEdge && edge.out().fieldEdges().isEmpty()
                ? Optional.of(new RefusedConnect(
                        "field_edge",
                        ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                        "a field edge cannot be the uplink of another; link them by overlay.port"))
                : Optional.empty();
    }

    /** By another extension's permissions, which HiveMQ checks only for a will that it has itself. */
    private Optional<RefusedConnect> authorize(ClientWill will) {
        Publication publication = will.publication();
        return connection.mayPublish(publication.getTopic(), publication.getQos(), publication.getRetain())
                ? Optional.empty()
                : Optional.of(RefusedConnect.of(PublishRules.notAuthorized(publication.getTopic(), will.entity())));
    }

    @Override
    public void acknowledged(List<Acknowledgement> acknowledgements) {
        if (request != null) {
            edge.sessions().acknowledged(this, acknowledgements);
        }
    }

    @Override
    public void tooLarge(int qos) {
        edge.out()
                .outboxes()
                .discarded(
                        connection.client,
                        qos,
                        DropReason.PACKET_TOO_LARGE,
                        "they exceed the client's Maximum Packet Size");
    }

    @Override
    public void closed(boolean normal, long sessionExpirySeconds) {
        connection.close();
        if (request != null) {
            edge.security().connections().add(connection.chargedUser(), -1);
            edge.sessions().closed(this, normal, sessionExpirySeconds);
        }
    }

    @Override
    public Request request() {
        return Objects.requireNonNull(request);
    }

    @Override
    public Remote remote() {
        return new Remote(connection.user(), connection.address, connection.protocol);
    }

    @Override
    public long number() {
        return connection.number;
    }

    @Override
    public void accept(boolean sessionPresent, ReceivedPublishes received) {
        connection.acl().ifPresent(acl -> edge.out().named().admitted(connection.client, acl));
        var location = new ConnectionLocation(edge.runtime(), edge.out().subscriptions(), connection);
        subscriptionsChanged();
        PublishIntake intake = new InboundPublishes(edge, connection, received, location);
        pipeline.accept(
                sessionPresent,
                isFieldEdge
                        ? new UplinkIntake(edge, edge.out().fieldEdges().orElseThrow(), connection, pipeline, intake)
                        : intake);
    }

    @Override
    public void refuse(String tag, ReasonCode code, String reason) {
        edge.runtime().metrics().refused("connect", tag);
        if (code == ReasonCode.NOT_AUTHORIZED) {
            connection.denied(edge.security().audit(), "connect", tag, reason);
        }
        pipeline.refuse(code, reason);
    }

    @Override
    public void takenOver(ReasonCode code, String reason, boolean resumed) {
        if (code == ReasonCode.NOT_AUTHORIZED) {
            connection.denied(edge.security().audit(), "connection", "takeover", reason);
        }
        pipeline.endSession(code, reason, resumed && connection.hasDelayedPlainWill);
    }

    @Override
    public void subscriptionsChanged() {
        var unused =
                connection.contentFilters().update(edge.out().subscriptions().table());
    }

    @Override
    public void drain() {
        pipeline.drain();
    }

    @Override
    public int receiveMaximum() {
        return pipeline.receiveMaximum();
    }

    @Override
    public long maxPacketBytes() {
        return connection.maxPacketBytes;
    }

    @Override
    public boolean wantsEventTimes() {
        return connection.wantsEventTimes;
    }

    @Override
    public void send(List<Outbound> packets, @Nullable Runnable written) {
        pipeline.send(
                isFieldEdge
                        ? packets.stream()
                                .map(packet ->
                                        UplinkIntake.wrap(packet, edge.runtime().now()))
                                .toList()
                        : packets,
                written == null ? null : () -> edge.runtime().loop().execute(written));
    }

    @Override
    public void disconnect(ReasonCode code, String reason) {
        pipeline.disconnect(code, reason);
    }
}
