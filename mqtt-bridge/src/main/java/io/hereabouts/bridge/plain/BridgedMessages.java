package io.hereabouts.bridge.plain;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.delivery.DeliveryConsumer;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeProducers;
import io.hereabouts.bridge.runtime.EdgeRuntime;

/** Exchanges the messages without entity on {@code bridge.topics} with the other edges. Stateless. */
public final class BridgedMessages {

    private BridgedMessages() {}

    /**
     * Reads what is retained on the bridged topics, and follows their messages once the broker listens: from the last
     * checkpoint if sessions are persistent, else from the end. Reads nothing if no topic is bridged.
     *
     * @return where this edge's messages are written
     */
    public static Publishing.BridgedSink start(
            EdgeRuntime runtime, EdgeProducers producers, PublicationWriter publications, Broker broker) {
        EdgeConfig config = runtime.config();
        RetainedMessages retained = new RetainedMessages(config.publish().retainedBytes());
        if (!config.publish().bridged().isEmpty()) {
            runtime.gauge("hereabouts.edge.retained.messages.bytes", retained::bytes);
            RetainedMessagesReader.start(runtime, retained, broker);
            // not earlier: the first clients must not get what was published while the edge started
            runtime.afterStart(() -> DeliveryConsumer.open(
                    runtime,
                    "messages",
                    config.topics().messages(),
                    config.persistsSessions() ? DeliveryConsumer.Start.CONTINUE : DeliveryConsumer.Start.END,
                    config.topics().messagesGroup(config.edge()),
                    new BridgedMessageDispatcher(runtime, retained, broker)));
        }
        return new MessageWriter(producers, config.topics(), retained, publications, runtime.clock());
    }
}
