package io.hereabouts.connectors.source.mqtt;

import com.hivemq.client.mqtt.lifecycle.MqttClientDisconnectedListener;
import com.hivemq.client.mqtt.mqtt3.exceptions.Mqtt3ConnAckException;
import com.hivemq.client.mqtt.mqtt3.exceptions.Mqtt3SubAckException;
import com.hivemq.client.mqtt.mqtt3.message.connect.connack.Mqtt3ConnAckReturnCode;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAckReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAckReasonCode;
import io.hereabouts.connectors.Connector;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.Dependency;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the messages of a subscription at another MQTT broker to an edge, through an {@link EdgeForwarder}.
 *
 * <p>The source stores nothing itself. After any failure, it closes both connections and opens new ones. The other
 * broker then sends the unacknowledged messages again, in order.
 *
 * <p>Both connections have the same client id. If the other broker is this system, under any address, then the second
 * connection takes over the first, and the source ends.
 */
final class MqttSource implements Connector {

    private static final Logger LOG = LoggerFactory.getLogger(MqttSource.class);
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** The time for which new connections must last to end an outage. A repeated refusal is thus a single outage. */
    private static final Duration STABLE_AFTER = Duration.ofSeconds(2);

    private final MqttSourceConfig config;
    private final EdgeForwarder forwarder;
    private final Counter sessionsLost;
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private final Thread thread;

    private volatile @Nullable String problem = "the edge or the broker has not answered yet";
    private volatile String summary = "";
    private volatile boolean hasStarted;
    private boolean isMqtt311;
    private boolean isSubscribed;

    private MqttSource(MqttSourceConfig config, MeterRegistry metrics) {
        this.config = config;
        this.forwarder = new EdgeForwarder(new DeviceProperties(config, metrics), metrics);
        this.sessionsLost = metrics.counter("hereabouts.source.sessions.lost");
        this.isMqtt311 = config.isMqtt311();
        this.thread = DaemonThreads.named("hereabouts-source").newThread(this::run);
    }

    static MqttSource launch(MqttSourceConfig config, MeterRegistry metrics) {
        MqttSource source = new MqttSource(config, metrics);
        source.thread.start();
        return source;
    }

    private void run() {
        try {
            while (!end.isDone()) {
                String reason = copyUntilFailure();
                if (hasStarted && !end.isDone() && !reason.equals(problem)) {
                    LOG.warn("The source is interrupted: {}; retrying", reason);
                }
                problem = reason;
                TimeUnit.MILLISECONDS.sleep(RETRY.toMillis());
            }
        } catch (InterruptedException e) {
            // The source is closing.
        } catch (RuntimeException e) {
            LOG.error("The source has failed", e);
            end.complete("The source has failed: " + e);
        }
    }

    /** Opens both connections, copies messages until something fails, closes the connections and returns the reason. */
    private String copyUntilFailure() throws InterruptedException {
        CompletableFuture<String> interruption = new CompletableFuture<>();
        Mqtt5AsyncClient edge = Mqtt5Client.builder()
                .identifier(config.clientId())
                .transportConfig(config.edge().getTransportConfig())
                .simpleAuth(config.edge().getSimpleAuth().orElse(null))
                .addDisconnectedListener(context -> edgeLost(context.getCause(), interruption))
                .buildAsync();
        BiConsumer<Mqtt5Publish, Runnable> receiver =
                (message, acknowledge) -> forwarder.forward(message, acknowledge, edge, interruption);
        MqttClientDisconnectedListener lost = context -> brokerLost(context.getCause(), interruption);
        BrokerEventLoop loop =
                new BrokerEventLoop(new PublishScreen(config, !isMqtt311, forwarder::refuse, interruption::isDone));
        BrokerConnection broker = isMqtt311
                ? BrokerConnection.mqtt311(config, loop, receiver, lost)
                : BrokerConnection.mqtt5(config, loop, receiver, lost);
        try {
            await(edge.connectWith().keepAlive(config.keepAlive()).send());
            boolean isResumed = await(broker.connect().get());
            if (isSubscribed && !isResumed) {
                LOG.warn("Session {} at {} was lost; messages may be missing", config.clientId(), config.brokerName());
                sessionsLost.increment();
                isSubscribed = false;
            }
            // This round trip changes nothing. It fails if the last step has taken over the connection to the edge.
            CompletableFuture<?> roundTrip =
                    edge.unsubscribeWith().topicFilter("source").send().exceptionally(e -> null);
            if (awaitUnless(interruption, roundTrip) && subscribe(broker, isResumed, interruption)) {
                reportWhenStable(interruption);
            }
            return interruption.get();
        } catch (ExecutionException e) {
            isMqtt311 |= e.getCause() instanceof Mqtt5ConnAckException refusal
                    && refusal.getMqttMessage().getReasonCode() == Mqtt5ConnAckReasonCode.UNSUPPORTED_PROTOCOL_VERSION;
            // A failed connection has already reported its reason. What remains is a refused subscription.
            String reason = interruption.getNow(brokerFailure(e));
            if (!hasStarted && isRefusal(e.getCause())) {
                end.complete(reason);
            }
            return reason;
        } catch (TimeoutException e) {
            return "the edge or the broker has not answered within " + ANSWER_TIMEOUT.toSeconds() + " s";
        } finally {
            interruption.complete("the source is closing its connections");
            forwarder.awaitAnswers(CLOSE_TIMEOUT);
            awaitClosed(edge.disconnect());
            awaitClosed(broker.disconnect().get());
            var _ = loop.shutdownGracefully();
        }
    }

