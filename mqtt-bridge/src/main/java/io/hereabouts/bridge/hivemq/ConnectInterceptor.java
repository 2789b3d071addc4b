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
import com.hivemq.extension.sdk.api.events.client.parameters.ConnectionStartInput;
import com.hivemq.extension.sdk.api.events.client.parameters.DisconnectEventInput;
import com.hivemq.extension.sdk.api.interceptor.connect.ConnectInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.connect.parameter.ConnectInboundInput;
import com.hivemq.extension.sdk.api.interceptor.connect.parameter.ConnectInboundOutput;
import com.hivemq.extension.sdk.api.packets.connect.ConnectPacket;
import io.hereabouts.bridge.hivemq.internal.BrokerThreads;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.hivemq.internal.ReasonCodes;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Follows connections from CONNECT to their end. Refuses a CONNECT with an invalid will or location, and takes wills
 * about entities from HiveMQ. Thread-safe.
 */
final class ConnectInterceptor implements SimpleAuthenticator, ClientLifecycleEventListener, ConnectInboundInterceptor {

    private static final String CHECKED = "hereabouts.checked";

    private final BrokerThreads threads;
    private final ConnectChecks checks;
    private final Optional<ConnectAuthenticator> connectAuthenticator;

    /**
     * The connections that have begun. HiveMQ does not report the end of those that it refuses by itself, so the keys
     * are weak: HiveMQ holds them as long as the connection is open.
     */
    private final Map<ConnectionInformation, Connection> connections = Collections.synchronizedMap(new WeakHashMap<>());

    private final AtomicLong last = new AtomicLong();

    /**
     * CONNECT packets until the start of their connections. HiveMQ may never report that start, so the keys are
     * weak: HiveMQ holds them as long as the connection is open.
     */
    private final Map<ConnectionInformation, CheckedConnect> checked = Collections.synchronizedMap(new WeakHashMap<>());

    private final SessionConnection.Shared edge;

    ConnectInterceptor(SessionConnection.Shared edge) {
        EdgeRuntime runtime = edge.runtime();
        this.edge = edge;
        this.threads = new BrokerThreads(runtime.watchdog());
        this.checks = new ConnectChecks(runtime, edge.security(), edge.publishing(), edge.devices());
        this.connectAuthenticator = edge.security()
                .access()
                .map(access -> new ConnectAuthenticator(runtime, edge.security(), access, checks, edge.sessions()));
        connectAuthenticator.ifPresent(authenticator -> runtime.beforeClients(() -> authenticator.start(this::open)));
    }

    /**
     * HiveMQ calls this before it reports the start of the connection, and later knows the will only as it is left
     * here. Wills about entities are taken out, so HiveMQ does not know of them.
     */
    @Override
    public void onConnect(ConnectInboundInput input, ConnectInboundOutput output) {
        ConnectionInformation information = input.getConnectionInformation();
        threads.discover(information);
        ConnectPacket connect = input.getConnectPacket();
        if (connect.getWillPublish().isPresent()) {
            information.getConnectionAttributeStore().putAsString(CHECKED, "asked");
            checked.put(information, checks.intercept(connect, output.getConnectPacket()));
        }
    }

    private CheckedConnect takeChecked(ConnectionInformation information) {
        CheckedConnect connect = checked.remove(information);
        if (connect != null) {
            return connect;
        }
        return information.getConnectionAttributeStore().getAsString(CHECKED).isPresent()
                ? CheckedConnect.refused("bug", ReasonCode.UNSPECIFIED_ERROR, "internal error")
                : CheckedConnect.PLAIN;
    }

    @Override
    public void onMqttConnectionStart(ConnectionStartInput input) {
        ConnectionInformation information = input.getConnectionInformation();
        long number = last.incrementAndGet();
        String client = input.getClientInformation().getClientId();
        String address =
                information.getInetAddress().map(InetAddress::getHostAddress).orElse("");
        ConnectPacket connect = input.getConnectPacket();
        Connection connection =
                new Connection(number, client, takeChecked(information), address, connect, edge.runtime());
        if (connectAuthenticator.isEmpty()) {
            checks.check(connection, connect, connection.user(), Optional.empty());
        }
        connections.put(information, connection);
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
        return connectOf(input.getConnectionInformation()).refused().isPresent() ? this : null;
    }

    private CheckedConnect connectOf(ConnectionInformation information) {
        Connection connection = of(information);
        return connection == null ? CheckedConnect.PLAIN : connection.connect;
    }

    @Override
    public void onConnect(SimpleAuthInput input, SimpleAuthOutput output) {
        Connection connection = of(input.getConnectionInformation());
        Optional<RefusedConnect> refused =
                connectOf(input.getConnectionInformation()).refused();
        if (connectAuthenticator.isPresent() && connection != null) {
            // only an admitted client learns what is wrong with its CONNECT
            connectAuthenticator.get().decide(connection, input, output);
        } else if (connectAuthenticator.isPresent()) {
            output.failAuthentication();
        } else if (refused.isPresent()) {
            edge.runtime().metrics().refused("connect", refused.get().metricTag());
            output.failAuthentication(
                    ReasonCodes.connack(refused.get().code()), refused.get().reason());
        } else {
            output.authenticateSuccessfully();
        }
    }

    private List<Connection> open() {
        synchronized (connections) {
            return List.copyOf(connections.values());
        }
    }

    @Override
    public void onAuthenticationSuccessful(AuthenticationSuccessfulInput input) {}

    /** Joins a connection that HiveMQ has accepted to its session. */
    void install(Connection connection, ClientContext context, ConnectionInformation information) {
        // keeps a DISCONNECT from overtaking what the client has sent before
        context.addDisconnectInboundInterceptor((in, out) -> {});
        ClientPipeline pipeline = new SessionConnection(edge, connection, information).pipeline();
        connection.pipeline(pipeline);
        pipeline.install();
        connectAuthenticator.ifPresent(authenticator -> authenticator.watch(connection));
    }

    @Override
    public void onDisconnect(DisconnectEventInput input) {
        connections.remove(input.getConnectionInformation());
    }

    /** The connection that a task of HiveMQ belongs to; null if it began before the extension did. */
    @Nullable
    Connection of(ConnectionInformation information) {
        return connections.get(information);
    }
}
