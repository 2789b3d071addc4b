package io.hereabouts.bridge.event;

import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.WaitingDelivery;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Detector}s of all sessions that have the same topic filter. The group finds the detectors that a fix may
 * affect through a spatial index, without visiting the other detectors.
 *
 * <p>A fix may affect a detector if the fix is near one of the detector's fences, if the thing may have crossed such a
 * fence, or if the detector {@linkplain Track#followed follows} the thing. For all other detectors, the fix is recorded
 * only once, in {@link SharedFixes}. Confined to the edge loop.
 */
final class DetectorGroup {

    /** The spatial indexes of the fences that have the same handle, which means the same neighborhood or region. */
    private static final class Fences {
        final FenceIndex<Fence> withCross = new FenceIndex<>();
        final FenceIndex<Fence> withoutCross = new FenceIndex<>();
        int count;

        FenceIndex<Fence> indexOf(Fence fence) {
            return fence.detects(Event.CROSS) ? withCross : withoutCross;
        }
    }

    final TopicFilter topicFilter;
    final ThingIndex index;
    final SharedFixes fixes;

    /** All detectors, the oldest first. */
    final Set<Detector> detectors = new LinkedHashSet<>(2);

    /**
     * The detectors that have a fence for the event {@code cross}, ordered by {@link Detector#since} (oldest first).
     */
    final NavigableMap<Long, Detector> detectingCross = new TreeMap<>();

    private final Map<Long, Fences> byHandle = new HashMap<>(2);

    /** The number of fences for each maximum speed. */
    private final NavigableMap<Double, Integer> maxSpeeds = new TreeMap<>();

    /**
     * For each moving thing, the detectors that must get its next fix, wherever that is. A set with one detector may be
     * immutable, which saves memory.
     */
    private final Map<String, Set<Detector>> followers = new HashMap<>(2);

    /**
     * Creates a group without detectors.
     *
     * @param memory receives each change in the memory of the shared fixes, in bytes
     */
    DetectorGroup(TopicFilter topicFilter, ThingIndex index, LongConsumer memory) {
        this.topicFilter = topicFilter;
        this.index = index;
        this.fixes = new SharedFixes(index, memory);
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

    void countSpeed(StrayRule rule, int sign) {
        maxSpeeds.merge(rule.maxSpeed(), sign, (a, b) -> a + b == 0 ? null : a + b);
    }

    void setFollowed(Track track, boolean followed) {
        if (track.followed == followed) {
            return;
        }
        track.followed = followed;
        Set<Detector> same = followers.get(track.thing);
        if (same == null) {
            followers.put(track.thing, Set.of(track.detector));
        } else if (followed) {
            Set<Detector> more = same.size() == 1 ? new LinkedHashSet<>(same) : same;
            more.add(track.detector);
            followers.put(track.thing, more);
        } else if (same.size() == 1) {
            followers.remove(track.thing);
        } else {
            same.remove(track.detector);
        }
    }

    /**
     * Calls {@code each} for every detector that the fix may affect, and then records the fix for the other detectors.
     *
     * @param isForAll whether the fix is meant for all sessions that are not catching up. If not, the group does not
     *     record the fix.
     */
    void offer(
            String topic,
            Fix fix,
            List<Long> handles,
            Supplier<WaitingDelivery> delivery,
            boolean isForAll,
            BiConsumer<Detector, Detector.Offer> each) {
        List<Long> routed = new ArrayList<>(handles);
        routed.retainAll(byHandle.keySet());
        if (routed.isEmpty()) {
            return;
        }
        SharedFixes.Entry known = fixes.get(fix.thing());
        LastFix before = known == null ? LastFix.NONE : known.last;
        LastFix shared = isForAll && !before.isNewerThan(fix) ? before.advance(fix) : null;
        Map<Detector, List<Fence>> concerned = findNear(fix, routed, shared == null ? null : before.origin(fix));
        Consumer<Detector> include = detector -> {
            if (detector.hasAnyHandle(routed)) {
                concerned.putIfAbsent(detector, List.of());
            }
        };
        followers.getOrDefault(fix.thing(), Set.of()).forEach(include);
        if (shared == null) {
            // The group does not record this fix, but a crossing can start at it. Every detector for "cross" must
            // therefore record the fix itself, unless that detector already uses a newer fix of the group.
            long lateUpTo = isForAll && known != null && known.handles.containsAll(routed) ? known.number : 0;
            detectingCross.tailMap(lateUpTo).values().forEach(include);
        } else if (!detectingCross.isEmpty() && new StrayRule(maxSpeeds.firstKey()).isJump(before, shared)) {
            // No crossing may start at a stray fix, so each of these detectors must decide about the jump.
            detectingCross.values().forEach(include);
        }
        concerned.forEach((detector, near) ->
                each.accept(detector, new Detector.Offer(topic, fix, routed, near, shared, delivery)));
        if (shared != null) {
            fixes.put(fix.thing(), shared, routed);
        }
    }

    /** Returns the fences of one detector that may cover a fix. */
    List<Fence> fencesNear(Detector detector, Fix fix, List<Long> handles) {
        List<Long> routed = handles.stream().filter(byHandle::containsKey).toList();
        return findNear(fix, routed, null).getOrDefault(detector, List.of());
    }

    /**
     * Returns the fences that may cover the fix, by detector. A detector with a fence that the line from {@code origin}
     * to the fix may cross is included too, possibly with an empty list.
     */
    private Map<Detector, List<Fence>> findNear(Fix fix, List<Long> routed, @Nullable Location origin) {
        Map<Detector, List<Fence>> near = new LinkedHashMap<>();
        Consumer<Fence> addDetector = fence -> near.computeIfAbsent(fence.detector, first -> new ArrayList<>(1));
        Consumer<Fence> addFence = fence -> near.computeIfAbsent(fence.detector, first -> new ArrayList<>(1))
                .add(fence);
        for (Long handle : routed) {
            Fences fences = Objects.requireNonNull(byHandle.get(handle));
            fences.withoutCross.forEachCandidate(fix.location(), addFence);
            fences.withCross.forEachCandidate(fix.location(), addFence);
            if (origin != null) {
                fences.withCross.forEachCandidate(origin, fix.location(), addDetector);
            }
        }
        return near;
    }
}
