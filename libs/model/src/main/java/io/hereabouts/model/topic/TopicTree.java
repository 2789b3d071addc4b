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

    /** The estimated heap size of one level in bytes, without its text. */
    private static final int LEVEL_BYTES = 90;

    /**
     * The topic filters that begin with the same levels. If each device has its own topic filter, most maps have at
     * most one entry. Such maps are immutable, because a {@link HashMap} would be four times as large.
     */
    private static final class Node<V> {
        /** The values of the filters that end with the next level, by that level. */
        Map<String, V> values = Map.of();

        /** The filters that continue after the next level, by that level. */
        Map<String, Node<V>> children = Map.of();

        boolean isEmpty() {
            return values.isEmpty() && children.isEmpty();
        }
    }

    private final Node<V> root = new Node<>();
    private long bytes;

    public V computeIfAbsent(TopicFilter filter, Supplier<V> create) {
        String[] levels = levels(filter);
        Node<V> node = root;
        for (int depth = 0; depth < levels.length - 1; depth++) {
            Node<V> child = node.children.get(levels[depth]);
            if (child == null) {
                child = new Node<>();
                node.children = with(node.children, levels[depth], child);
            }
            node = child;
        }
        String last = levels[levels.length - 1];
        V value = node.values.get(last);
        if (value == null) {
            value = create.get();
            node.values = with(node.values, last, value);
        }
        return value;
    }

    public @Nullable V get(TopicFilter filter) {
        String[] levels = levels(filter);
        Node<V> node = root;
        for (int depth = 0; node != null && depth < levels.length - 1; depth++) {
            node = node.children.get(levels[depth]);
        }
        return node == null ? null : node.values.get(levels[levels.length - 1]);
    }

    public boolean isEmpty() {
        return root.isEmpty();
    }

    public void remove(TopicFilter filter) {
        remove(root, levels(filter), 0);
    }

    private void remove(Node<V> node, String[] levels, int depth) {
        if (depth == levels.length - 1) {
            node.values = without(node.values, levels[depth]);
            return;
        }
        Node<V> child = node.children.get(levels[depth]);
        if (child != null) {
            remove(child, levels, depth + 1);
            if (child.isEmpty()) {
                node.children = without(node.children, levels[depth]);
            }
        }
    }

    /** Adds a new level to a map of a node, and returns the map that the node must keep. */
    private <T> Map<String, T> with(Map<String, T> map, String level, T value) {
        bytes += LEVEL_BYTES + level.length();
        if (map.isEmpty()) {
            return Map.of(level, value);
        }
        Map<String, T> larger = map.size() == 1 ? new HashMap<>(map) : map;
        larger.put(level, value);
        return larger;
    }

    /** Removes a level from a map of a node, and returns the map that the node must keep. */
    private <T> Map<String, T> without(Map<String, T> map, String level) {
        if (!map.containsKey(level)) {
            return map;
        }
        bytes -= LEVEL_BYTES + level.length();
        if (map.size() == 1) {
            return Map.of();
        }
        map.remove(level);
        return map;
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
            visit(node.values.get("#"), each);
        }
        if (from > name.length()) {

            return;
        }
        int slash = name.indexOf('/', from);
        int end = slash < 0 ? name.length() : slash;
        follow(node, name.substring(from, end), name, end, each);
        if (wildcards) {
            follow(node, "+", name, end, each);
        }
    }

    /** Visits the matching filters whose next level is {@code level}. The name's level ends at {@code end}. */
    private static <V> void follow(Node<V> node, String level, String name, int end, Consumer<V> each) {
        collect(node.children.get(level), name, end + 1, each);
        if (end == name.length()) {
            visit(node.values.get(level), each);
        }
    }

    private static <V> void visit(@Nullable V value, Consumer<V> each) {
        if (value != null) {
            each.accept(value);
        }
    }

    /** Returns the estimated heap size of the tree in bytes, without the values. */
    public long heapBytes() {
        return bytes;
    }
}
