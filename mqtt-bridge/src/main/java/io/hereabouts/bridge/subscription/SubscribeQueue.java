package io.hereabouts.bridge.subscription;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Combines the pipelined SUBSCRIBE packets of one connection into batches. One batch is executed at a time, and the
 * packets that arrive meanwhile form the next batch. The packets of a batch share their round trips to resolvers and
 * routers, and one commit of the session. Confined to the edge loop.
 */
final class SubscribeQueue {

    /**
     * The maximum number of subscriptions in a batch, so that a batch costs the edge loop no more than one part of a
     * large SUBSCRIBE.
     */
    private static final int MAX_SUBSCRIPTIONS = 1_000;

    /**
     * The maximum number of neighborhoods and areas to resolve for one batch. It is small because all subscriptions of
     * a batch have the same deadline, and resolving one neighborhood can be slow.
     */
    private static final int MAX_RESOLUTIONS = 8;

    /**
     * The subscriptions of one SUBSCRIBE, or of one batch.
     *
     * @param suback receives a verdict for each subscription, in the same order
     */
    record Request(List<Subscription> wanted, Consumer<List<SubscribeResult>> suback) {}

    private final Consumer<Request> executor;
    private final Deque<Request> waiting = new ArrayDeque<>(0);
    private boolean executing;

    /** @param executor executes a batch as if it were one SUBSCRIBE */
    SubscribeQueue(Consumer<Request> executor) {
        this.executor = executor;
    }

    /** Queues a packet. It is split if it has too many named subscriptions with different neighborhoods for a batch. */
    void add(Request request) {
        List<Subscription> wanted = request.wanted();
        List<SubscribeResult> verdicts = new ArrayList<>();
        Set<NeighborhoodId> resolutions = new HashSet<>();
        int from = 0;
        for (int i = 0; i < wanted.size(); i++) {
            Set<NeighborhoodId> own = resolutionsOf(wanted.get(i));
            if (resolutions.addAll(own) && resolutions.size() > MAX_RESOLUTIONS && i > from) {
                waiting.add(new Request(wanted.subList(from, i), verdicts::addAll));
                resolutions = own;
                from = i;
            }
        }
        waiting.add(new Request(wanted.subList(from, wanted.size()), last -> {
            verdicts.addAll(last);
            request.suback().accept(verdicts);
        }));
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
     * Removes the packets of the next batch from the queue. The batch ends before a packet that replaces one of the
     * batch's subscriptions, because the replaced subscription must be committed first.
     */
    private List<Request> takeBatch() {
        List<Request> batch = new ArrayList<>();
        Set<Subscription.Key> keys = new HashSet<>();
        Set<NeighborhoodId> resolutions = new HashSet<>();
        while (!waiting.isEmpty()) {
            boolean replaces = false;
            for (Subscription each : waiting.element().wanted()) {
                replaces |= !keys.add(each.key());
                resolutions.addAll(resolutionsOf(each));
            }
            if (!batch.isEmpty()
                    && (replaces || keys.size() > MAX_SUBSCRIPTIONS || resolutions.size() > MAX_RESOLUTIONS)) {
                break;
            }
            batch.add(waiting.remove());
        }
        return batch;
    }

    /** Returns a new set of the neighborhoods and areas that a resolver must compute for a subscription. */
    private static Set<NeighborhoodId> resolutionsOf(Subscription subscription) {
        Set<NeighborhoodId> resolutions =
                new HashSet<>(subscription.constraint().resolvedAreas().keySet());
        if (subscription.neighborhood().hasMembers()) {
            resolutions.add(subscription.neighborhood());
        }
        return resolutions;
    }
}
