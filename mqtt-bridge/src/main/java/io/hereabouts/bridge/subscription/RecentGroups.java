package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.model.interest.Group;
import org.jspecify.annotations.Nullable;

/**
 * The groups that clients of this edge belong to, belonged to, or were about to join. Until the routers know that a
 * group has no member here any more, publications for it still come, and are for its members elsewhere. Bounded: the
 * least recently used group is evicted first. Owned by one thread.
 */
final class RecentGroups {

    private static final long MAX_BYTES = 8L << 20;
    private static final int GROUP_BYTES = 200;

    private final LruCache<Long, Group> byHandle = new LruCache<>(
            MAX_BYTES,
            (handle, group) -> GROUP_BYTES + 2 * group.filter().text().length());

    /** Deliveries may come for it. */
    public void add(Group group) {
        byHandle.put(group.handle(), group);
    }

    /** True if there has been none. */
    public boolean isEmpty() {
        return byHandle.isEmpty();
    }

    /** The group with this handle, if it is one. */
    public @Nullable Group get(long handle) {
        return byHandle.get(handle);
    }
}
