package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.auth.Authenticator;
import com.hivemq.extension.sdk.api.auth.SimpleAuthenticator;
import com.hivemq.extension.sdk.api.auth.parameter.AuthenticatorProviderInput;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthInput;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthOutput;
import com.hivemq.extension.sdk.api.client.ClientContext;
import com.hivemq.extension.sdk.api.client.parameter.ConnectionInformation;
import com.hivemq.extension.sdk.api.events.client.ClientLifecycleEventListener;
import com.hivemq.extension.sdk.api.events.client.parameters.AuthenticationSuccessfulInput;
import com.hivemq.extension.sdk.api.events.client.parameters.ClientInitiatedDisconnectInput;
import com.hivemq.extension.sdk.api.events.client.parameters.ConnectionStartInput;
import com.hivemq.extension.sdk.api.events.client.parameters.DisconnectEventInput;
import com.hivemq.extension.sdk.api.interceptor.connack.ConnackOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.connack.parameter.ConnackOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.connack.parameter.ConnackOutboundOutput;
import com.hivemq.extension.sdk.api.interceptor.connect.ConnectInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.connect.parameter.ConnectInboundInput;
import com.hivemq.extension.sdk.api.interceptor.connect.parameter.ConnectInboundOutput;
import com.hivemq.extension.sdk.api.packets.connect.ConnackReasonCode;
import com.hivemq.extension.sdk.api.packets.disconnect.DisconnectPacket;
import com.hivemq.extension.sdk.api.packets.disconnect.DisconnectReasonCode;
import com.hivemq.extension.sdk.api.packets.general.DisconnectedReasonCode;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.publish.PendingPubrecs;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.security.Security;
import io.hereabouts.bridge.session.Sessions;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Follows connections from CONNECT to their end. Refuses a CONNECT with an invalid will, and takes wills about entities
 * from HiveMQ. Thread-safe.
 */
