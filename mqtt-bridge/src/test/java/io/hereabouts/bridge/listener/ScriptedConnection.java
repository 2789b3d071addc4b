package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.connection.ClientTransport;
import io.hereabouts.bridge.connection.PreparedRecord;
import io.hereabouts.bridge.connection.PublishIntake;
import io.hereabouts.bridge.connection.SubscribeIntake;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.netty.handler.codec.mqtt.MqttMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Both ends of one connection to a {@link ScriptedEdge}: the client's socket, and the part of the edge that receives
 * the client's packets. The connection's event loop runs only when the test acts on this connection or looks at it.
 */
final class ScriptedConnection implements ClientTransport.Listener, PublishIntake, SubscribeIntake {

    static final CompletableFuture<Void> STORED = CompletableFuture.completedFuture(null);

    final EmbeddedSocket socket;
    final Backpressure.Publisher publisher;

    /** The results for the next PUBLISH and PUBREL packets. When there are none, a packet is stored at once. */
    final Deque<CompletableFuture<Void>> outcomes = new ArrayDeque<>();

    /** One task for each unanswered SUBSCRIBE and UNSUBSCRIBE, which grants that request. */
    final Deque<Runnable> answers = new ArrayDeque<>();

    /** The permits for the next records. A message counts as replayed while there are any. */
    final Deque<CompletableFuture<Void>> replayPermits = new ArrayDeque<>();

    int recordsPerMessage = 1;

    private final boolean isWebSocket;
    private final List<String> events = new ArrayList<>();
    private @Nullable ConnectPacket connect;
    private int packetsTaken;

    ScriptedConnection(EmbeddedSocket socket, boolean isWebSocket, Backpressure.Publisher publisher) {
        this.socket = socket;
        this.isWebSocket = isWebSocket;
        this.publisher = publisher;
    }

    /** Returns a delivery without a payload. */
    static Outbound delivery(int qos, int packetId) {
        return new Outbound.Publish(
                new Recipient("c", qos, List.of(), List.of(), RetainFlag.CLEARED, null),
                new Message("car", ScriptedLog.publication("id", qos, 0), 0, null, null),
                packetId,
                false,
                Long.MAX_VALUE,
                UserPropertyNames.DEFAULT);
    }

    /** Sends the client's bytes in one write. */
    ScriptedConnection send(byte[]... bytes) {
        socket.receive(ClientBytes.concat(bytes));
        return this;
    }

    ScriptedConnection admit() {
        transport().admit(this);
        socket.runEventLoop();
        return this;
    }

    ScriptedConnection accept() {
        transport().accept(/* sessionPresent= */ false, /* maxExpirySeconds= */ Long.MAX_VALUE, publisher, this, this);
        socket.runEventLoop();
        return this;
    }

    ClientTransport transport() {
        return socket.pipeline().get(ConnectionHandler.class);
    }

    ConnectPacket connectPacket() {
        return Objects.requireNonNull(connect);
    }

    /** Returns what has reached the edge since the last call. */
    List<String> events() {
        socket.runEventLoop();
        List<String> taken = List.copyOf(events);
        events.clear();
        return taken;
    }

    /** Returns the packets that have reached the client since the last call. */
    List<MqttMessage> packets() {
        socket.runEventLoop();
        List<MqttMessage> all = WrittenPackets.decode(socket.output(), isWebSocket);
        List<MqttMessage> taken = all.subList(packetsTaken, all.size());
        packetsTaken = all.size();
        return taken;
    }

    /** Like {@link #packets}, in the words of {@link WrittenPackets#describe}. */
    List<String> written() {
        return packets().stream().map(WrittenPackets::describe).toList();
    }

    void connectedIfOwn(ConnectPacket packet, ClientTransport transport) {
        if (transport.equals(transport())) {
            connect = packet;
            events.add("CONNECT");
        }
    }

    @Override
    public void opened() {
        events.add("opened");
    }

    @Override
    public void acknowledged(List<Acknowledgement> acknowledgements) {
        events.add("acknowledged "
                + acknowledgements.stream()
                        .map(each -> each.kind() + " " + each.packetId())
                        .toList());
    }

    @Override
    public void closed(boolean normal, long expirySeconds) {
        events.add(normal ? "closed normally" : "closed");
    }

    @Override
    public CompletableFuture<List<PreparedRecord>> prepare(int packetId, ApplicationMessage message, int packetBytes) {
        var record = new PreparedRecord(
                packetBytes,
                /* isReplayed= */ !replayPermits.isEmpty(),
                () -> {
                    events.add("PUBLISH " + (message.qos() == 0 ? 0 : packetId));
                    return Objects.requireNonNullElse(outcomes.poll(), STORED);
                });
        return CompletableFuture.completedFuture(Collections.nCopies(recordsPerMessage, record));
    }

    @Override
    public CompletableFuture<Void> replayPermit() {
        return replayPermits.remove();
    }

    @Override
    public void dropped(int records) {
        events.addAll(Collections.nCopies(records, "dropped"));
    }

    @Override
    public CompletableFuture<Void> released(int packetId) {
        events.add("PUBREL " + packetId);
        return Objects.requireNonNullElse(outcomes.poll(), STORED);
    }

    @Override
    public void subscribe(SubscribePacket packet, Consumer<SubscribePacket.Answer> suback) {
        events.add("SUBSCRIBE");
        var codes = Collections.nCopies(packet.filters().size(), ReasonCode.SUCCESS);
        answers.add(() -> suback.accept(new SubscribePacket.Answer(codes, "", Map.of())));
    }

    @Override
    public void unsubscribe(UnsubscribePacket packet, Consumer<UnsubscribePacket.Answer> unsuback) {
        events.add("UNSUBSCRIBE");
        var codes = Collections.nCopies(packet.topicFilters().size(), ReasonCode.SUCCESS);
        answers.add(() -> unsuback.accept(new UnsubscribePacket.Answer(codes, "")));
    }
}
