package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.model.interest.Group;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The shared subscription groups for which routers may send deliveries to this edge, by their handles. These are the
 * groups in which the edge has an interest, and the groups that it has left. Routers still send deliveries for a while
 * after the last member has left, and the edge needs the group to reroute them. The memory for the groups that it has
 * left is bounded, by evicting the least recently used group. Confined to the edge loop.
 */
public final class KnownGroups {

    private static final long MAX_LEFT_BYTES = 8L << 20;
    private static final int GROUP_BYTES = 200;

    private final Map<Long, Group> joined = new HashMap<>();
    private final LruCache<Long, Group> left = new LruCache<>(
            MAX_LEFT_BYTES,
            (handle, group) -> GROUP_BYTES + 2 * group.filter().text().length());

    void join(Group group) {
        joined.put(group.handle(), group);
    }

    /** Records that the edge has no interest in the group any more, or had one only before its restart. */
    public void leave(Group group) {
        joined.remove(group.handle());
        left.put(group.handle(), group);
    }

    /** Returns a view of the handles of the groups in which the edge has an interest. */
    public Set<Long> joined() {
        return Collections.unmodifiableSet(joined.keySet());
    }

    /** Returns null if the edge expects no deliveries for a group with this handle. */
    public @Nullable Group get(long handle) {
        Group group = joined.get(handle);
        return group == null ? left.get(handle) : group;
    }

    public boolean isEmpty() {
        return joined.isEmpty() && left.isEmpty();
    }
}
