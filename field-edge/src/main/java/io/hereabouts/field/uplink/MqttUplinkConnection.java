package io.hereabouts.field.uplink;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAck;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.Mqtt5Unsubscribe;
import io.hereabouts.bridge.subscription.SubscribeResult;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.reactivex.disposables.CompositeDisposable;
import io.reactivex.processors.UnicastProcessor;
import io.reactivex.schedulers.Schedulers;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One MQTT connection to an uplink, with a session that never expires. Each connection uses a new MQTT client, so that
 * the client library retransmits nothing. Only the {@link Uploader} sends publications again, and it keeps their order.
 */
final class MqttUplinkConnection implements UplinkConnection {

    private static final int CONNECT_SECONDS = 5;
    private static final int CONNACK_SECONDS = 20;
    private static final int PACKET_OVERHEAD_BYTES = 64;

    private final JournalThread thread;
    private final Listener listener;
    private final Mqtt5AsyncClient client;
    private final CompositeDisposable flows = new CompositeDisposable();
    private final UnicastProcessor<Mqtt5Publish> outgoing = UnicastProcessor.create();
    private final Deque<Consumer<Optional<String>>> unanswered = new ArrayDeque<>();
    private int maxRecordBytes;
    private boolean closed;

    private MqttUplinkConnection(
            URI address, UplinkConfig config, EdgeId edge, JournalThread thread, Listener listener) {
        this.thread = thread;
        this.listener = listener;
        this.client = Mqtt5Client.builder()
                .identifier(UplinkProtocol.CLIENT_PREFIX + edge)
                .transportConfig()
                .serverHost(address.getHost())
                .serverPort(address.getPort())
                .sslConfig(address.getScheme().equals("mqtts") ? config.tls() : null)
                .socketConnectTimeout(CONNECT_SECONDS, TimeUnit.SECONDS)
                .mqttConnectTimeout(CONNACK_SECONDS, TimeUnit.SECONDS)
                .applyTransportConfig()
                .executorConfig()
                .nettyThreads(1)
                .applicationScheduler(Schedulers.from(thread))
                .applyExecutorConfig()
                .simpleAuth(config.credentials().orElse(null))
                .addDisconnectedListener(context -> thread.execute(() -> fail(context.getCause())))
                .buildAsync();
    }

    static Connector connector(UplinkConfig config, EdgeId edge, JournalThread thread) {
        return (address, keepAliveSeconds, listener) -> {
            var connection = new MqttUplinkConnection(address, config, edge, thread, listener);
            connection.open(keepAliveSeconds);
            return connection;
        };
    }

    private void open(int keepAliveSeconds) {
        // The callback is registered before connecting. Otherwise the client library would acknowledge and drop the
        // messages that are queued in the session.
        flows.add(client.toRx()
                .publishes(MqttGlobalPublishFilter.ALL, /* manualAcknowledgement= */ true)
                .subscribe(this::received, this::fail));
        whenAnswered(
                client.connectWith()
                        .cleanStart(false)
                        .noSessionExpiry()
                        .keepAlive(keepAliveSeconds)
                        .restrictions()
                        .receiveMaximum(WINDOW)
                        .applyRestrictions()
                        .send(),
                (connack, failure) -> {
                    if (connack == null) {
                        fail(Objects.requireNonNull(failure));
                    } else {
                        maxRecordBytes = connack.getRestrictions().getMaximumPacketSize() - PACKET_OVERHEAD_BYTES;
                        flows.add(client.toRx().publish(outgoing).subscribe(this::published, this::fail));
                        listener.connected(connack.isSessionPresent());
                    }
                });
    }

    private void received(Mqtt5Publish publish) {
        if (!closed) {
            listener.received(new Download(
                    publish.getPayloadAsBytes(), publish.getQos() == MqttQos.AT_MOST_ONCE, publish::acknowledge));
        }
    }

    @Override
    public void send(byte[] record, Consumer<Optional<String>> answer) {
        if (record.length > maxRecordBytes) {
            // An empty record is sent in place of the oversized one. The uplink rejects it, and so the rejection is
            // reported in order with the answers to the other records.
            send(new byte[0], refusal -> answer.accept(Optional.of("exceeds the uplink's mqtt.max-packet")));
            return;
        }
        unanswered.add(answer);
        Mqtt5Publish publish = Mqtt5Publish.builder()
                .topic(UplinkProtocol.TOPIC)
                .qos(MqttQos.AT_LEAST_ONCE)
                .payload(record)
                .build();
        thread.afterSync(() -> outgoing.onNext(publish));
    }

    private void published(Mqtt5PublishResult result) {
        Throwable error = result.getError().orElse(null);
        if (closed) {
            return;
        }
        if (error == null || error instanceof Mqtt5PubAckException) {
            listener.answered();
            unanswered.remove().accept(Optional.ofNullable(error).map(MqttFailures::of));
        } else {
            fail(error);
        }
    }

    @Override
    public void subscribe(Mqtt5Subscribe subscribe, Consumer<SubscribeResult> answer) {
        whenAnswered(client.subscribe(subscribe), (suback, failure) -> {
            if (failure instanceof Mqtt5SubAckException refused) {
                Mqtt5SubAck packet = refused.getMqttMessage();
                answer.accept(new SubscribeResult(
                        ReasonCode.of(packet.getReasonCodes().get(0).getCode()),
                        packet.getReasonString().map(Object::toString).orElse("")));
            } else if (failure == null) {
                answer.accept(SubscribeResult.GRANTED);
            } else {
                fail(failure);
            }
        });
    }

    @Override
    public void unsubscribe(Mqtt5Unsubscribe unsubscribe, Runnable done) {
        whenAnswered(client.unsubscribe(unsubscribe), (unsuback, failure) -> {
            if (failure == null) {
                done.run();
            } else {
                fail(failure);
            }
        });
    }

    private <T> void whenAnswered(CompletableFuture<T> answer, BiConsumer<@Nullable T, @Nullable Throwable> then) {
        var _ = answer.whenComplete((value, failure) -> thread.execute(() -> {
            if (!closed) {
                then.accept(value, failure instanceof CompletionException ? failure.getCause() : failure);
            } else if (value instanceof Mqtt5ConnAck) {
                var _ = client.disconnect();
            }
        }));
    }

    private void fail(Throwable cause) {
        boolean takenOver = cause instanceof Mqtt5DisconnectException disconnect
                && disconnect.getMqttMessage().getReasonCode() == Mqtt5DisconnectReasonCode.SESSION_TAKEN_OVER;
        if (!closed && takenOver) {
            listener.failed("another field edge has the same edge.id; each needs its own", Failure.TAKEN_OVER);
        } else if (!closed) {
            listener.failed(
                    MqttFailures.of(cause), cause instanceof Mqtt5ConnAckException ? Failure.REFUSED : Failure.LOST);
        }
    }

    @Override
    public void close() {
        closed = true;
        // The client disconnects before its message callback is removed. Without that callback, the client library
        // would acknowledge and drop incoming messages.
        var _ = client.disconnect().whenComplete((done, failure) -> flows.dispose());
    }
}
