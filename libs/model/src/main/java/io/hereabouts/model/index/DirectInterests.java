package io.hereabouts.model.index;

import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.topic.TopicTree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Consumer;

/**
 * The {@linkplain Interest#isDirect direct interests} of all edges, indexed by topic filter. These interests apply to
 * every partition, so all {@link FilterIndex filter indexes} of a router share one instance.
 *
 * <p>There is one topic tree for the plain subscriptions (the pseudo-neighborhood {@code *}) and one for each region.
 * The cost of a change or a lookup therefore does not grow with the number of topic filters. Thread-safe: a lookup sees
 * every change that completed before the lookup began.
 */
public final class DirectInterests {

    /** The topic trees by the handle of their region or of {@code *}. No tree is empty. */
    private final Map<Long, TopicTree<List<EdgeId>>> trees = new ConcurrentHashMap<>();

    /** A list of one element for each edge. Topic filters with only that edge share the list, to save memory. */
    private final Map<EdgeId, List<EdgeId>> singletons = new HashMap<>();

    /** The number of interests in {@link Region#EARTH}, for each edge that has any. */
    private final Map<EdgeId, Long> onEarth = new ConcurrentHashMap<>();

    /** The lock for the content of the trees. A lookup in a region without a tree, the usual case, takes no lock. */
    private final ReadWriteLock lock = new StampedLock().asReadWriteLock();

    private final AtomicLong plain = new AtomicLong();
    private final AtomicLong inRegions = new AtomicLong();
    private final AtomicLong plainModCount = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();

    /**
     * Adds an interest, unless it is present.
     *
     * @throws IllegalArgumentException if the interest is not direct
     */
    public void add(Interest interest) {
        update(interest, edges -> {
            if (!edges.contains(interest.edge())) {
                edges.add(singleton(interest.edge()).get(0));
            }
        });
    }

    /**
     * Removes an interest, if it is present.
     *
     * @throws IllegalArgumentException if the interest is not direct
     */
    public void remove(Interest interest) {
        update(interest, edges -> edges.remove(interest.edge()));
    }

    /** Applies a change to the list of edges that have an interest with the same neighborhood and topic filter. */
    private void update(Interest interest, Consumer<List<EdgeId>> change) {
        if (!interest.isDirect()) {
            throw new IllegalArgumentException("expected a direct interest, found " + interest);
        }
        long handle = interest.neighborhood().handle();
        lock.writeLock().lock();
        try {
            TopicTree<List<EdgeId>> tree = trees.computeIfAbsent(handle, absent -> new TopicTree<>());
            long bytesBefore = tree.heapBytes();
            List<EdgeId> edges =
                    new ArrayList<>(Objects.requireNonNullElse(tree.get(interest.topicFilter()), List.of()));
            long edgesBefore = edges.size();
            change.accept(edges);
            tree.remove(interest.topicFilter());
            if (!edges.isEmpty()) {
                tree.computeIfAbsent(
                        interest.topicFilter(), () -> edges.size() == 1 ? singleton(edges.get(0)) : List.copyOf(edges));
            }
            if (tree.isEmpty()) {
                trees.remove(handle);
            }
            long added = edges.size() - edgesBefore;
            bytes.addAndGet(tree.heapBytes() - bytesBefore);
            if (interest.neighborhood().isEverywhere()) {
                plain.addAndGet(added);
                plainModCount.addAndGet(Math.abs(added));
            } else {
                inRegions.addAndGet(added);
            }
            if (added != 0 && interest.neighborhood().equals(Region.EARTH.id())) {
                onEarth.merge(interest.edge(), added, (a, b) -> a + b == 0 ? null : a + b);
            }
        } finally {
            lock.writeLock().unlock();
        }
    }

    private List<EdgeId> singleton(EdgeId edge) {
        return singletons.computeIfAbsent(edge, List::of);
    }

    public long size() {
        return plain.get() + inRegions.get();
    }

    /** Returns the estimated heap size of the interests in bytes, in constant time. */
    public long heapBytes() {
        return bytes.get();
    }

    /** Returns a view of the edges that have an interest in {@link Region#EARTH}. */
    Set<EdgeId> edgesOnEarth() {
        return onEarth.keySet();
    }

    boolean hasPlain() {
        return plain.get() > 0;
    }

    boolean hasRegions() {
        return inRegions.get() > 0;
    }

    /** Returns a counter that increases whenever an interest of plain subscriptions is added or removed. */
    long plainModCount() {
        return plainModCount.get();
    }

    /**
     * Visits the edge of each interest whose topic filter matches the topic name. An edge with two matching topic
     * filters is visited twice.
     *
     * @param handle the handle of the region, or of {@code *}, whose interests are searched
     */
    void forEachMatching(long handle, String topicName, Consumer<EdgeId> each) {
        TopicTree<List<EdgeId>> tree = trees.get(handle);
        if (tree == null) {
            return;
        }
        lock.readLock().lock();
        try {
            tree.forEachMatching(topicName, edges -> edges.forEach(each));
        } finally {
            lock.readLock().unlock();
        }
    }
}
