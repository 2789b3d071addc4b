package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.logging.EventLog;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of the event log to which HiveMQ reports the messages that it discards. Its SDK has only one
 * counter, without reasons or clients. Thread-safe.
 */
final class DiscardLog extends EventLog {

    private final BrokerSessions.Discards listener;

    DiscardLog(BrokerSessions.Discards listener) {
        this.listener = listener;
    }

    @Override
    public void messageDropped(@Nullable String client, @Nullable String topic, int qos, String reason) {
        // DeliveryHandler reports what is prevented or too large
        if (!reason.startsWith("Extension prevented") && !reason.startsWith("Maximum packet size")) {
            listener.discarded(String.valueOf(client), qos, reason);
        }
        super.messageDropped(client, topic, qos, reason);
    }

    @Override
    public void sharedSubscriptionMessageDropped(
            @Nullable String group, @Nullable String topic, int qos, String reason) {
        listener.discarded("$share/" + group, qos, reason);
        super.sharedSubscriptionMessageDropped(group, topic, qos, reason);
    }
}
