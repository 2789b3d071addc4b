package io.hereabouts.model.index;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicTree;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Finds the groups of plain shared subscriptions whose topic filter matches a topic name. A group is identified by its
 * code in the {@link NeighborhoodTable}. Not thread-safe.
 */
final class PlainGroups {

    private final TopicTree<Set<Integer>> tree = new TopicTree<>();
    private long modCount;
    private int size;

    /** Returns a counter that increases whenever a group is added or removed. */
    long modCount() {
        return modCount;
    }

    boolean isEmpty() {
        return size == 0;
    }

    void add(TopicFilter filter, int group) {
        if (tree.computeIfAbsent(filter, () -> new HashSet<>(2)).add(group)) {
            size++;
            modCount++;
        }
    }

    void remove(TopicFilter filter, int group) {
        Set<Integer> groups = tree.get(filter);
        if (groups != null && groups.remove(group)) {
            size--;
            modCount++;
            if (groups.isEmpty()) {
                tree.remove(filter);
            }
        }
    }

    void forEachMatching(String topicName, Consumer<Integer> each) {
        tree.forEachMatching(topicName, groups -> groups.forEach(each));
    }

    long heapBytes() {
        return tree.heapBytes();
    }
}
