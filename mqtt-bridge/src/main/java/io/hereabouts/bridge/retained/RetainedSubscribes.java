package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the retained messages for each SUBSCRIBE on an ordinary edge. The subscription gets what the
 * {@link RetainedView} has at the moment when it begins to receive deliveries.
 *
 * <p>A SUBSCRIBE first waits until the view has every acknowledged message that matches. If Kafka or the routers take
 * too long, the subscription begins anyway, and gets those messages with RETAIN when their deliveries arrive. Performs
 * no I/O itself. Confined to the edge loop.
 */
final class RetainedSubscribes {
    private static final long TIMEOUT_MILLIS = 3_000;

    /**
     * The number of matches after which the remaining topic filters of a SUBSCRIBE are searched only at their turn to
     * be sent. This limits the memory, and the work on the edge loop, that many overlapping topic filters cause.
     */
    private static final int MAX_MATCHES = 1_000_000;

    private final RetainedView<RetainedMessage> view;
    private final RetainedOrder order;
    private final RetainedKafka kafka;
    private final RetainedSearch search;
    private final RetainedNeighborhoods neighborhoods;
    private final RetainedSenders senders;
    private final SubscriptionTable subscriptions;
    private final ClientTable clients;
    private final Executor loop;
    private final Executor searcher;
    private final InstantSource monotonic;

    /** The lookups that have not ended, oldest first. */
    private final Set<Lookup> open = new LinkedHashSet<>();

    /** The subscriptions that have begun before the deliveries up to these positions. */
    private final Map<Subscription.Key, Watermarks> early = new HashMap<>();

    RetainedSubscribes(
            RetainedView<RetainedMessage> view,
            RetainedOrder order,
            RetainedKafka kafka,
            RetainedNeighborhoods neighborhoods,
            RetainedSenders senders,
            SubscriptionTable subscriptions,
            ClientTable clients,
            Executor loop,
            Executor searcher,
            InstantSource monotonic) {
        this.view = view;
        this.order = order;
        this.kafka = kafka;
        this.search = new RetainedSearch(view, kafka.members());
        this.neighborhoods = neighborhoods;
        this.senders = senders;
        this.subscriptions = subscriptions;
        this.clients = clients;
        this.loop = loop;
        this.searcher = searcher;
        this.monotonic = monotonic;
    }

    /** See {@link RetainedSource#lookUp}. */
    CompletableFuture<RetainedSource.Matches> lookUp(List<Subscription> granted) {
        granted.forEach(each -> early.remove(each.key()));
        var lookup = new Lookup(granted.stream()
                .filter(each -> RetainedSenders.wantsRetained(each, subscriptions.get(each.key())))
                .toList());
        if (lookup.wanting.isEmpty()) {
            lookup.end(Map.of(), /* isLate= */ false);
        } else {
            open.add(lookup);
            lookup.when(kafka::isReplayed, () -> lookup.after(kafka.whenRetainedIsRead(), lookup::awaitDeliveries));
        }
        return lookup.result;
    }

    /** See {@link RetainedSenders.Search#find}. */
    CompletableFuture<List<RetainedMessage>> find(Subscription subscription, @Nullable List<RetainedKey> among) {
        if (among != null && neighborhoods.isLoaded(subscription.neighborhood())) {
            return CompletableFuture.completedFuture(search.among(subscription, among));
        }
        return neighborhoods
                .load(List.of(subscription))
                .thenApplyAsync(
                        loaded -> among == null ? search.all(subscription) : search.among(subscription, among),
                        searcher);
    }

    /** Returns whether any subscription has begun without waiting for the routers. */
    boolean hasEarly() {
        return !early.isEmpty();
    }

    /** Returns whether the message at this position was retained before the SUBSCRIBE, which has not found it. */
    boolean isOwed(Subscription subscription, SourcePosition position) {
        Watermarks upTo = early.get(subscription.key());
        return upTo != null
                && upTo.covers(position)
                && !clients.of(subscription.client()).isCatchingUp();
    }

    /** Continues the lookups that wait for a condition, and ends those that have timed out. */
    void tick() {
        long now = monotonic.millis();
        for (Lookup lookup : List.copyOf(open)) {
            // A new subscription gets no deliveries from before the edge's start, so it cannot begin before they end.
            if (lookup.deadline <= now && kafka.isReplayed()) {
                lookup.end(Map.of(), /* isLate= */ true);
            } else {
                lookup.retry.run();
            }
        }
    }

    /** The steps of one SUBSCRIBE, in the order of the methods. */
    private final class Lookup {
        final List<Subscription> wanting;
        final long deadline = monotonic.millis() + TIMEOUT_MILLIS;
        final CompletableFuture<RetainedSource.Matches> result = new CompletableFuture<>();
        Runnable retry = () -> {};
        RetainedView<RetainedMessage>.@Nullable Watch watch;

        Lookup(List<Subscription> wanting) {
            this.wanting = wanting;
        }