    /**
     * Subscribes, and returns whether the session has the subscription. With MQTT 3.1.1, a known subscription is not
     * repeated, because the broker would answer with all retained messages.
     */
    private boolean subscribe(BrokerConnection broker, boolean isResumed, CompletableFuture<String> interruption)
            throws ExecutionException, InterruptedException, TimeoutException {
        if (!(isSubscribed && isMqtt311)
                && !awaitUnless(interruption, broker.subscribe().get())) {
            return false;
        }
        isSubscribed = true;
        if (!hasStarted) {
            summary = (isResumed ? "resumed session " : "new session ") + config.clientId() + " from "
                    + config.brokerName() + (isMqtt311 ? " with MQTT 3.1.1" : " with MQTT 5");
            hasStarted = true;
            problem = null;
        }
        return true;
    }

    private void reportWhenStable(CompletableFuture<String> interruption)
            throws ExecutionException, InterruptedException {
        try {
            interruption.get(STABLE_AFTER.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            if (problem != null) {
                LOG.warn("The source is copying messages again");
                problem = null;
            }
        }
    }

    private void edgeLost(Throwable cause, CompletableFuture<String> interruption) {
        if (!interruption.isDone() && isTakeover(cause)) {
            end.complete(
                    hasStarted
                            ? takenOver()
                            : "Refusing to copy a system into itself: " + config.brokerName() + " and "
                                    + config.edgeName() + " are the same system; give the URL of another broker");
        }
        interruption.complete("no connection to " + config.edgeName() + ": "
                + (hasStarted ? MqttFailures.of(cause) : MqttFailures.ofConnect(cause, config.edge(), "-h")));
    }

    private void brokerLost(Throwable cause, CompletableFuture<String> interruption) {
        if (hasStarted && !interruption.isDone() && isTakeover(cause)) {
            end.complete(takenOver());
        }
        interruption.complete(brokerFailure(cause));
    }

    private static boolean isTakeover(Throwable cause) {
        return cause instanceof Mqtt5DisconnectException e
                && e.getMqttMessage().getReasonCode() == Mqtt5DisconnectReasonCode.SESSION_TAKEN_OVER;
    }

    private String takenOver() {
        return "Another source has taken over session " + config.clientId() + "; give each source an --id of its own";
    }

    private String brokerFailure(Throwable cause) {
        return "cannot read from " + config.brokerName() + ": " + EdgeForwarder.printable(MqttFailures.of(cause));
    }

    /** Returns whether a broker or an edge has refused a CONNECT or a SUBSCRIBE for a reason that is not temporary. */
    private static boolean isRefusal(@Nullable Throwable cause) {
        return switch (cause) {
            case Mqtt5ConnAckException e ->
                MqttFailures.isPermanent(e.getMqttMessage().getReasonCode());
            case Mqtt5SubAckException e ->
                !e.getMqttMessage().getReasonCodes().contains(Mqtt5SubAckReasonCode.QUOTA_EXCEEDED);
            case Mqtt3ConnAckException e ->
                e.getMqttMessage().getReturnCode() != Mqtt3ConnAckReturnCode.SERVER_UNAVAILABLE;
            case Mqtt3SubAckException _ -> true;
            case null, default -> false;
        };
    }

    private static <T> T await(CompletableFuture<T> answer)
            throws ExecutionException, InterruptedException, TimeoutException {
        return answer.get(ANSWER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns false after an interruption, because the library never answers a request on a closed connection. */
    private static boolean awaitUnless(CompletableFuture<String> interruption, CompletableFuture<?> answer)
            throws ExecutionException, InterruptedException, TimeoutException {
        await(CompletableFuture.anyOf(interruption, answer));
        return !interruption.isDone();
    }

    private static void awaitClosed(CompletableFuture<Void> disconnect) {
        disconnect
                .exceptionally(e -> null)
                .completeOnTimeout(null, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    @Override
    public String summary() {
        return summary;
    }

    /** Returns no dependencies, because this source logs its outages itself. */
    @Override
    public List<Dependency> dependencies() {
        return List.of();
    }

    @Override
    public CompletionStage<String> end() {
        return end.minimalCompletionStage();
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(end.getNow(null));
    }

    @Override
    public List<String> notReady() {
        return Stream.ofNullable(problem).toList();
    }

    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join(CLOSE_TIMEOUT.multipliedBy(3).toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
