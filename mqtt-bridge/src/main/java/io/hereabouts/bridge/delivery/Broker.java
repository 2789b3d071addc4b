package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.subscription.BrokerSubscription;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** What the edge needs of the MQTT broker. Thread-safe; nothing blocks. */
public interface Broker {

    /** False before the broker starts and from when it begins to stop; its answers about sessions mean nothing then. */
    boolean isRunning();

    /**
     * Puts a message into the queue of its client; calls from one thread arrive in order.
     *
     * @return whether the broker had a subscription to deliver by; true does not mean delivered, nor even queued
     */
    CompletionStage<Boolean> deliver(OutboundPublish message, long token);

    /** Has the broker look into the queue of a client, unless it waits for the client to acknowledge something. */
    void pollQueue(String client);

    /**
     * Delivers a message to all that have subscribed to its topic, and retains it if it says so; calls from one thread
     * arrive in order.
     *
     * @param expiresAt milliseconds since 1970, or {@link Long#MAX_VALUE}
     */
    CompletionStage<Void> publish(Publication message, long expiresAt);

    /**
     * Retains a message, in place of what is retained on its topic, without delivering it.
     *
     * @param expiresAt milliseconds since 1970, or {@link Long#MAX_VALUE}
     * @throws IllegalArgumentException if MQTT cannot express it
     */
    CompletionStage<Void> retain(Publication message, long expiresAt);

    /** Forgets what is retained on a topic, if anything is. */
    CompletionStage<Void> clearRetained(String topic);

    /**
     * Sends a client the status of its neighborhood, at QoS 1 if it subscribed so.
     *
     * @return whether the broker had a subscription to deliver by
     */
    CompletionStage<Boolean> sendStatus(String client, String topic, String neighborhoodId, byte[] json);

    /** Disconnects the client; its session goes on. */
    CompletionStage<Boolean> disconnect(String client, ReasonCode reasonCode, String reason);

    /** Whether the client is connected. */
    CompletionStage<Boolean> isConnected(String client);

    /**
     * Ends the client's session, with a DISCONNECT if it is connected.
     *
     * @param reasonCode of the DISCONNECT
     */
    CompletionStage<Boolean> endSession(String client, ReasonCode reasonCode, String reason);

    /** Whether the client has a session, connected or not. */
    CompletionStage<Boolean> hasSession(String client);

    /** Everything that is subscribed. */
    CompletionStage<List<BrokerSubscription>> subscriptions();

    /** Removes topic filters of the client, as the broker has them. */
    CompletionStage<Void> removeSubscriptions(String client, Set<String> topicFilters);

    /**
     * Disconnects the client, if it is connected, and forgets what it has subscribed and what waits for it; false if
     * there was no session.
     */
    CompletionStage<Boolean> endSession(String client);
}
