package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Optional;

/** Takes no notice of what becomes of copies; for tests that look at some of it. */
public class SilentOutput implements ClientDeliveries.Output {

    @Override
    public void send(OutboundPublish message, long token) {}

    @Override
    public void transmitted(OutboundPublish message, long now) {}

    @Override
    public void delivered(int qos) {}

    @Override
    public void dropped(OutboundPublish message, DropReason reason) {}

    @Override
    public void reassign(OutboundPublish message, DropReason reason, long now) {}

    @Override
    public void overflowed(String client) {}

    @Override
    public void stalled(String client) {}

    /** Queues for a broker that keeps no sessions. */
    public static ClientDeliveries queues(
            ClientDeliveries.Output output, int window, long maxBytes, BackpressureBudget budget) {
        return new ClientDeliveries(
                output,
                new DeliveryBounds(window, maxBytes, false, Optional.empty(), UserPropertyNames.DEFAULT),
                budget,
                0);
    }
}
