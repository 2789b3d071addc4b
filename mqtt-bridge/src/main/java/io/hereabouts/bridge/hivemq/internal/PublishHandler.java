package io.hereabouts.bridge.hivemq.internal;

import com.google.common.collect.ImmutableList;
import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.bootstrap.ClientState;
import com.hivemq.extensions.packets.publish.PublishPacketImpl;
import com.hivemq.mqtt.message.MessageWithID;
import com.hivemq.mqtt.message.ProtocolVersion;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.pubcomp.PUBCOMP;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.publish.PUBLISHFactory;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import com.hivemq.mqtt.message.pubrel.PUBREL;
import com.hivemq.mqtt.message.reason.Mqtt5PubAckReasonCode;
import com.hivemq.mqtt.message.reason.Mqtt5PubRecReasonCode;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes the PUBLISH packets of a connection that go to Kafka from HiveMQ, and acknowledges each when Kafka has it. The
 * acknowledgements of those that stay with HiveMQ are put between them, in the order of arrival (MQTT 5.0 §4.6). If
 * Kafka fails, the client is disconnected and sends the rest again, so that none overtakes. Runs on the connection's
 * event loop.
 */
final class PublishHandler extends ChannelDuplexHandler {

    /** A PUBACK or PUBREC that is owed. */
    private static final class Answer {
        final int packetId;
        final long since = System.nanoTime();
        CompletableFuture<Void> ready;

        /** Null until HiveMQ has answered. */
        @Nullable
        Object packet;

        @Nullable
        ChannelPromise promise;

        Answer(int packetId, CompletableFuture<Void> ready, @Nullable Object packet) {
            this.packetId = packetId;
            this.ready = ready;
            this.packet = packet;
        }
    }

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final Duration timeout;
    private final BiConsumer<ReasonCode, String> disconnect;
    private final Deque<Answer> answers = new ArrayDeque<>(2);
    private final IntObjectMap<Answer> ofBroker = new IntObjectHashMap<>(2);
    private @Nullable ChannelHandlerContext context;
    private @Nullable PublishIntake intake;

    /** The answer whose readiness is awaited. */
    private @Nullable Answer awaited;

    /** Ends the connection once nothing is owed; no PUBLISH is taken meanwhile. */
    private @Nullable Runnable closing;

    private boolean timing;
    private boolean swallowsPubcomp;

    PublishHandler(Duration timeout, BiConsumer<ReasonCode, String> disconnect) {
        this.timeout = timeout;
        this.disconnect = disconnect;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
    }

    /** To be called before the CONNACK. */
    void open(PublishIntake opened) {
        intake = opened;
    }

    void drain(ReasonCode code, String reason) {
        if (closing == null && context != null) {
            closing = () -> disconnect.accept(code, reason);
            answer(context);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof PUBLISH publish) {
            // HiveMQ goes on reading until its DISCONNECT is written, and even after the close
            if (closing == null
                    && ClientConnectionContext.of(ctx.channel()).getClientState() == ClientState.AUTHENTICATED) {
                received(ctx, publish);
            }
        } else if (message instanceof PUBREL pubrel) {
            // HiveMQ answers any PUBREL
            CompletableFuture<Void> released = Objects.requireNonNull(intake).released(pubrel.getPacketIdentifier());
            var unused = released.thenRunAsync(() -> ctx.fireChannelRead(pubrel), ctx.executor());
        } else {
            ctx.fireChannelRead(message);
        }
    }

    private void received(ChannelHandlerContext ctx, PUBLISH publish) {
        int packetId = publish.getPacketIdentifier();
        if (publish.getQoS() != QoS.AT_MOST_ONCE && ofBroker.containsKey(packetId)) {
            // sent again before its answer, which serves both
            return;
        }
        PublishIntake.Outcome outcome = Objects.requireNonNull(intake).received(new PublishPacketImpl(publish));
        if (outcome instanceof PublishIntake.ToBroker toBroker) {
            toBroker(ctx, without(toBroker.stripped(), publish), toBroker.after());
        } else if (publish.getQoS() == QoS.AT_MOST_ONCE) {
            return;
        } else if (outcome instanceof PublishIntake.Taken taken) {
            answers.add(new Answer(
                    packetId,
                    taken.stored(),
                    publish.getQoS() == QoS.AT_LEAST_ONCE ? new PUBACK(packetId) : new PUBREC(packetId)));
            if (taken.stored().isCompletedExceptionally()) {
                // the next PUBLISH would overtake it; the connection ends when its answer is due
                closing = () -> {};
            }
        } else if (outcome instanceof PublishIntake.Refused refused) {
            refuse(ctx, publish, refused);
        }
        if (awaited == null) {
            answer(ctx);
        }
    }

    private void toBroker(ChannelHandlerContext ctx, PUBLISH publish, CompletableFuture<Void> after) {
        int packetId = publish.getPacketIdentifier();
        if (publish.getQoS() != QoS.AT_MOST_ONCE) {
            Answer answer = new Answer(packetId, after, null);
            answers.add(answer);
            ofBroker.put(packetId, answer);
        }
        if (publish.getQoS() == QoS.EXACTLY_ONCE) {
            // HiveMQ would take it for a duplicate if the packet id was last released in another session or at another
            // edge
            swallowsPubcomp = true;
            ctx.fireChannelRead(new PUBREL(packetId));
            swallowsPubcomp = false;
        }
        ctx.fireChannelRead(publish);
    }

