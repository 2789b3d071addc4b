package io.hereabouts.model.layered;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A set of items that makes small changes cheap for an index that can only be built as a whole, such as a packed
 * R-tree. The items are in two layers, each with its own index: a base, and the few items that were inserted since the
 * base was created. A search reads both {@link #indexes}, and skips the items that have been {@link #isDeleted deleted}.
 *
 * <p>Versions that differ little share one base. An index is built by the first search that needs it, so a series of
 * changes builds few indexes or none. Items are compared by identity. Immutable and thread-safe.
 *
 * @param <T> the items
 * @param <I> the index of one layer
 */
public final class LayeredIndex<T, I> {

    /**
     * The maximum number of inserted and deleted items before a new base is created. Each change copies these items, so
     * the best limit is near the square root of the size, and this one suits a million items.
     */
    private static final int MAX_DELTA = 1_024;

    private static final int BASE_TO_DELTA = 8;

    private final Layer<T, I> base;
    private final Layer<T, I> inserted;
    /** The items of the base that have been removed. */
    private final Set<T> deleted;

    private volatile @Nullable List<I> indexes;

    private LayeredIndex(Layer<T, I> base, List<T> inserted, Set<T> deleted) {
        this.base = base;
        this.inserted = new Layer<>(inserted, base.build);
        this.deleted = deleted;
    }

    /**
     * Returns a set of the given items.
     *
     * @param build creates the index of a layer from its items, which it must not change
     */
    public static <T, I> LayeredIndex<T, I> of(Collection<T> items, Function<List<T>, I> build) {
        return new LayeredIndex<>(new Layer<>(List.copyOf(items), build), List.of(), Set.of());
    }

    /**
     * Returns a new set with the given items removed, and then added. The cost is linear in the number of changes since
     * the base was created, or in the number of all items when a new base is created.
     *
     * @param removed items that must all be in this set
     */
    public LayeredIndex<T, I> with(Collection<T> added, Collection<T> removed) {
        Set<T> nextDeleted = Collections.newSetFromMap(new IdentityHashMap<>(deleted.size() + removed.size()));
        nextDeleted.addAll(deleted);
        nextDeleted.addAll(removed);
        List<T> nextInserted = new ArrayList<>(inserted.items.size() + added.size());
        for (Collection<T> items : List.of(inserted.items, added)) {
            for (T item : items) {
                if (nextDeleted.isEmpty() || !nextDeleted.remove(item)) {
                    nextInserted.add(item);
                }
            }
        }
        LayeredIndex<T, I> next = new LayeredIndex<>(base, nextInserted, nextDeleted);
        int since = nextInserted.size() + nextDeleted.size();
        return since <= Math.min(MAX_DELTA, base.items.size() / BASE_TO_DELTA)
                ? next
                : of(next.stream().toList(), base.build);
    }

    public int size() {
        return base.items.size() - deleted.size() + inserted.items.size();
    }

    /** Returns all items, in no particular order. */
    public Stream<T> stream() {
        return Stream.concat(base.items.stream().filter(item -> !isDeleted(item)), inserted.items.stream());
    }

    /** Returns the indexes of the layers, and builds those that do not exist yet. No item is in two of them. */
    public List<I> indexes() {
        List<I> built = indexes;
        if (built == null) {
            built = inserted.items.isEmpty() ? List.of(base.index()) : List.of(base.index(), inserted.index());
            indexes = built;
        }
        return built;
    }

    /** Returns whether an item that was found in one of the {@link #indexes} is no longer in this set. */
    public boolean isDeleted(T item) {
        return !deleted.isEmpty() && deleted.contains(item);
    }

    /** Returns a callback for a search of the {@link #indexes}, which passes on the items that are not deleted. */
    public Consumer<T> skippingDeleted(Consumer<T> each) {
        return deleted.isEmpty()
                ? each
                : item -> {
                    if (!deleted.contains(item)) {
                        each.accept(item);
                    }
                };
    }

    private static final class Layer<T, I> {
        private final List<T> items;
        private final Function<List<T>, I> build;
        private @Nullable I index;

        Layer(List<T> items, Function<List<T>, I> build) {
            this.items = items;
            this.build = build;
        }

        synchronized I index() {
            if (index == null) {
                index = build.apply(items);
            }
            return index;
        }
    }
}
