package io.hereabouts.model.index;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicTree;
import java.util.Arrays;

/** The interests of plain subscriptions, for which every publication is a candidate. Not thread-safe. */
final class EverywhereInterests {

    /** Estimated heap of one interest. */
    private static final int INTEREST_BYTES = 48;

    private final TopicTree<Node> tree = new TopicTree<>();
    private long changes;
    private int size;
    private int groups;

    /** Changes whenever the answer to {@link #edges} may have changed. */
    long modCount() {
        return changes;
    }

    /** How many interests there are; groups are not counted. */
    int size() {
        return size - groups;
    }

    boolean isEmpty() {
        return size == 0;
    }

    /** Adds a group, unless it is there; {@link #edges} then has the complement of its code, which is negative. */
    void addGroup(TopicFilter filter, int code) {
        if (!contains(filter, ~code)) {
            apply(filter, ~code, 0, 0);
            groups++;
        }
    }

    /** Removes a group that is there. */
    void removeGroup(TopicFilter filter, int code) {
        remove(filter, ~code, 0, 0);
        groups--;
    }

    /** Adds or renews an interest. */
    void apply(TopicFilter filter, int edge, long epoch, long version) {
        Node node = tree.computeIfAbsent(filter, Node::new);
        int at = node.find(edge);
        if (at < 0) {
            node.add(edge, epoch, version);
            size++;
            changes++;
        } else if (EpochVersions.isAfter(epoch, version, node.epochs[at], node.versions[at])) {
            node.epochs[at] = epoch;
            node.versions[at] = version;
        }
    }

    boolean contains(TopicFilter filter, int edge) {
        Node node = tree.get(filter);
        return node != null && node.find(edge) >= 0;
    }

    /** Removes an interest unless it was written after this version. */
    void remove(TopicFilter filter, int edge, long epoch, long version) {
        Node node = tree.get(filter);
        int at = node == null ? -1 : node.find(edge);
        if (node == null || at < 0 || EpochVersions.isAfter(node.epochs[at], node.versions[at], epoch, version)) {
            return;
        }
        node.remove(at);
        size--;
        changes++;
        if (node.count == 0) {
            tree.remove(filter);
        }
    }

    /** The distinct edges that have an interest whose topic filter matches, and the groups whose topic filter does. */
    int[] edges(String topicName) {
        Edges found = new Edges();
        tree.forEachMatching(topicName, found::addAll);
        return Arrays.copyOf(found.edges, found.size);
    }

    long heapBytes() {
        return tree.heapBytes() + (long) INTEREST_BYTES * size;
    }

    /** The interests with one topic filter. */
    private static final class Node {
        private static final int[] NO_INTS = {};
        private static final long[] NO_LONGS = {};

        private int count;
        private int[] edges = NO_INTS;
        private long[] epochs = NO_LONGS;
        private long[] versions = NO_LONGS;

        int find(int edge) {
            for (int i = 0; i < count; i++) {
                if (edges[i] == edge) {
                    return i;
                }
            }
            return -1;
        }

        void add(int edge, long epoch, long version) {
            if (count == edges.length) {
                int larger = count + Math.max(1, count / 2);
                edges = Arrays.copyOf(edges, larger);
                epochs = Arrays.copyOf(epochs, larger);
                versions = Arrays.copyOf(versions, larger);
            }
            edges[count] = edge;
            epochs[count] = epoch;
            versions[count] = version;
            count++;
        }

        void remove(int at) {
            count--;
            edges[at] = edges[count];
            epochs[at] = epochs[count];
            versions[at] = versions[count];
        }
    }

    private static final class Edges {
        private int[] edges = new int[4];
        private int size;

        void addAll(Node node) {
            for (int i = 0; i < node.count; i++) {
                add(node.edges[i]);
            }
        }

        private void add(int edge) {
            for (int i = 0; i < size; i++) {
                if (edges[i] == edge) {
                    return;
                }
            }
            if (size == edges.length) {
                edges = Arrays.copyOf(edges, size * 2);
            }
            edges[size++] = edge;
        }
    }
}
