package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.outbox.Link;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import io.hereabouts.bridge.session.ClientConnection;
import io.hereabouts.bridge.session.SessionService;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The connection of an authenticated client, as an adapter between its {@link ClientTransport} and its session. It
 * passes acknowledgements and the close to the {@link SessionService}, and the session's packets to the transport.
 * Thread-safe.
 */
final class Connection implements ClientConnection, ClientTransport.Listener {

    /** The callback that sends the CONNACK and starts processing the client's packets, once the session is ready. */
    interface Acceptor {
        void accept(boolean sessionPresent, ReceivedPublishes received);
    }

    private final Client client;
    private final ClientTransport transport;
    private final Request request;
    private final Link.Options options;
    private final Consumer<Connection> onOpen;
    private final Acceptor acceptor;
    private final SessionService sessions;
    private final Refusals refusals;
    private final Executor loop;
    private final InstantSource clock;

    /** The tasks to run when the connection closes. Confined to the connection's event loop. */
    private final List<Runnable> onClose = new ArrayList<>(2);

    Connection(
            Client client,
            ClientTransport transport,
            Request request,
            Link.Options options,
            Consumer<Connection> onOpen,
            Acceptor acceptor,
            SessionService sessions,
            Refusals refusals,
            Executor loop,
            InstantSource clock) {
        this.client = client;
        this.transport = transport;
        this.request = request;
        this.options = options;
        this.onOpen = onOpen;
        this.acceptor = acceptor;
        this.sessions = sessions;
        this.refusals = refusals;
        this.loop = loop;
        this.clock = clock;
    }

    Client client() {
        return client;
    }

    /** Registers a task that runs when the connection closes. Must be called on the connection's event loop. */
    void onClose(Runnable task) {
        onClose.add(task);
    }

    void limitRate(RateQuotas.@Nullable Quota quota) {
        transport.limitRate(quota);
    }

    @Override
    public void opened() {
        onOpen.accept(this);
    }

    @Override
    public void acknowledged(List<Acknowledgement> acknowledgements) {
        sessions.acknowledged(this, acknowledgements);
    }

    @Override
    public void closed(boolean normal, long expirySeconds) {
        onClose.forEach(Runnable::run);
        sessions.closed(this, normal, expirySeconds);
    }

    @Override
    public Request request() {
        return request;
    }

    @Override
    public Remote remote() {
        return new Remote(client.user(), client.address(), client.protocol().version());
    }

    @Override
    public long number() {
        return client.connection();
    }

    @Override
    public void accept(boolean sessionPresent, ReceivedPublishes received) {
        acceptor.accept(sessionPresent, received);
    }

    @Override
    public void refuse(String tag, ReasonCode code, String reason) {
        refusals.count(client, "connect", tag, code, reason);
        transport.disconnect(code, reason);
    }

    @Override
    public void takenOver(String reason, Duration timeout) {
        transport.takeOver(reason, timeout);
    }

    @Override
    public void dropLastMessagesAfter(Duration timeout) {
        transport.dropLastMessagesAfter(timeout);
    }

    @Override
    public void drain() {
        transport.drain();
    }

    @Override
    public Link.Options options() {
        return options;
    }

    @Override
    public void send(List<Outbound> packets, @Nullable Runnable written) {
        transport.send(
                client.isFieldEdge()
                        ? packets.stream()
                                .map(packet -> UplinkIntake.wrap(packet, clock.millis()))
                                .toList()
                        : packets,
                written == null ? null : () -> loop.execute(written));
    }

    @Override
    public void disconnect(ReasonCode code, String reason) {
        transport.disconnect(code, reason);
    }
}