        void after(CompletableFuture<?> step, Runnable next) {
            EdgeLoop.watch(step.thenRun(() -> {
                if (!result.isDone()) {
                    next.run();
                }
            }));
        }

        /** Runs the next step now, or at the first tick at which the condition holds. */
        void when(BooleanSupplier condition, Runnable next) {
            boolean holds = condition.getAsBoolean();
            retry = holds ? () -> {} : () -> when(condition, next);
            if (holds) {
                next.run();
            }
        }

        <T> void afterSearch(Supplier<T> task, Consumer<T> next) {
            var found = CompletableFuture.supplyAsync(() -> result.isDone() ? null : task.get(), searcher)
                    .thenApplyAsync(value -> value, loop);
            after(found, () -> next.accept(found.join()));
        }

        void awaitDeliveries() {
            if (wanting.stream().anyMatch(each -> order.isWaiting(each.topicFilter()))) {
                after(order.whenPassed(), this::testTopics);
            } else {
                testTopics();
            }
        }

        /** Sessions and members can be slow, so a SUBSCRIBE waits for them only if a topic name matches. */
        void testTopics() {
            if (view.isEmpty()) {
                end(noMatches(), /* isLate= */ false);
            } else if (isSessionReady()
                    && wanting.stream().noneMatch(each -> each.neighborhood().hasMembers())) {
                search();
            } else {
                watch = view.watch();
                afterSearch(() -> wanting.stream().anyMatch(search::hasTopicOf), hasTopic -> {
                    if (hasTopic) {
                        var _ = takeChanges();
                        awaitSession();
                    } else {
                        end(noMatches(), /* isLate= */ false);
                    }
                });
            }
        }

        Map<Subscription.Key, List<RetainedMessage>> noMatches() {
            Map<Subscription.Key, List<RetainedMessage>> none = new HashMap<>();
            wanting.forEach(each -> none.put(each.key(), List.of()));
            return none;
        }

        /** A restored session must first get the deliveries that it has missed, which are older than the view. */
        boolean isSessionReady() {
            return !clients.of(wanting.getFirst().client()).isCatchingUp();
        }

        void awaitSession() {
            when(this::isSessionReady, () -> after(neighborhoods.load(wanting), this::search));
        }

        void search() {
            watch = view.watch();
            afterSearch(this::findAll, found -> end(found, /* isLate= */ false));
        }

        /** Runs on the searching thread. */
        Map<Subscription.Key, List<RetainedMessage>> findAll() {
            Map<Subscription.Key, List<RetainedMessage>> found = new HashMap<>();
            int total = 0;
            for (int i = 0; i < wanting.size() && total < MAX_MATCHES && !result.isDone(); i++) {
                List<RetainedMessage> matches = search.all(wanting.get(i));
                found.put(wanting.get(i).key(), matches);
                total += matches.size();
            }
            return found;
        }

        Set<RetainedKey> takeChanges() {
            Set<RetainedKey> changed = watch == null ? Set.of() : watch.close();
            watch = null;
            return changed;
        }

        /** @param found lacks the subscriptions that have not been searched */
        void end(Map<Subscription.Key, List<RetainedMessage>> found, boolean isLate) {
            open.remove(this);
            Set<RetainedKey> changed = takeChanges();
            boolean canUpdate = (long) changed.size() * wanting.size() <= MAX_MATCHES;
            Set<Subscription.Key> unserved = new HashSet<>();
            wanting.forEach(each -> unserved.add(each.key()));
            result.complete(senders.createOfSnapshots(subscription -> {
                neighborhoods.subscribed(subscription);
                if (!unserved.remove(subscription.key())) {
                    return Optional.empty();
                }
                senders.repeatRetained(subscription.client(), Outboxes.Repeated.ALL);
                if (isLate) {
                    beginEarly(subscription.key());
                }
                return snapshotOf(subscription, canUpdate ? found.get(subscription.key()) : null, changed);
            }));
        }
    }

    private void beginEarly(Subscription.Key key) {
        var upTo = new Watermarks();
        order.lastWaiting().forEach(upTo::advance);
        early.put(key, upTo);
        EdgeLoop.watch(order.whenPassed().thenRun(() -> early.remove(key, upTo)));
    }

    /** @param found null if the subscription has not been searched */
    private Optional<RetainedSnapshot> snapshotOf(
            Subscription subscription, @Nullable List<RetainedMessage> found, Set<RetainedKey> changed) {
        boolean lacksMembers = !neighborhoods.isLoaded(subscription.neighborhood())
                && changed.stream().anyMatch(key -> subscription.topicFilter().matches(key.topic()));
        if (found != null && !lacksMembers) {
            return RetainedSnapshot.of(subscription, search.update(subscription, found, changed));
        }
        return view.isEmpty() ? Optional.empty() : Optional.of(RetainedSnapshot.upTo(subscription, view.newest()));
    }
}
