package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.rules.device.PublishRule;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets a publish rule read a large payload on a pool of threads, while the PUBLISH waits in its connection. Reading
 * 2 MB can take 0.4 s, which would delay all clients of the event loop. Rules with {@code to} are left to
 * {@link DerivedPublications}. Confined to the connection's event loop.
 */
final class RuleReadAhead {

    /** The size of the largest payload that a rule reads on an event loop. */
    static final int MAX_INLINE_BYTES = 16 << 10;

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private record Reading(ApplicationMessage message, PublishRule.Match rule, CompletableFuture<Void> done) {}

    private final Function<ApplicationMessage, PublishRule.@Nullable Match> rules;
    private final PublishQuota quota;
    private final Executor pool;
    private @Nullable Reading reading;

    /**
     * @param rules returns the rule that matches a message, or null
     * @param quota a quota that nobody else uses, because it is charged on the pool
     */
    RuleReadAhead(Function<ApplicationMessage, PublishRule.@Nullable Match> rules, PublishQuota quota, Executor pool) {
        this.rules = rules;
        this.quota = quota;
        this.pool = pool;
    }

    /** Starts to read the connection's next message, unless that has begun or is not needed. */
    CompletableFuture<Void> start(ApplicationMessage next) {
        if (reading == null && next.payload().remaining() > MAX_INLINE_BYTES) {
            PublishRule.Match rule = rules.apply(next);
            if (rule != null && !rule.derives()) {
                reading = new Reading(next, rule, CompletableFuture.runAsync(() -> read(next, rule), pool));
            }
        }
        return reading == null ? DONE : reading.done();
    }

    private void read(ApplicationMessage message, PublishRule.Match rule) {
        try {
            var unused = quota.applyRule(message, rule::metadata);
        } catch (RefusedException e) {
            // The quota is checked again when the PUBLISH is processed, and the client gets the refusal then.
        }
    }

    /** Returns the rule that matches a message, with what it has read ahead. Returns null if no rule matches. */
    @SuppressWarnings("ReferenceEquality") // A message that was read ahead can have been dropped.
    PublishRule.@Nullable Match takeRule(ApplicationMessage message) {
        Reading ahead = reading;
        reading = null;
        if (ahead == null || ahead.message() != message) {
            return rules.apply(message);
        }
        // The last packets of a closed connection do not wait, so the pool may not have begun.
        ahead.done().cancel(false);
        return ahead.rule();
    }
}
