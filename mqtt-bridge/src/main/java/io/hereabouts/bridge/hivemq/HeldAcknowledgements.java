package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.interceptor.puback.PubackOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.puback.parameter.PubackOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.puback.parameter.PubackOutboundOutput;
import com.hivemq.extension.sdk.api.interceptor.pubrec.PubrecOutboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.pubrec.parameter.PubrecOutboundInput;
import com.hivemq.extension.sdk.api.interceptor.pubrec.parameter.PubrecOutboundOutput;
import com.hivemq.extension.sdk.api.interceptor.pubrel.PubrelInboundInterceptor;
import com.hivemq.extension.sdk.api.interceptor.pubrel.parameter.PubrelInboundInput;
import com.hivemq.extension.sdk.api.interceptor.pubrel.parameter.PubrelInboundOutput;
import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.packets.publish.AckReasonCode;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.hivemq.internal.ClientPipeline;
import io.hereabouts.bridge.publish.PendingPubrecs;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Holds the PUBACKs and PUBRECs of one connection until Kafka has acknowledged the publications; see
 * {@link PublishInterceptor}.
 */
final class HeldAcknowledgements
        implements PubackOutboundInterceptor, PubrecOutboundInterceptor, PubrelInboundInterceptor {

    private final EdgeRuntime runtime;
    private final Broker broker;
    private final PendingPubrecs pubrecs;
    private final String client;
    private final ClientPipeline pipeline;

    /** What each PUBACK waits for, by packet id. */
    private final Map<Integer, CompletableFuture<Void>> pubacks = new ConcurrentHashMap<>();

    /** Whether the connection is being closed because a PUBLISH cannot be acknowledged. */
    private volatile boolean closing;

    HeldAcknowledgements(
            EdgeRuntime runtime, Broker broker, PendingPubrecs pubrecs, String client, ClientPipeline pipeline) {
        this.runtime = runtime;
        this.broker = broker;
        this.pubrecs = pubrecs;
        this.client = client;
        this.pipeline = pipeline;
    }

    /**
     * Whether a PUBLISH must not be accepted: a duplicate at QoS 2, or one at QoS 1 behind another that cannot be
     * acknowledged. The client sends both again, and the later one would overtake.
     */
    boolean isIgnored(PublishPacket publish) {
        return publish.getQos() == Qos.EXACTLY_ONCE
                ? pubrecs.isAccepted(client, publish.getPacketId())
                : publish.getQos() == Qos.AT_LEAST_ONCE && closing;
    }

    /** Makes the acknowledgement of the PUBLISH wait for this. */
    void hold(PublishPacket publish, CompletableFuture<Void> stored) {
        switch (publish.getQos()) {
            case AT_MOST_ONCE -> {}
            case AT_LEAST_ONCE -> pubacks.put(publish.getPacketId(), stored);
            case EXACTLY_ONCE -> pubrecs.hold(client, publish.getPacketId(), stored);
        }
    }

    /**
     * Makes HiveMQ forget the packet id of a QoS 2 PUBLISH that is refused. HiveMQ records the id before anybody can
     * refuse, and would answer the next PUBLISH with that id by a success, without asking the edge. If the connection
     * has ended by now, the next one is refused like this one, and the one after that is accepted.
     */
    void refused(PublishPacket publish, Refusal why) {
        if (publish.getQos() == Qos.EXACTLY_ONCE) {
            hold(publish, CompletableFuture.failedFuture(why));
            pipeline.forget(publish.getPacketId());
        }
    }

    @Override
    public void onOutboundPuback(PubackOutboundInput input, PubackOutboundOutput output) {
        CompletableFuture<Void> stored = pubacks.remove(input.getPubackPacket().getPacketIdentifier());
        if (stored != null && !isError(input.getPubackPacket().getReasonCode()) && !succeeded(stored)) {
            hold(stored, output.async(asyncTimeout()));
        }
    }

    @Override
    public void onOutboundPubrec(PubrecOutboundInput input, PubrecOutboundOutput output) {
        int packetId = input.getPubrecPacket().getPacketIdentifier();
        Optional<CompletableFuture<Void>> stored = pubrecs.of(client, packetId);
        if (isError(input.getPubrecPacket().getReasonCode())) {
            // after an error the client is done with the packet id, whoever refuses; if HiveMQ does, it ends the
            // connection
            pubrecs.refused(client, packetId);
            if (stored.filter(HeldAcknowledgements::succeeded).isPresent()) {
                String why = input.getPubrecPacket().getReasonString().orElse("refused");
                pubrecs.hold(
                        client,
                        packetId,
                        CompletableFuture.failedFuture(new Refusal(ReasonCode.UNSPECIFIED_ERROR, why)));
            }
            pipeline.forget(packetId);
        } else if (stored.isEmpty()) {
            // nobody has taken this PUBLISH, and HiveMQ forgets its packet id only together with the session
            runtime.metrics().refused("publish", "stale_packet_id");
            Async<?> held = output.async(asyncTimeout());
            broker.endSession(client).whenComplete((done, error) -> held.resume());
        } else if (!succeeded(stored.get())) {
            if (stored.get().isCompletedExceptionally()) {
                pipeline.forget(packetId);
            }
            hold(stored.get(), output.async(asyncTimeout()));
        }
    }

    /** That nobody here has subscribed is no error: somebody may have on another edge. */
    private static boolean isError(AckReasonCode code) {
        return code != AckReasonCode.SUCCESS && code != AckReasonCode.NO_MATCHING_SUBSCRIBERS;
    }

    @Override
    public void onInboundPubrel(PubrelInboundInput input, PubrelInboundOutput output) {
        pubrecs.released(client, input.getPubrelPacket().getPacketIdentifier());
    }

    private static boolean succeeded(CompletableFuture<Void> stored) {
        return stored.isDone() && !stored.isCompletedExceptionally();
    }

    private Duration asyncTimeout() {
        return runtime.config().timing().publishTimeout().multipliedBy(2).plusSeconds(30);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are handled
    private void hold(CompletableFuture<Void> stored, Async<?> held) {
        if (closing) {
            // it has ended, and the client may be back already
            held.resume();
            return;
        }
        stored.copy()
                .orTimeout(runtime.config().timing().publishTimeout().toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((ok, failure) -> {
                    if (failure == null) {
                        held.resume();
                        return;
                    }
                    closing = true;
                    Refusal refusal = refusal(failure);
                    // Resuming sends the success, so the connection has to be closed before that.
                    broker.disconnect(client, refusal.code(), refusal.text())
                            .whenComplete((done, error) -> held.resume());
                });
    }

    private static Refusal refusal(Throwable failure) {
        Throwable cause = failure.getCause();
        Throwable why = failure instanceof CompletionException && cause != null ? cause : failure;
        return why instanceof Refusal refusal
                ? refusal
                : new Refusal(ReasonCode.QUOTA_EXCEEDED, "Kafka has not acknowledged the PUBLISH: " + brief(why));
    }

    private static String brief(Throwable failure) {
        return failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
    }
}
