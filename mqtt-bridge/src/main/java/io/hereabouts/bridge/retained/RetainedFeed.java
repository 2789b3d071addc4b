package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds the retained publications that may have to be delivered, and to whom. There are two triggers: a subscription is
 * new, or an entity has come into a neighborhood. On each, all that is retained is a candidate, and so is what comes to
 * be retained within a grace period: it may have been published and routed before the trigger, and reach the Kafka
 * topic of retained publications only now.
 *
 * <p>A candidate waits until all that was published before it has been routed and has reached this edge. Then it is
 * known whether the subscription got it when it was published, and nothing older can come after it. Has no I/O; time is
 * an argument in milliseconds. Owned by the thread that reads the Kafka topics.
 */
final class RetainedFeed {

    /** How many candidates of one key wait: the first, because it may be due soon, and the last. */
    private static final int MAX_PER_KEY = 2;

    private record Pending(RetainedRequest request, long until) {}

    private record Recent(Subscription subscription, long until) {}

    private record Arrival(NeighborhoodId neighborhood, Set<String> entities, long asOf, long until) {}

    private static final class Candidate {
        final Retained retained;
        final Set<Subscription> subscriptions = new HashSet<>();
        final Map<NeighborhoodId, Long> neighborhoods = new HashMap<>();

        Candidate(Retained retained) {
            this.retained = retained;
        }

        void merge(Candidate other) {
            subscriptions.addAll(other.subscriptions);
            other.neighborhoods.forEach((n, asOf) -> neighborhoods.merge(n, asOf, Math::max));
        }
    }

    private final RetainedTable table;
    private final Membership members;
    private final long graceMillis;
    private final Deque<Pending> pending = new ArrayDeque<>();
    private final List<Recent> recent = new ArrayList<>();
    private final List<Arrival> arrivals = new ArrayList<>();
    private final Map<RetainedKey, Deque<Candidate>> waiting = new LinkedHashMap<>();
    private long servedUpTo;

    /** @param graceMillis how long after a publication is in Kafka its retained record may follow */
    RetainedFeed(RetainedTable table, Membership members, long graceMillis) {
        this.table = table;
        this.members = members;
        this.graceMillis = graceMillis;
    }

    /** A subscription begins to be served. */
    public void subscribed(RetainedRequest request, long now) {
        pending.add(new Pending(request, now + graceMillis));
    }

    /** Whether there are new subscriptions, and something for them. */
    public boolean hasPending() {
        return !pending.isEmpty() && !table.isEmpty();
    }

    /** The number of the last new subscription. */
    public long lastPending() {
        return pending.isEmpty() ? servedUpTo : pending.getLast().request().since();
    }

    /**
     * The neighborhoods whose entities have to be known for the new subscriptions, and for those in their grace period.
     */
    public Set<NeighborhoodId> neighborhoods() {
        Set<NeighborhoodId> all = new HashSet<>();
        for (Pending each : pending) {
            Subscription subscription = each.request().subscription();
            if (each.request().retained() && subscription.neighborhood().hasMembers()) {
                all.add(subscription.neighborhood());
            }
        }
        for (Recent each : recent) {
            if (each.subscription().neighborhood().hasMembers()) {
                all.add(each.subscription().neighborhood());
            }
        }
        return all;
    }

    /**
     * All has been read that was in Kafka when the new subscriptions came, up to this one: what is retained becomes a
     * candidate for them.
     *
     * @param since the number of the last of them
     */
    public void serve(long since, long now) {
        while (!pending.isEmpty() && pending.getFirst().request().since() <= since) {
            RetainedRequest request = pending.removeFirst().request();
            servedUpTo = request.since();
            if (request.retained()) {
                Subscription subscription = request.subscription();
                forEachOf(
                        subscription,
                        retained -> candidate(retained).subscriptions.add(subscription));
                recent.add(new Recent(subscription, now + graceMillis));
            }
        }
    }

    /** Something is retained that was not before. */
    public void changed(Retained retained) {
        String entity = retained.key().entity();
        for (Recent each : recent) {
            if (isFor(each.subscription(), retained)) {
                candidate(retained).subscriptions.add(each.subscription());
            }
        }
        for (Arrival each : arrivals) {
            if (each.entities().contains(entity)) {
                candidate(retained).neighborhoods.merge(each.neighborhood(), each.asOf(), Math::max);
            }
        }
    }

