package io.hereabouts.bridge.outbox;

/** Lets a simulated consumer in another package report the gaps and leader epochs of the deliveries. */
public final class Gaps {
    private Gaps() {}

    public static void continueAt(DeliveryDispatcher dispatcher, long offset) {
        dispatcher.gap(offset);
    }

    public static void dispatchedUpTo(DeliveryDispatcher dispatcher, long offset, int leaderEpoch) {
        dispatcher.dispatchedUpTo(offset, leaderEpoch);
    }
}
