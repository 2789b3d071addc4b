package io.hereabouts.bridge.event;

import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The trackers of all sessions for one topic filter. The group finds the trackers that a fix concerns, without looking
 * at the others. A fix concerns a tracker if it is near one of the tracker's fences, if it may have crossed one, or if
 * the tracker {@linkplain Track#followed follows} its thing. For all other trackers, the fix is recorded once in
 * {@link SharedFixes}. Confined to the edge loop.
 */
final class TrackerGroup {

    /** The fences that are routed by one handle. */
    private static final class Fences {
        final FenceIndex<Fence> withCross = new FenceIndex<>();
        final FenceIndex<Fence> withoutCross = new FenceIndex<>();
        int count;

        FenceIndex<Fence> indexOf(Fence fence) {
            return fence.detects(Event.CROSS) ? withCross : withoutCross;
        }
    }

    final TopicFilter topicFilter;
    final SharedFixes fixes;

    /** All trackers, the oldest first. */
    final Set<Tracker> trackers = new LinkedHashSet<>(2);

    /** The trackers that detect {@code cross}, by {@link Tracker#since}. */
    final NavigableMap<Long, Tracker> detectingCross = new TreeMap<>();

    private final Map<Long, Fences> byHandle = new HashMap<>(2);

    /** The trackers that follow each thing. A set of one tracker may be immutable, which saves memory. */
    private final Map<String, Set<Tracker>> followers = new HashMap<>(2);

    /** @param memory receives each change of the memory of the shared fixes, in bytes */
    TrackerGroup(TopicFilter topicFilter, LongConsumer memory) {
        this.topicFilter = topicFilter;
        this.fixes = new SharedFixes(memory);
    }

    void add(Fence fence) {
        Fences fences = byHandle.computeIfAbsent(fence.subscription.handle(), handle -> new Fences());
        fences.count++;
        fence.groupEntry = fence.area == null ? null : fences.indexOf(fence).add(fence.area, fence);
    }

    void remove(Fence fence) {
        Fences fences = Objects.requireNonNull(byHandle.get(fence.subscription.handle()));
        if (fence.groupEntry != null) {
            fences.indexOf(fence).remove(fence.groupEntry);
        }
        if (--fences.count == 0) {
            byHandle.remove(fence.subscription.handle());
        }
    }

    void setFollowed(Track track, boolean followed) {
        if (track.followed == followed) {
            return;
        }
        track.followed = followed;
        Set<Tracker> same = followers.get(track.thing);
        if (same == null) {
            followers.put(track.thing, Set.of(track.tracker));
        } else if (followed) {
            Set<Tracker> more = same.size() == 1 ? new LinkedHashSet<>(same) : same;
            more.add(track.tracker);
            followers.put(track.thing, more);
        } else if (same.size() == 1) {
            followers.remove(track.thing);
        } else {
            same.remove(track.tracker);
        }
    }

    /**
     * Passes a fix to the trackers that it concerns.
     *
     * @param isForAll see {@link Events#detect}
     */
    void offer(Fix fix, List<Long> handles, boolean isForAll, BiConsumer<Tracker, Tracker.Offer> each) {
        List<Long> routed = new ArrayList<>(handles);
        routed.retainAll(byHandle.keySet());
        if (routed.isEmpty()) {
            return;
        }
        SharedFixes.Entry known = fixes.get(fix.thing());
        LastFix before = known == null ? LastFix.NONE : known.last;
        LastFix shared = isForAll && !before.isNewerThan(fix.time()) ? before.advance(fix) : null;
        Map<Tracker, List<Fence>> concerned = findNear(fix, routed, shared == null ? null : before.origin(fix));
        Consumer<Tracker> include = tracker -> {
            if (tracker.hasAnyHandle(routed)) {
                concerned.putIfAbsent(tracker, List.of());
            }
        };
        followers.getOrDefault(fix.thing(), Set.of()).forEach(include);
        if (shared == null) {
            // A crossing can begin at this fix, so each tracker has to record it, unless the fix is late for it.
            long lateUpTo = isForAll && known != null && known.handles.containsAll(routed) ? known.number : 0;
            detectingCross.tailMap(lateUpTo).values().forEach(include);
        }
        concerned.forEach((tracker, near) -> each.accept(tracker, new Tracker.Offer(fix, routed, near, shared)));
        if (shared != null) {
            fixes.put(fix.thing(), shared, routed);
        }
    }

    /** Returns the fences that may cover the fix, by tracker. A tracker whose fence may be crossed is a key too. */
    private Map<Tracker, List<Fence>> findNear(Fix fix, List<Long> routed, @Nullable Location origin) {
        Map<Tracker, List<Fence>> near = new LinkedHashMap<>();
        Consumer<Fence> addTracker = fence -> near.computeIfAbsent(fence.tracker, first -> new ArrayList<>(1));
        Consumer<Fence> addFence = fence ->
                near.computeIfAbsent(fence.tracker, first -> new ArrayList<>(1)).add(fence);
        for (Long handle : routed) {
            Fences fences = Objects.requireNonNull(byHandle.get(handle));
            fences.withoutCross.forEachCandidate(fix.location(), addFence);
            fences.withCross.forEachCandidate(fix.location(), addFence);
            if (origin != null) {
                fences.withCross.forEachCandidate(origin, fix.location(), addTracker);
            }
        }
        return near;
    }
}