final class ConnectInterceptor
        implements SimpleAuthenticator,
                ClientLifecycleEventListener,
                ConnectInboundInterceptor,
                ConnackOutboundInterceptor {

    private static final String NUMBER = "hereabouts.connection";
    private static final String WILL = "hereabouts.will";

    private final Sessions sessions;
    private final PendingPubrecs pubrecs;

    private final WillInterceptor wills;
    private final Optional<ConnectAuthenticator> connectAuthenticator;

    /**
     * The connections that have begun. HiveMQ does not report the end of those that it refuses by itself, so the keys
     * are weak: HiveMQ holds them as long as the connection is open.
     */
    private final Map<ConnectionInformation, Connection> connections = Collections.synchronizedMap(new WeakHashMap<>());

    private final AtomicLong last = new AtomicLong();

    /**
     * The connection that each client has. HiveMQ may report the end of the one before later, and it reports the end of
     * those that it never accepted, which may be anybody's.
     */
    private final Map<String, Long> accepted = new ConcurrentHashMap<>();

    /**
     * Wills between the CONNECT and the start of the connection. HiveMQ may never report that start, so the keys are
     * weak: HiveMQ holds them as long as the connection is open.
     */
    private final Map<ConnectionInformation, RequestedWill> requestedWills =
            Collections.synchronizedMap(new WeakHashMap<>());

    ConnectInterceptor(
            EdgeRuntime runtime,
            HiveMqBroker broker,
            Security security,
            Sessions sessions,
            WillInterceptor wills,
            PendingPubrecs pubrecs) {
        this.sessions = sessions;
        this.pubrecs = pubrecs;
        this.wills = wills;
        this.connectAuthenticator = security.access()
                .map(access -> new ConnectAuthenticator(runtime, broker, access, security.audit(), wills, sessions));
        connectAuthenticator.ifPresent(authenticator -> runtime.beforeClients(() -> authenticator.start(this::open)));
    }

    /**
     * HiveMQ calls this before it reports the start of the connection, and later knows the will only as it is left
     * here. Wills about entities are taken out, so HiveMQ does not know of them.
     */
    @Override
    public void onConnect(ConnectInboundInput input, ConnectInboundOutput output) {
        ConnectionInformation information = input.getConnectionInformation();
        long number = last.incrementAndGet();
        information.getConnectionAttributeStore().putAsString(NUMBER, String.valueOf(number));
        input.getConnectPacket().getWillPublish().ifPresent(will -> {
            information.getConnectionAttributeStore().putAsString(WILL, "asked");
            requestedWills.put(
                    information,
                    wills.intercept(
                            will, input.getClientInformation().getClientId(), number, output.getConnectPacket()));
        });
    }

    private RequestedWill takeRequestedWill(ConnectionInformation information) {
        RequestedWill will = requestedWills.remove(information);
        if (will != null) {
            return will;
        }
        return information.getConnectionAttributeStore().getAsString(WILL).isPresent()
                ? RequestedWill.refused("bug", ReasonCode.UNSPECIFIED_ERROR, "internal error")
                : RequestedWill.PLAIN;
    }

    @Override
    public void onMqttConnectionStart(ConnectionStartInput input) {
        ConnectionInformation information = input.getConnectionInformation();
        long number = information
                .getConnectionAttributeStore()
                .getAsString(NUMBER)
                .map(Long::parseLong)
                .orElseGet(last::incrementAndGet);
        String client = input.getClientInformation().getClientId();
        String address =
                information.getInetAddress().map(InetAddress::getHostAddress).orElse("");
        connections.put(
                information,
                new Connection(number, client, takeRequestedWill(information), address, input.getConnectPacket()));
    }

    /**
     * This authenticator if it has a decision to make, else null: HiveMQ takes an authenticator that does not decide
     * for one that denies.
     */
    @Nullable
    Authenticator authenticator(AuthenticatorProviderInput input, Interceptors.Admitting admitting) {
        if (admitting == Interceptors.Admitting.EDGE || connectAuthenticator.isPresent()) {
            return this;
        }
        RequestedWill will = will(input.getConnectionInformation());
        return will.refused().isPresent() || (will.spatial().isPresent() && admitting == Interceptors.Admitting.BROKER)
                ? this
                : null;
    }

    private RequestedWill will(ConnectionInformation information) {
        Connection connection = of(information);
        return connection == null ? RequestedWill.PLAIN : connection.will;
    }

    @Override
    public void onConnect(SimpleAuthInput input, SimpleAuthOutput output) {
        Optional<RefusedWill> refused = will(input.getConnectionInformation()).refused();
        // with a security file only an admitted client learns what is wrong with a will
        if (refused.isEmpty() || connectAuthenticator.isPresent()) {
            admit(input, output);
        } else {
            wills.refuse(refused.get(), output);
        }
    }

    /** From here on the client can be served; only now HiveMQ says whether it still had a session. */
    @Override
    public void onOutboundConnack(ConnackOutboundInput input, ConnackOutboundOutput output) {
        Connection connection = of(input.getConnectionInformation());
        if (connection == null || input.getConnackPacket().getReasonCode() != ConnackReasonCode.SUCCESS) {
            return;
        }
        accepted.put(connection.client, connection.number);
        boolean newSession = !input.getConnackPacket().getSessionPresent();
        if (newSession) {
            pubrecs.forget(connection.client);
        }
        wills.accepted(connection, output);
        if (newSession) {
            connectAuthenticator.ifPresent(a -> a.onNewSession(connection, output));
        }
        sessions.connected(
                new SessionListener.Accepted(
                        connection.client, connection.number, newSession, connection.maxPacketBytes),
                connectAuthenticator.flatMap(a -> a.owner(connection)).orElse(null));
    }

    private void admit(SimpleAuthInput input, SimpleAuthOutput output) {
        Connection connection = of(input.getConnectionInformation());
        if (connectAuthenticator.isEmpty()) {
            if (connection != null && connection.will.spatial().isPresent()) {
                wills.admit(connection, output);
            } else {
                output.authenticateSuccessfully();
            }
        } else if (connection == null) {
            // only a connection from before the edge's start is unknown, and such a one does not send a CONNECT
            output.failAuthentication();
        } else {
            connectAuthenticator.get().decide(connection, input, output);
        }
    }

    private List<Connection> open() {
        synchronized (connections) {
            return List.copyOf(connections.values());
        }
    }

    @Override
    public void onAuthenticationSuccessful(AuthenticationSuccessfulInput input) {}

    /** Follows the DISCONNECT of an authenticated connection. */
    void install(Connection connection, ClientContext context, ClientPipeline pipeline) {
        // the interceptor, too: it keeps a DISCONNECT from overtaking what the client has sent before
        context.addDisconnectInboundInterceptor((in, out) -> disconnecting(connection, in.getDisconnectPacket()));
        pipeline.onDisconnect(packet -> disconnecting(connection, packet));
    }

    /** The client has sent a DISCONNECT, which counts whatever ends its connection. May be called more than once. */
    private void disconnecting(Connection connection, DisconnectPacket packet) {
        packet.getSessionExpiryInterval().ifPresent(connection::sessionExpirySeconds);
        if (packet.getReasonCode() == DisconnectReasonCode.NORMAL_DISCONNECTION) {
            wills.discard(connection);
        }
    }

    @Override
    public void onClientInitiatedDisconnect(ClientInitiatedDisconnectInput input) {
        ended(
                input,
                input.getReasonCode().orElse(DisconnectedReasonCode.NORMAL_DISCONNECTION)
                        == DisconnectedReasonCode.NORMAL_DISCONNECTION);
    }

    @Override
    public void onDisconnect(DisconnectEventInput input) {
        ended(input, false);
    }

    /** @param normal whether the client sent a DISCONNECT that cancels its will */
    private void ended(DisconnectEventInput input, boolean normal) {
        Connection connection = of(input.getConnectionInformation());
        if (connection == null) {
            return;
        }
        connections.remove(input.getConnectionInformation());
        connection.close();
        boolean sessionEnds = connection.sessionExpirySeconds() == 0;
        connectAuthenticator.ifPresent(a -> a.disconnected(connection, sessionEnds));
        if (accepted.remove(connection.client, connection.number) && sessionEnds) {
            pubrecs.forget(connection.client);
        }
        sessions.closed(new SessionListener.Closed(
                connection.client,
                connection.number,
                normal || connection.isWillDiscarded(),
                connection.sessionExpirySeconds()));
    }

    /** The connection that a task of HiveMQ belongs to; null if it began before the extension did. */
    @Nullable
    Connection of(ConnectionInformation information) {
        return connections.get(information);
    }
}