    /** What was retained before this position is not retained any more. */
    public void cleared(RetainedKey key, RetainedVersion clear) {
        Deque<Candidate> ofKey = waiting.get(key);
        if (ofKey != null) {
            ofKey.removeIf(c -> c.retained.version().compare(clear, key) < 0);
            if (ofKey.isEmpty()) {
                waiting.remove(key);
            }
        }
    }

    /** Entities have come into a neighborhood whose subscriptions are being served. */
    public void entered(NeighborhoodId neighborhood, Set<String> entities, long now) {
        Arrival arrival = new Arrival(neighborhood, Set.copyOf(entities), servedUpTo, now + graceMillis);
        arrivals.add(arrival);
        for (String entity : entities) {
            for (Retained retained : table.ofEntity(entity)) {
                candidate(retained).neighborhoods.merge(neighborhood, arrival.asOf(), Math::max);
            }
        }
    }

    /** Forgets triggers whose grace period is over, and new subscriptions if nothing was retained all that time. */
    public void tick(long now) {
        recent.removeIf(each -> each.until() <= now);
        arrivals.removeIf(each -> each.until() <= now);
        while (table.isEmpty() && !pending.isEmpty() && pending.getFirst().until() <= now) {
            servedUpTo = pending.removeFirst().request().since();
        }
    }

    /** Whether candidates wait. */
    public boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /**
     * The candidates that need not wait any longer, in the order of their positions. Of one key only the last.
     *
     * @param routed whether all up to this one has been routed and has reached this edge
     */
    public List<RetainedCandidate> due(Predicate<Retained> routed, long now) {
        List<Candidate> due = new ArrayList<>();
        for (Iterator<Deque<Candidate>> all = waiting.values().iterator(); all.hasNext(); ) {
            Deque<Candidate> ofKey = all.next();
            Candidate last = null;
            while (!ofKey.isEmpty() && routed.test(ofKey.getFirst().retained)) {
                Candidate next = ofKey.removeFirst();
                if (last != null) {
                    next.merge(last);
                }
                last = next;
            }
            if (last != null && last.retained.expiresAt() > now) {
                due.add(last);
            }
            if (ofKey.isEmpty()) {
                all.remove();
            }
        }
        return due.stream()
                .sorted(Comparator.comparingLong(c -> c.retained.position().offset()))
                .map(c -> new RetainedCandidate(c.retained, c.subscriptions, c.neighborhoods))
                .toList();
    }

    private Candidate candidate(Retained retained) {
        Deque<Candidate> ofKey = waiting.computeIfAbsent(retained.key(), k -> new ArrayDeque<>(MAX_PER_KEY));
        Candidate last = ofKey.peekLast();
        if (last != null && last.retained.position().equals(retained.position())) {
            return last;
        }
        Candidate next = new Candidate(retained);
        if (last != null && ofKey.size() == MAX_PER_KEY) {
            ofKey.removeLast();
            next.merge(last);
        }
        ofKey.addLast(next);
        return next;
    }

    /** The exact tests are for the edge's thread. */
    private boolean isFor(Subscription subscription, Retained retained) {
        NeighborhoodId neighborhood = subscription.neighborhood();
        return subscription.topicFilter().matches(retained.key().topic())
                && (!neighborhood.hasMembers()
                        || members.contains(neighborhood, retained.key().entity()))
                && retained.mayBeIn(subscription.constraint().geofence());
    }

    /** Goes through the entities that something is retained about, or through the neighborhood, whichever are fewer. */
    private void forEachOf(Subscription subscription, Consumer<Retained> each) {
        NeighborhoodId neighborhood = subscription.neighborhood();
        boolean few = neighborhood.hasMembers() && members.count(neighborhood) < table.entityCount();
        for (String entity : few ? members.of(neighborhood) : table.entities()) {
            for (Retained retained : table.ofEntity(entity)) {
                if (isFor(subscription, retained)) {
                    each.accept(retained);
                }
            }
        }
    }
}
