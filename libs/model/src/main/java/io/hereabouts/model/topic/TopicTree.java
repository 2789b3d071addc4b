package io.hereabouts.model.topic;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A map from topic filters to values that finds all filters matching a topic name (MQTT 5.0 §4.7). The filters are
 * stored as a tree of their levels, so a search follows only matching branches, however many filters there are. Not
 * thread-safe.
 */
public final class TopicTree<V> {

    /** The estimated heap size of one tree node in bytes, without the text of its level. */
    private static final int LEVEL_BYTES = 185;

    private static final class Node<V> {
        final Map<String, Node<V>> children = new HashMap<>(2);

        @Nullable
        V value;
    }

    private final Node<V> root = new Node<>();
    private long bytes;

    public V computeIfAbsent(TopicFilter filter, Supplier<V> create) {
        Node<V> node = root;
        for (String level : levels(filter)) {
            node = node.children.computeIfAbsent(level, absent -> {
                bytes += LEVEL_BYTES + level.length();
                return new Node<>();
            });
        }
        if (node.value == null) {
            node.value = create.get();
        }
        return node.value;
    }

    public @Nullable V get(TopicFilter filter) {
        Node<V> node = root;
        for (String level : levels(filter)) {
            node = node.children.get(level);
            if (node == null) {
                return null;
            }
        }
        return node.value;
    }

    public boolean isEmpty() {
        return root.children.isEmpty();
    }

    public void remove(TopicFilter filter) {
        remove(root, levels(filter), 0);
    }

    private void remove(Node<V> node, String[] levels, int depth) {
        if (depth == levels.length) {
            node.value = null;
            return;
        }
        Node<V> child = node.children.get(levels[depth]);
        if (child != null) {
            remove(child, levels, depth + 1);
            if (child.value == null && child.children.isEmpty()) {
                node.children.remove(levels[depth]);
                bytes -= LEVEL_BYTES + levels[depth].length();
            }
        }
    }

    private static String[] levels(TopicFilter filter) {
        return filter.value().split("/", -1);
    }

    /** Visits the value of each topic filter that matches the topic name, which must be valid. */
    public void forEachMatching(String topicName, Consumer<V> each) {
        collect(root, topicName, 0, each);
    }

    /**
     * Visits the values in the subtree of a node whose filters match the rest of the topic name.
     *
     * @param from the index at which the next level of the name begins; greater than its length if no level is left
     */
    private static <V> void collect(@Nullable Node<V> node, String name, int from, Consumer<V> each) {
        if (node == null) {
            return;
        }
        boolean wildcards = from > 0 || name.charAt(0) != '$';
        if (wildcards) {
            visit(node.children.get("#"), each);
        }
        if (from > name.length()) {
            visit(node, each);
            return;
        }
        int slash = name.indexOf('/', from);
        int end = slash < 0 ? name.length() : slash;
        collect(node.children.get(name.substring(from, end)), name, end + 1, each);
        if (wildcards) {
            collect(node.children.get("+"), name, end + 1, each);
        }
    }

    private static <V> void visit(@Nullable Node<V> node, Consumer<V> each) {
        if (node != null && node.value != null) {
            each.accept(node.value);
        }
    }

    /** Returns the estimated heap size of the tree in bytes, without the values. */
    public long heapBytes() {
        return bytes;
    }
}
