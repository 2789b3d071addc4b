package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.InvalidPacketException.protocolError;

import io.hereabouts.bridge.connection.ClientTransport;
import io.hereabouts.bridge.connection.PublishIntake;
import io.hereabouts.bridge.connection.RateQuotas;
import io.hereabouts.bridge.connection.SubscribeIntake;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.security.RefusalLog;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.PrematureChannelClosureException;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.WebSocket08FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler.HandshakeComplete;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last handler of a connection's pipeline, and the {@link ClientTransport} that the edge uses for the connection.
 *
 * <pre>
 * AWAITING_CONNECT → AUTHENTICATING → AWAITING_SESSION → ACCEPTED, and from each of these states → ENDED
 * </pre>
 *
 * <p>Reading pauses from the CONNECT until the CONNACK, so no later packet is decoded before the client is accepted.
 * The connection ends as soon as either side has decided so, even if its socket stays open a little longer. The edge
 * learns of the end only when the {@link RequestQueue} is empty. All state is confined to the connection's event loop.
 */
final class ConnectionHandler extends ChannelInboundHandlerAdapter implements ClientTransport {

    /** The time from the start of a connection until its CONNECT must have arrived, including all handshakes. */
    static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(20);

    /** The longest time that a will waits until Kafka has stored the last messages of its connection. */
    private static final Duration WILL_TIMEOUT = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionHandler.class);

    /** Receives the reason for which the listener closes a connection, as a metric's tag and as a sentence. */
    interface RefusalListener {
        void refused(RefusalLog.Sender sender, String reason, String detail);
    }

    private enum State {
        AWAITING_CONNECT,
        /** The edge checks the CONNECT, or an earlier connection with the same client id has not ended yet. */
        AUTHENTICATING,
        /** {@link Listener#opened} has been called. */
        AWAITING_SESSION,
        ACCEPTED,
        ENDED
    }

    /** The fields of the CONNECT that are needed later. The others, such as the password and the will, are not kept. */
    private record Terms(
            String client,
            boolean hasAssignedId,
            MqttProtocol protocol,
            int keepAliveSeconds,
            int receiveMaximum,
            boolean hasWill) {
        @Nullable
        String assignedId() {
            return hasAssignedId ? client : null;
        }
    }

    /** The parts that process the packets of an accepted client. */
    private record Accepted(
            KeepAlive keepAlive, RequestQueue requests, IncomingPublishes incoming, OutgoingPublishes outgoing) {}

    private final Channel channel;
    private final PacketFramer framer;
    private final InboundMemory memory;
    private final ConnectionWriter writer;
    private final PublishRate rate;
    private final ConnectedClients clients;
    private final Duration publishTimeout;
    private final InstantSource clock;
    private final RefusalListener refusals;
    private final BiConsumer<ConnectPacket, ClientTransport> edge;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Future<?> connectTimeout;
    private State state = State.AWAITING_CONNECT;
    private PacketReader.ClaimedNames names = new PacketReader.ClaimedNames("", "");
    private boolean isReported;
    private boolean exceedsMemory;
    private boolean hasFailed;
    private @Nullable Takeover takeover;
    private @Nullable Terms terms;
    private @Nullable Listener listener;
    private @Nullable Accepted accepted;
    private Inbound.@Nullable Disconnect disconnect;
    private long expirySeconds;
    private boolean hasUnflushedPing;

    ConnectionHandler(
            Channel channel,
            PacketFramer framer,
            InboundMemory memory,
            ConnectedClients clients,
            Duration publishTimeout,
            InstantSource clock,
            RefusalListener refusals,
            BiConsumer<ConnectPacket, ClientTransport> edge) {
        this.channel = channel;
        this.framer = framer;
        this.memory = memory;
        memory.include(framer);
        this.writer = new ConnectionWriter(channel);
        this.rate = new PublishRate();
        this.clients = clients;
        this.publishTimeout = publishTimeout;
        this.clock = clock;
        this.refusals = refusals;
        this.edge = edge;
        this.connectTimeout =
                channel.eventLoop().schedule(this::connectTimedOut, CONNECT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    /** Tells the operator why the connection is being closed. Only the first reason counts. */
    void report(String reason, String detail) {
        if (!isReported) {
            isReported = true;
            refusals.refused(new RefusalLog.Sender(names.client(), names.user(), address()), reason, detail);
        }
    }

    private void refuse(String reason, ReasonCode code, String detail) {
        report(reason, detail);
        close(code, detail);
    }

    private void connectTimedOut() {
        report("no_connect", "no CONNECT has arrived within " + CONNECT_TIMEOUT.toSeconds() + " s");
        writer.close();
        end();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        switch (event) {
            case MqttProtocol protocol -> writer.useProtocol(protocol);
            case PacketReader.ClaimedNames claimed -> names = claimed;
            case SocketLimit.Evicted _
            when state != State.ENDED -> report("no_connect", "too many connections have not sent their CONNECT");
            case HandshakeComplete _ -> memory.include(ctx.pipeline().get(WebSocket08FrameDecoder.class));
            default -> {}
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) {
        if (state == State.AWAITING_CONNECT) {
            connect((Inbound.Connect) packet);
        } else if (state == State.ACCEPTED) {
            process((Inbound) packet, Objects.requireNonNull(accepted));
        }
    }

    private void connect(Inbound.Connect connect) {
        ConnectPacket packet = connect.packet();
        state = State.AUTHENTICATING;
        SocketLimit.protect(channel, true);
        connectTimeout.cancel(false);
        framer.pause(true);
        writer.useOptionsOf(connect);
        terms = new Terms(
                packet.client(),
                connect.hasAssignedId(),
                packet.protocol(),
                connect.keepAliveSeconds(),
                packet.receiveMaximum(),
                packet.will().isPresent());
        expirySeconds = packet.expirySeconds();
        if (!writer.fitsConnack(terms.assignedId())) {
            throw new InvalidPacketException(ReasonCode.PACKET_TOO_LARGE, "the Maximum Packet Size is too small");
        }
        edge.accept(packet, this);
    }

    private void process(Inbound packet, Accepted parts) {
        switch (packet) {
            case Inbound.Disconnect received -> {
                if (expirySeconds == 0 && Objects.requireNonNullElse(received.expirySeconds(), 0L) != 0) {
                    throw protocolError(
                            "a DISCONNECT must not set a Session Expiry Interval if that of the CONNECT was 0");
                }
                disconnect = received;
                expirySeconds = Objects.requireNonNullElse(received.expirySeconds(), expirySeconds);
                parts.requests().add(received);
                framer.stop();
            }
            case Inbound.Request request -> {
                framer.charge(request.bytes());
                parts.requests().add(request);
            }
            case Inbound.Acknowledge received ->
                parts.outgoing().acknowledged(received.type(), received.acknowledgement());
            case Inbound.Release release -> {
                parts.incoming().release(release.packetId());
                parts.requests().updatePause();
            }
            case Inbound.Ping _ -> {
                writer.pingResponse();
                hasUnflushedPing = true;
                parts.requests().updatePause();
            }
            case Inbound.Connect _ -> throw new IllegalStateException("PacketFramer has not refused a second CONNECT");
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (accepted != null) {
            accepted.keepAlive().extend();
            checkMemory();
        }
        if (hasUnflushedPing) {
            hasUnflushedPing = false;
            writer.flush();
        }
        if (takeover != null) {
            takeover.readCompleted();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        writer.writabilityChanged();
        if (accepted != null) {
            accepted.requests().updatePause();
        }
    }

    @Override
    public String address() {
        return ProxyHeaderHandler.clientAddress(channel);
    }

    @Override
    public Optional<X509Certificate> certificate() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        try {
            return tls == null
                    ? Optional.empty()
                    : Optional.of((X509Certificate) tls.engine().getSession().getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException e) {
            return Optional.empty();
        }
    }

    @Override
    public void admit(Listener admitted) {
        writer.executeIfOpen(() -> {
            var free = clients.add(
                    Objects.requireNonNull(terms).client(),
                    () -> takeOver("another connection has the same client id", publishTimeout),
                    ended);
            if (free.isEmpty()) {
                refuse(
                        "max_connections",
                        ReasonCode.QUOTA_EXCEEDED,
                        "the edge has reached mqtt.max-connections or ulimit -n");
                return;
            }
            var _ = free.get()
                    .thenRun(() -> writer.executeIfOpen(() -> {
                        state = State.AWAITING_SESSION;
                        listener = admitted;
                        admitted.opened();
                    }));
        });
    }

    @Override
    public void takeOver(String reason, Duration timeout) {
        writer.execute(() -> {
            if (takeover == null && writer.isOpen()) {
                takeover = Takeover.begin(channel, framer, writer, () -> closeTakenOver(reason));
            }
            Future<?> deadline = writer.schedule(timeout, () -> {
                closeTakenOver(reason);
                dropQueueAfter(Duration.ZERO);
            });
            var _ = ended.thenRun(() -> deadline.cancel(false));
        });
    }

    private void closeTakenOver(String reason) {
        if (state != State.ENDED) {
            close(ReasonCode.SESSION_TAKEN_OVER, reason);
            if (disconnect == null) {
                report("taken_over", reason);
            }
        }
    }

    @Override
    public void raisePacketLimit(int bytes) {
        writer.executeIfOpen(() -> framer.raiseLimit(bytes));
    }

    @Override
    public void limitRate(RateQuotas.@Nullable Quota quota) {
        writer.execute(() -> rate.limitTo(quota));
    }

    @Override
    public void accept(
            boolean sessionPresent,
            long maxExpirySeconds,
            Backpressure.Publisher publisher,
            PublishIntake publishes,
            SubscribeIntake subscriptions) {
        writer.executeIfOpen(() -> {
            Terms agreed = Objects.requireNonNull(terms);
            EventExecutor loop = channel.eventLoop();
            var keepAlive = new KeepAlive(channel, writer, agreed.keepAliveSeconds(), this::keepAliveExpired);
            var incoming = new IncomingPublishes(
                    loop, writer, publishes, agreed.protocol().isMqtt3(), publishTimeout, this::publishFailed);
            var outgoing = new OutgoingPublishes(
                    loop, writer, Objects.requireNonNull(listener)::acknowledged, agreed.receiveMaximum(), clock);
            var requests = new RequestQueue(
                    framer,
                    writer,
                    keepAlive,
                    rate,
                    publisher,
                    incoming,
                    publishes,
                    subscriptions,
                    this::checkMemory,
                    this::clientLeft);
            accepted = new Accepted(keepAlive, requests, incoming, outgoing);
            state = State.ACCEPTED;
            channel.pipeline().remove(UnauthenticatedBytes.class);
            // The CONNACK of MQTT 3.1 has no Session Present flag.
            boolean isPresent = sessionPresent && !agreed.protocol().version().equals("3.1");
            Long shortenedExpiry = expirySeconds > maxExpirySeconds ? maxExpirySeconds : null;
            writer.connack(isPresent, agreed.assignedId(), shortenedExpiry, framer.maxPacketBytes());
            writer.flush();
            framer.pause(false);
            memory.chargeTo(publisher.user());
            checkMemory();
        });
    }

    private void publishFailed(ReasonCode code, String detail) {
        // Any other failure is an outage, which is not logged for each client.
        if (code == ReasonCode.RECEIVE_MAXIMUM_EXCEEDED) {
            report("invalid_packet", detail);
        }
        disconnect(code, detail);
    }

    private void checkMemory() {
        if (!exceedsMemory
                && !memory.tryHold(Objects.requireNonNull(accepted).requests().bytes())) {
            exceedsMemory = true;
            // This is a task of its own, because a packet may be in progress.
            writer.execute(() -> {
                dropQueue();
                if (writer.isOpen()) {
                    refuse(
                            "packet_memory",
                            ReasonCode.QUOTA_EXCEEDED,
                            "too many large packets are being received, try again later");
                }
            });
        }
    }

    private void keepAliveExpired() {
        refuse("keep_alive", ReasonCode.KEEP_ALIVE_TIMEOUT, "the client has sent nothing for 1.5 times its Keep Alive");
    }

    private void clientLeft() {
        writer.close();
        end();
    }

    @Override
    public void send(List<Outbound> packets, @Nullable Runnable written) {
        writer.executeIfOpen(() -> Objects.requireNonNull(accepted).outgoing().send(packets, written));
    }

    @Override
    public void disconnect(ReasonCode code, String reason) {
        writer.executeIfOpen(() -> close(code, reason));
    }

    @Override
    public void dropLastMessagesAfter(Duration timeout) {
        writer.execute(() -> dropQueueAfter(timeout));
    }

    @Override
    public void drain() {
        writer.executeIfOpen(() -> Objects.requireNonNull(accepted)
                .incoming()
                .drain(() -> disconnect(ReasonCode.SERVER_SHUTTING_DOWN, "the edge is stopping, connect again")));
    }

    private void close(ReasonCode code, String reason) {
        // A DISCONNECT must not precede the CONNACK (MQTT 5.0 §3.14).
        if (state == State.ACCEPTED) {
            writer.disconnect(code, reason);
            if (code == ReasonCode.SESSION_TAKEN_OVER) {
                // The client may have left with a DISCONNECT, which a pause has kept from being decoded.
                framer.decodeRest();
            }
        } else {
            writer.refuse(code, reason);
        }
        end();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (state == State.ENDED) {
            return;
        }
        if (cause instanceof InvalidPacketException fault) {
            report(
                    fault.code() == ReasonCode.SERVER_BUSY ? "busy" : "invalid_packet",
                    String.valueOf(fault.getMessage()));
            if (state != State.ACCEPTED) {
                writer.refuse(fault);
            }
            close(fault.code(), String.valueOf(fault.getMessage()));
        } else if (cause instanceof IOException
                || cause instanceof DecoderException
                || cause instanceof PrematureChannelClosureException) {
            // The network, TLS or WebSocket has failed. The packets that have arrived take effect in channelInactive.
            if (cause instanceof CorruptedWebSocketFrameException) {
                report("invalid_packet", "WebSocket: " + cause.getMessage());
            } else if (cause.getCause() instanceof NotSslRecordException) {
                report("tls", "the client does not use TLS, but this port requires it");
            } else if (cause.getCause() instanceof SSLException failure) {
                reportTls(failure);
            } else {
                LOG.debug("The connection from {} has failed: {}", address(), cause.toString());
            }
            hasFailed = true;
            writer.close();
        } else {
            LOG.error("Failed to serve the connection from {}", address(), cause);
            dropQueue();
            refuse("bug", ReasonCode.UNSPECIFIED_ERROR, "internal error");
        }
    }

    private void reportTls(SSLException failure) {
        // Java has no type or code for this failure.
        if (String.valueOf(failure.getMessage()).contains("no cipher suites in common")) {
            report("cipher_suite", "no cipher suites in common; to admit the client, set mqtt.tls.extra-cipher-suites");
        } else {
            report("tls", "TLS: " + failure.getMessage());
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (state == State.ACCEPTED
                && disconnect == null
                && mayHaveUnreadBytes(Objects.requireNonNull(accepted).keepAlive())) {
            LOG.warn(
                    "The connection of client {} was lost under backpressure; its unread messages of QoS 0 are lost",
                    Objects.requireNonNull(terms).client());
        }
        end();
        // The queue stays charged to its user for as long as it outlives the socket.
        var _ = ended.thenRun(memory::release);
    }

    /** A connection that has ended without a failure and outside a pause has been read to its end. */
    private boolean mayHaveUnreadBytes(KeepAlive keepAlive) {
        return keepAlive.wasPausedRecently() && (hasFailed || framer.isPaused());
    }

    /** Stops reading and writing. The queue goes on, and the will and the next connection wait for it. */
    private void end() {
        if (state == State.ENDED) {
            return;
        }
        state = State.ENDED;
        SocketLimit.protect(channel, false);
        connectTimeout.cancel(false);
        framer.stop();
        if (accepted == null) {
            reportEnd();
            return;
        }
        accepted.keepAlive().cancel();
        accepted.outgoing().report();
        try {
            accepted.requests().close(this::queueEnded);
        } finally {
            dropQueueAfter(publishTimeout);
        }
    }

    private void dropQueue() {
        if (accepted != null) {
            accepted.requests().dropAll();
        }
    }

    private void dropQueueAfter(Duration timeout) {
        if (accepted != null) {
            accepted.requests().dropAfter(timeout, this::queueTimedOut);
        }
    }

    private void queueTimedOut() {
        // An earlier reason for closing the connection must not hide this loss.
        isReported = false;
        report("queue_timeout", "the last messages of the closed connection were not written in time");
    }

    /** A will could still overtake the written messages, because QoS 2 has a producer of its own. */
    private void queueEnded() {
        CompletableFuture<?> stored =
                Objects.requireNonNull(accepted).incoming().lastWrites();
        if (stored.isDone()
                || isNormalDisconnect()
                || !Objects.requireNonNull(terms).hasWill()) {
            reportEnd();
        } else {
            var _ = CompletableFuture.anyOf(stored, writer.after(WILL_TIMEOUT))
                    .whenComplete((done, failure) -> writer.execute(this::reportEnd));
        }
    }

    private boolean isNormalDisconnect() {
        return disconnect != null && disconnect.isNormal();
    }

    /** Tells the edge that the connection has ended, and lets the next connection of the client id proceed. */
    private void reportEnd() {
        try {
            if (listener != null) {
                listener.closed(isNormalDisconnect(), expirySeconds);
            }
        } finally {
            ended.complete(null);
        }
    }
}
