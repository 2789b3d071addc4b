package io.hereabouts.bridge.delivery;

/** Lets a simulated consumer in another package report a gap in the deliveries. */
public final class Gaps {
    private Gaps() {}

    public static void continueAt(DeliveryDispatcher dispatcher, long offset) {
        dispatcher.gap(offset);
    }
}