    private static PUBLISH without(List<String> names, PUBLISH publish) {
        if (names.isEmpty()) {
            return publish;
        }
        ImmutableList<MqttUserProperty> left = publish.getUserProperties().asList().stream()
                .filter(property -> !names.contains(property.getName()))
                .collect(ImmutableList.toImmutableList());
        return new PUBLISHFactory.Mqtt5Builder()
                .fromPublish(publish)
                .withUserProperties(Mqtt5UserProperties.of(left))
                .build();
    }

    private void refuse(ChannelHandlerContext ctx, PUBLISH publish, PublishIntake.Refused refused) {
        int packetId = publish.getPacketIdentifier();
        Object packet = refusal(ctx, packetId, publish.getQoS() == QoS.AT_LEAST_ONCE, refused.code(), refused.reason());
        if (packet == null) {
            drain(refused.code(), refused.reason());
        } else {
            answers.add(new Answer(packetId, refused.after(), packet));
        }
    }

    /**
     * Null if the connection has to end instead: MQTT 5 allows some reason codes only in a DISCONNECT. MQTT 3 has none,
     * so what is refused for good is acknowledged, or the client would send it for ever.
     */
    private static @Nullable Object refusal(
            ChannelHandlerContext ctx, int packetId, boolean isPuback, ReasonCode reasonCode, String reason) {
        if (ClientConnectionContext.of(ctx.channel()).getProtocolVersion() != ProtocolVersion.MQTTv5) {
            if (reasonCode == ReasonCode.QUOTA_EXCEEDED) {
                return null;
            }
            return isPuback ? new PUBACK(packetId) : new PUBREC(packetId);
        }
        Mqtt5PubAckReasonCode code = Mqtt5PubAckReasonCode.fromCode(reasonCode.code());
        if (code == null) {
            return null;
        }
        Mqtt5UserProperties none = Mqtt5UserProperties.NO_USER_PROPERTIES;
        return isPuback
                ? new PUBACK(packetId, code, reason, none)
                : new PUBREC(packetId, Mqtt5PubRecReasonCode.fromCode(code.getCode()), reason, none);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        Answer answer = message instanceof PUBACK || message instanceof PUBREC
                ? ofBroker.remove(((MessageWithID) message).getPacketIdentifier())
                : null;
        if (answer != null) {
            if (message instanceof PUBREC pubrec && pubrec.getReasonCode().isError()) {
                var unused = Objects.requireNonNull(intake).released(answer.packetId);
            }
            answer.packet = message;
            answer.promise = promise;
            answer(ctx);
        } else if (swallowsPubcomp && message instanceof PUBCOMP) {
            promise.setSuccess();
        } else {
            var unused = ctx.write(message, promise);
        }
    }

    /** Writes the answers that are ready, and waits for the first that is not. */
    private void answer(ChannelHandlerContext ctx) {
        boolean written = false;
        Answer next = answers.peek();
        while (next != null && next.packet != null && next.ready.isDone() && !next.ready.isCompletedExceptionally()) {
            var unused = ctx.write(next.packet, next.promise == null ? ctx.newPromise() : next.promise);
            written = true;
            answers.remove();
            next = answers.peek();
        }
        if (written) {
            ctx.flush();
        }
        if (next == null && closing != null) {
            closing.run();
        } else if (next != null && next.ready.isCompletedExceptionally()) {
            failed(
                    ctx,
                    next,
                    next.ready.handle((done, failure) -> cause(failure)).join());
        } else if (next != null && next.packet != null && !next.equals(awaited)) {
            await(ctx, next);
        }
    }

    private void await(ChannelHandlerContext ctx, Answer next) {
        awaited = next;
        var unused = next.ready.whenCompleteAsync(
                (done, failure) -> {
                    if (next.equals(awaited)) {
                        awaited = null;
                        answer(ctx);
                    }
                },
                ctx.executor());
        if (!timing) {
            checkTimeout(ctx);
        }
    }

    private void checkTimeout(ChannelHandlerContext ctx) {
        Answer oldest = answers.peek();
        timing = oldest != null && !oldest.ready.isDone() && ctx.channel().isActive();
        if (oldest != null && timing) {
            long left = oldest.since + timeout.toNanos() - System.nanoTime();
            if (left > 0) {
                var unused = ctx.executor().schedule(() -> checkTimeout(ctx), left, TimeUnit.NANOSECONDS);
            } else {
                fail("timed out after " + timeout.toMillis() + " ms");
            }
        }
    }

    private void fail(String cause) {
        answers.clear();
        ofBroker.clear();
        closing =
                () -> disconnect.accept(ReasonCode.QUOTA_EXCEEDED, "Kafka has not acknowledged the PUBLISH: " + cause);
        closing.run();
    }

    private void failed(ChannelHandlerContext ctx, Answer answer, Throwable cause) {
        String reason =
                Objects.requireNonNullElse(cause.getMessage(), cause.getClass().getSimpleName());
        if (!(cause instanceof PublishIntake.RefusedLaterException refused)) {
            fail(reason);
            return;
        }
        answer.packet = refusal(ctx, answer.packetId, answer.packet instanceof PUBACK, refused.code, reason);
        answer.ready = DONE;
        if (answer.packet == null) {
            answers.clear();
            closing = () -> disconnect.accept(refused.code, reason);
        }
        answer(ctx);
    }

    private static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
