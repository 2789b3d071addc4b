package io.hereabouts.bridge.session;

import io.hereabouts.bridge.subscription.Subscription;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * What the edge needs of the MQTT broker, whose sessions serve the messages without entity and follow the edge's. Calls
 * for one client take effect in order. Thread-safe; nothing blocks.
 */
public interface Broker {

    /**
     * A session of the broker that outlives its connection.
     *
     * @param marked whether Kafka has, or had, the session
     * @param constrained whether it has subscriptions that only Kafka can restore
     * @param plain its subscriptions without a constraint
     */
    record LocalSession(
            String client, long expirySeconds, boolean marked, boolean constrained, List<Subscription> plain) {}

    /**
     * Prepares the session of a connection that waits for its CONNACK. Never fails.
     *
     * @param clear whether to discard the subscriptions and messages that it has
     * @param subscriptions that it is to have
     */
    CompletionStage<Void> prepare(String client, boolean clear, List<Subscription> subscriptions);

    /** Records in the client's session that Kafka has it. */
    void mark(String client);

    /**
     * Ends a session that goes on at another edge, or has ended there; completes with how many messages it had. Never
     * fails.
     *
     * @param discardsWill whether a delayed will must not be published
     */
    CompletionStage<Integer> endSession(String client, boolean discardsWill);

    /** The sessions of an earlier run. */
    CompletionStage<List<LocalSession>> sessions();

    /** Removes subscriptions. Never fails. */
    CompletionStage<Void> unsubscribe(String client, List<Subscription> subscriptions);
}
