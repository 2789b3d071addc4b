package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.model.interest.Group;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the shared subscription groups that clients of this edge have joined or tried to join. After the last
 * member has left, routers still send deliveries for a while, and the edge needs the group to reroute them. The memory
 * is bounded by evicting the least recently used group. Confined to the edge loop.
 */
final class RecentGroups {

    private static final long MAX_BYTES = 8L << 20;
    private static final int GROUP_BYTES = 200;

    private final LruCache<Long, Group> byHandle = new LruCache<>(
            MAX_BYTES,
            (handle, group) -> GROUP_BYTES + 2 * group.filter().text().length());

    /** Remembers a group for which deliveries may arrive. */
    public void add(Group group) {
        byHandle.put(group.handle(), group);
    }

    public boolean isEmpty() {
        return byHandle.isEmpty();
    }

    /** Returns the group with this handle; null if no remembered group has it. */
    public @Nullable Group get(long handle) {
        return byHandle.get(handle);
    }
}
