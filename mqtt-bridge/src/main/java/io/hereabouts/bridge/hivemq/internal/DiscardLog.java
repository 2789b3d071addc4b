package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.logging.EventLog;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of the event log to which HiveMQ reports the messages that it discards. Its SDK has only one counter,
 * which includes every publication that the edge takes. Thread-safe.
 */
final class DiscardLog extends EventLog {

    private final ClientQueues.Discards listener;

    DiscardLog(ClientQueues.Discards listener) {
        this.listener = listener;
    }

    @Override
    public void messageDropped(@Nullable String client, @Nullable String topic, int qos, String reason) {
        // what the edge has taken is not lost, and DeliveryHandler reports what is too large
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
