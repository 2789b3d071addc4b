package io.hereabouts.bridge.subscription;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Groups the SUBSCRIBE packets of one connection. One batch is executed at a time. The packets that arrive meanwhile
 * form the next batch, and share its round trips to resolvers and routers, and its commit. Confined to the edge loop.
 */
final class SubscribeQueue {

    /** Limits a batch, so that it costs the edge loop no more than the largest single SUBSCRIBE. */
    private static final int MAX_SUBSCRIPTIONS = 1_000;

    /** All subscriptions of a batch have one deadline, and a resolver may take long for each neighborhood. */
    private static final int MAX_RESOLUTIONS = 8;

    /** @param suback receives a verdict for each subscription */
    record Request(List<Subscription> wanted, Consumer<List<Verdict>> suback) {}

    private final Consumer<Request> executor;
    private final Deque<Request> waiting = new ArrayDeque<>(0);
    private boolean executing;

    /** @param executor executes a batch as if it were one SUBSCRIBE */
    SubscribeQueue(Consumer<Request> executor) {
        this.executor = executor;
    }

    void add(Request request) {
        waiting.add(request);
        if (!executing) {
            executeNextBatch();
        }
    }

    private void executeNextBatch() {
        executing = !waiting.isEmpty();
        if (!executing) {
            return;
        }
        List<Request> batch = takeBatch();
        executor.accept(new Request(
                batch.stream().flatMap(each -> each.wanted().stream()).toList(), verdicts -> {
                    int from = 0;
                    for (Request request : batch) {
                        int to = from + request.wanted().size();
                        request.suback().accept(verdicts.subList(from, to));
                        from = to;
                    }
                    executeNextBatch();
                }));
    }

    /**
     * Takes the packets of one batch. A packet that replaces a subscription of this batch begins the next batch,
     * because the replaced subscription must exist first.
     */
    private List<Request> takeBatch() {
        List<Request> batch = new ArrayList<>();
        Set<Subscription.Key> keys = new HashSet<>();
        Set<NeighborhoodId> resolutions = new HashSet<>();
        while (!waiting.isEmpty()) {
            boolean replaces = false;
            for (Subscription each : waiting.element().wanted()) {
                replaces |= !keys.add(each.key());
                resolutions.addAll(each.constraint().resolvedAreas().keySet());
                if (each.neighborhood().hasMembers()) {
                    resolutions.add(each.neighborhood());
                }
            }
            if (!batch.isEmpty()
                    && (replaces || keys.size() > MAX_SUBSCRIPTIONS || resolutions.size() > MAX_RESOLUTIONS)) {
                break;
            }
            batch.add(waiting.remove());
        }
        return batch;
    }
}
