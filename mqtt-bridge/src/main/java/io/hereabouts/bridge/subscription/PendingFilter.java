package io.hereabouts.bridge.subscription;

import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One topic filter of a SUBSCRIBE, from the packet's arrival to its SUBACK.
 *
 * @param verdict completes, never exceptionally, when the broker may store the topic filter or has to refuse it
 * @param finish gets on the edge's thread whether the broker has stored it, and returns what is to follow the SUBACK;
 *     empty if the edge does not care
 */
public record PendingFilter(CompletableFuture<Verdict> verdict, Optional<Function<Boolean, Runnable>> finish) {

    /** The reason code and reason string for a topic filter. */
    public record Verdict(ReasonCode code, String reason) {
        public static final Verdict GRANTED = new Verdict(ReasonCode.SUCCESS, "");
    }

    /** A topic filter that needs nothing more from the edge. */
    public static PendingFilter decided(Verdict verdict) {
        return new PendingFilter(CompletableFuture.completedFuture(verdict), Optional.empty());
    }
}
