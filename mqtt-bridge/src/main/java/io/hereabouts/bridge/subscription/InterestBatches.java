package io.hereabouts.bridge.subscription;

import io.hereabouts.model.interest.Interest;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * Collects requests and withdrawals of interests in batches, as in a group commit. Each write to the Kafka topic
 * {@code interests} wakes the resolver, all routers and all edges, and a batch of direct interests costs a barrier in
 * every partition of {@code filters}, however small it is. The next batch therefore waits until the last request of the
 * previous batch has ended, or until the next {@link #tick}. A request on a quiet edge does not wait. Nobody waits for
 * the withdrawal of a direct interest, so a batch of only such withdrawals is sent at the next tick. Confined to the
 * edge loop.
 */
final class InterestBatches {
    /** The request id of a withdrawal, which gets no answer. */
    static final long NO_REQUEST = 0;

    /** The maximum number of direct interests that one batch withdraws, so that requests never wait for long. */
    static final int MAX_WITHDRAWALS = 2_000;

    private record Write(long requestId, Runnable send) {}

    private final Executor loop;
    private final Map<Interest, Write> next = new LinkedHashMap<>();
    private final Map<Interest, Runnable> directWithdrawals = new LinkedHashMap<>();
    private long awaited = NO_REQUEST;
    /** Whether the next batch should be sent as soon as the previous batch has ended. */
    private boolean isDue;

    private boolean scheduled;

    InterestBatches(Executor loop) {
        this.loop = loop;
    }

    /** Adds a request or a withdrawal to the next batch, in place of any unsent write of the same interest. */
    void add(Interest interest, long requestId, Runnable send) {
        if (requestId == NO_REQUEST && interest.isDirect()) {
            next.remove(interest);
            directWithdrawals.put(interest, send);
            return;
        }
        directWithdrawals.remove(interest);
        next.put(interest, new Write(requestId, send));
        isDue = true;
        schedule();
    }

    /** Reports that the interest of a request is active, or no longer wanted. */
    void ended(long requestId) {
        if (requestId == awaited) {
            awaited = NO_REQUEST;
            schedule();
        }
    }

    /** Stops waiting for the previous batch, whose requests may never be answered. Must be called periodically. */
    void tick() {
        awaited = NO_REQUEST;
        isDue = !isEmpty();
        schedule();
    }

    boolean isEmpty() {
        return next.isEmpty() && directWithdrawals.isEmpty();
    }

    /** Sends the batch after the tasks that are queued on the edge loop, so that it includes their writes. */
    private void schedule() {
        if (isDue && !scheduled && awaited == NO_REQUEST) {
            scheduled = true;
            loop.execute(this::send);
        }
    }

    private void send() {
        scheduled = false;
        isDue = false;
        Iterator<Runnable> withdrawals = directWithdrawals.values().iterator();
        for (int i = 0; i < MAX_WITHDRAWALS && withdrawals.hasNext(); i++) {
            withdrawals.next().run();
            withdrawals.remove();
        }
        for (Write write : next.values()) {
            write.send().run();
            if (write.requestId() != NO_REQUEST) {
                awaited = write.requestId();
            }
        }
        next.clear();
    }
}
