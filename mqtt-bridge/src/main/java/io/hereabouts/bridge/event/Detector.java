package io.hereabouts.bridge.event;

import io.hereabouts.model.event.EventRule;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.event.Visit;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.FenceIndex;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.WaitingDelivery;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects events for one session's subscriptions on one topic filter. It keeps a {@link Track} for each moving thing
 * (an entity, or else a publisher), and applies the {@link EventRule} to each new fix.
 *
 * <p>A detector is offered only the fixes that can affect it. When it needs a fix that it has skipped, it looks that
 * fix up in its {@link DetectorGroup}. Uses no I/O and no clock. Confined to the edge loop.
 */
final class Detector {

    /**
     * A fix that a {@link DetectorGroup} passes to a detector, because the fix may affect that detector.
     *
     * @param handles identify the neighborhoods and regions that the delivery has matched; fences with other handles
     *     are not tested
     * @param near the detector's fences that may cover the fix
     * @param shared the last fix that the group is about to record for the thing; null if the group does not record
     *     this fix
     * @param delivery supplies the delivery of the fix, in case the fix has to wait
     */
    record Offer(
            String topic,
            Fix fix,
            List<Long> handles,
            List<Fence> near,
            @Nullable LastFix shared,
            Supplier<WaitingDelivery> delivery) {}

    /** The number of fences up to which testing all of them is cheaper than searching the group's index. */
    private static final int FEW_FENCES = 16;

    final TrackLog log;
    final DetectorGroup group;

    /**
     * The group's {@linkplain SharedFixes#nextNumber fix number} when this detector was created. The detector ignores
     * the group's earlier fixes.
     */
    final long since;

    /** The detector's fences, by the name of their subscription. */
    final Map<String, Fence> fences = new HashMap<>(2);

    /**
     * The number of this detector's fences for each handle, which identifies a subscription's neighborhood or region.
     */
    private final Map<Long, Integer> handles = new HashMap<>(2);

    /**
     * The spatial index of this detector's fences that detect {@code cross}. The group's index is not enough, because
     * the detector's last fix of a thing, where a crossing starts, can differ from the group's.
     */
    private final FenceIndex<Fence> withCross = new FenceIndex<>();

    /**
     * The tracks of the things that are outside all fences, by thing. Both this map and {@link #inside} are ordered
     * with the least recently used track first.
     */
    private final Map<String, Track> outside = new LinkedHashMap<>(2, 0.75f, true);

    private final Map<String, Track> inside = new LinkedHashMap<>(2, 0.75f, true);

    /** The number of fences for each maximum speed. */
    private final NavigableMap<Double, Integer> maxSpeeds = new TreeMap<>();

    private final LongConsumer memory;
    private int detectingCross;
    private long copiedUpTo;
    private long trackBytes;

    /**
     * Creates a detector without fences.
     *
     * @param memory receives each change in the memory of the detector's tracks, in bytes
     */
    Detector(TrackLog log, DetectorGroup group, LongConsumer memory) {
        this.log = log;
        this.group = group;
        this.memory = memory;
        this.since = group.fixes.nextNumber();
        this.copiedUpTo = since;
    }

    void put(Subscription subscription, @Nullable Area area) {
        Fence fence = fences.compute(
                subscription.name().orElseThrow(),
                (name, before) -> before == null ? new Fence(this, subscription) : unlink(before));
        fence.subscription = subscription;
        fence.area = area;
        fence.detectorEntry = area != null && fence.detects(Event.CROSS) ? withCross.add(area, fence) : null;
        group.add(fence);
        count(fence, 1);
        log.areaChanged(!inside.isEmpty());
    }

    void remove(Subscription subscription) {
        unlink(Objects.requireNonNull(fences.remove(subscription.name().orElseThrow()))).removed = true;
        log.requireFullRewrite();
    }

    private Fence unlink(Fence fence) {
        if (fence.detectorEntry != null) {
            withCross.remove(fence.detectorEntry);
        }
        group.remove(fence);
        count(fence, -1);
        return fence;
    }

    private void count(Fence fence, int sign) {
        handles.merge(fence.subscription.handle(), sign, (a, b) -> a + b == 0 ? null : a + b);
        StrayRule rule = StrayRule.of(fence.detection());
        maxSpeeds.merge(rule.maxSpeed(), sign, (a, b) -> a + b == 0 ? null : a + b);
        group.countSpeed(rule, sign);
        if (fence.detects(Event.CROSS)) {
            detectingCross += sign;
            log.detectingCross += sign;
            group.detectingCross.compute(since, (key, before) -> detectingCross > 0 ? this : null);
        }
    }

    /**
     * Returns whether a delivery with these handles matches the neighborhood or region of any fence of this detector.
     */
    boolean hasAnyHandle(List<Long> routed) {
        return !Collections.disjoint(handles.keySet(), routed);
    }

    /** Returns the rule with the lowest speed, because all fences share the tracks. */
    private StrayRule strayRule() {
        return new StrayRule(maxSpeeds.firstKey());
    }

    /**
     * Applies a fix to the track of its moving thing, and adds the resulting events to {@code out}. The fix first
     * decides about a fix that waits, and waits itself if it could be a stray fix.
     *
     * @return false if the fix was ignored, because it is older than the thing's last fix
     * @throws TooComplexException if the geometry tests exceed their work budget; the fix then causes no event
     */
    boolean detect(Offer offer, List<Detected> out) {
        Fix fix = offer.fix();
        Track before = stateOf(fix.thing());
        Jump waiting = before.waiting;
        if (waiting != null && waiting.isOverAt(fix)) {
            release(before, out);
            return detect(offer, out);
        }
        if (before.last.isNewerThan(fix)) {
            return false;
        }
        LastFix next = before.last.advance(fix);
        if (waiting != null) {
            switch (StrayRule.judge(before.last, waiting.position(), next)) {
                case REPEATS -> {
                    return true;
                }
                case PRECEDES -> {
                    if (!strayRule().isStray(before.last, next, waiting.position())) {
                        apply(before, offer, waiting, out, null);
                    }
                    return true;
                }
                case CONFIRMS -> {
                    release(before, out);
                    return detect(offer, out);
                }
                case REFUTES -> {}
            }
        }
        WaitingDelivery delivery =
                strayRule().isJump(before.last, next) ? offer.delivery().get() : null;
        if (delivery != null && delivery.getPublication().remaining() <= Jump.MAX_PUBLICATION_BYTES) {
            Jump jump = new Jump(before.last, offer, delivery);
            log.trackChanged(
                    update(fix.thing(), before.last, before.visits, before.topic, /* isShared= */ false, jump));
        } else {
            apply(before, offer, null, out, null);
        }
        return true;
    }

    /** Lets the waiting fix of a track count, and adds its events to {@code out}. */
    void release(Track track, List<Detected> out) {
        Track before = stateOf(track.thing);
        Jump jump = Objects.requireNonNull(before.waiting);
        Fix fix = jump.toFix(track.thing);
        List<Long> routed = jump.stored.getHandles();
        List<Fence> near =
                new ArrayList<>(fences.size() <= FEW_FENCES ? fences.values() : group.fencesNear(this, fix, routed));
        near.removeIf(fence -> !fence.isRoutedBy(routed));
        WaitingDelivery delivery = jump.stored.getDelivery();
        apply(before, new Offer(jump.stored.getTopic(), fix, routed, near, null, () -> delivery), null, out, delivery);
    }

    /**
     * Makes a fix the last one of its thing.
     *
     * @param waiting the fix that waits afterward
     * @param waited the delivery of the fix if that fix has waited
     */
    private void apply(
            Track before, Offer offer, @Nullable Jump waiting, List<Detected> out, @Nullable WaitingDelivery waited) {
        LastFix next = before.last.advance(offer.fix());
        LastFix shared = offer.shared();
        List<Visit<Fence>> visits = before.visits;
        try {
            visits = visitsAfter(before, offer, out, waited);
        } finally {
            // If the new last fix equals the group's, the track reuses the group's object to save memory.
            log.trackChanged(update(
                    before.thing,
                    shared != null && shared.equals(next) ? shared : next,
                    visits,
                    offer.topic(),
                    shared != null,
                    waiting));
        }
    }

    private List<Visit<Fence>> visitsAfter(
            Track before, Offer offer, List<Detected> out, @Nullable WaitingDelivery waited) {
        Fix fix = offer.fix();
        List<Visit<Fence>> tested = new ArrayList<>();
        List<Visit<Fence>> after = new ArrayList<>();
        for (Visit<Fence> visit : before.visits) {
            if (!visit.fence().removed) {
                (visit.fence().isRoutedBy(offer.handles()) ? tested : after).add(visit);
            }
        }
        List<Fence> candidates = new ArrayList<>(offer.near());
        Location origin = detectingCross == 0 ? null : before.last.origin(fix);
        if (origin != null) {
            withCross.forEachCandidate(origin, fix.location(), candidates::add);
            candidates.removeIf(fence -> !fence.isRoutedBy(offer.handles()));
        }
        candidates.removeIf(fence -> fence.surrounds(fix.thing()));
        EventRule.Result<Fence> result = EventRule.apply(before.last, tested, fix, candidates);
        for (EventRule.Occurrence<Fence> each : result.events()) {
            out.add(new Detected(each.fence().subscription, each.event(), each.covered(), null, waited));
        }
        if (!result.events().isEmpty()) {
            log.recordEvent(fix.offset(), before);
        }
        after.addAll(result.visits());
        return after;
    }

    /**
     * Ends the visits of a forgotten entity, and adds its exits to {@code out}. As in the tracker, a replayed visit
     * ends without an exit. The track is emptied and not removed, because it must replace the track in the stored
     * pages.
     *
     * @param offset the offset of the request in the deliveries
     */
    void forget(String entity, long offset, List<Detected> out) {
        Track before = stateOf(entity);
        // In place of an unknown topic name, any name will do that the subscription matches.
        String topic = before.topic.isEmpty() ? group.topicFilter.value().replaceAll("[+#]", "_") : before.topic;
        boolean isReported = !entity.startsWith(Events.REPLAYED) && topic.length() <= Gone.MAX_TOPIC_LENGTH;
        for (Visit<Fence> visit : before.visits) {
            Fence fence = visit.fence();
            if (isReported && !fence.removed && fence.detects(Event.EXIT)) {
                out.add(new Detected(
                        fence.subscription, Event.EXIT, /* covered= */ false, new Gone(entity, topic), null));
            }
        }
        log.recordEvent(offset, before);
        log.trackChanged(update(entity, LastFix.NONE, List.of(), "", /* isShared= */ true, null));
    }

    /** Computes the events that a fix would cause for one subscription, without applying the fix. */
    Events.Preview preview(Subscription subscription, Fix fix) {
        Fence fence = Objects.requireNonNull(fences.get(subscription.name().orElseThrow()));
        Track state = stateOf(fix.thing());
        List<Visit<Fence>> visits =
                state.visits.stream().filter(visit -> visit.fence() == fence).toList();
        if (state.last.isNewerThan(fix)) {
            return new Events.Preview(!visits.isEmpty(), /* isLate= */ true, /* waits= */ false, List.of());
        }
        List<Fence> candidates = fence.surrounds(fix.thing()) ? List.of() : List.of(fence);
        LastFix last = state.last;
        Jump waiting = state.waiting;
        if (waiting != null
                && (waiting.isOverAt(fix)
                        || StrayRule.judge(last, waiting.position(), last.advance(fix))
                                == StrayRule.Verdict.CONFIRMS)) {
            // The waiting fix would count first, and its events would come with its own message.
            visits = EventRule.apply(last, visits, waiting.toFix(fix.thing()), candidates)
                    .visits();
            last = waiting.position();
        }
        EventRule.Result<Fence> result = EventRule.apply(last, visits, fix, candidates);
        return new Events.Preview(
                !visits.isEmpty(),
                /* isLate= */ false,
                strayRule().isJump(last, last.advance(fix)),
                result.events().stream().map(EventRule.Occurrence::event).toList());
    }

    /**
     * Returns a copy of a thing's track. If this detector has skipped newer fixes, the copy has the group's last fix.
     */
    private Track stateOf(String thing) {
        Track own = find(thing);
        LastFix last = own == null ? LastFix.NONE : own.last;
        SharedFixes.Entry shared = group.fixes.get(thing);
        Track copy = new Track(
                this,
                thing,
                shared != null && supersedes(shared, own) ? shared.last : last,
                own == null ? List.of() : own.visits,
                own == null ? "" : own.topic);
        copy.waiting = own == null ? null : own.waiting;
        return copy;
    }

    /**
     * Returns whether the group's last fix of a thing replaces the last fix in this detector's own track. That requires
     * that the detector has skipped the group's fix, and that the fix was meant for this session.
     *
     * @param own null if the detector has no track of the thing
     */
    private boolean supersedes(SharedFixes.Entry shared, @Nullable Track own) {
        return (own == null || !(own.followed || own.last.time() > shared.last.time()))
                && shared.number > since
                && hasAnyHandle(shared.handles)
                && !log.isCatchingUp();
    }

    /**
     * Copies the group's new fixes into this detector's tracks, before the tracks are stored. Only a detector for
     * {@code cross} needs this: a crossing can start at any fix, and the group's fixes are not stored with the session.
     */
    void copySharedFixes() {
        if (detectingCross > 0) {
            group.fixes.forEachAfter(copiedUpTo, shared -> {
                if (supersedes(shared, find(shared.thing))) {
                    log.trackChanged(update(shared.thing, shared.last, List.of(), "", /* isShared= */ true, null));
                }
            });
            copiedUpTo = group.fixes.nextNumber();
        }
    }

    /** Notes who has given a fix that was offered, even if the fix is late or waits. */
    void addSource(String thing, long source) {
        Track track = find(thing);
        if (track != null) {
            // The group also knows the fixes that this detector has skipped.
            SharedFixes.Entry shared = group.fixes.get(thing);
            track.addSource(shared != null && shared.sources == FixSources.OTHERS ? FixSources.OTHERS : source);
        }
    }

    private @Nullable Track find(String thing) {
        Track track = inside.get(thing);
        return track != null ? track : outside.get(thing);
    }

    /**
     * Sets the last fix and the visits of a thing, and returns its track, which is created if necessary.
     *
     * @param topic the topic name of the last fix
     * @param isShared whether the group has the same last fix, and can therefore find the thing's next crossing
     * @param waiting the fix that waits; null for none
     */
    Track update(
            String thing,
            LastFix last,
            List<Visit<Fence>> visits,
            String topic,
            boolean isShared,
            @Nullable Jump waiting) {
        Track track = find(thing);
        if (track == null) {
            track = new Track(this, thing, last, List.of(), "");
            outside.put(thing, track);
            group.index.add(track);
        } else {
            account(-track.bytes());
        }
        if (track.visits.isEmpty() != visits.isEmpty()) {
            (visits.isEmpty() ? inside : outside).remove(track.thing);
            (visits.isEmpty() ? outside : inside).put(track.thing, track);
        }
        track.last = last;
        track.visit(visits);
        track.topic = visits.isEmpty() || topic.length() > Gone.MAX_TOPIC_LENGTH ? "" : topic;
        log.setWaiting(track, waiting);
        account(track.bytes());
        group.setFollowed(track, waiting != null || !visits.isEmpty() || (detectingCross > 0 && !isShared));
        return track;
    }

    /**
     * Frees memory by evicting about 5 % of the tracked things, the least recently used first. Things inside a fence
     * are evicted last, because their exit events are then lost. Returns the number of evicted things.
     */
    int evict() {
        int shared = isChargedForSharedFixes() ? group.fixes.size() : 0;
        int count = 1 + (size() + shared) / 20;
        for (int i = 0; i < count; i++) {
            if (!outside.isEmpty()) {
                evictOldest(outside);
            } else if (shared-- > 0) {
                group.fixes.evict();
            } else {
                log.requireFullRewrite();
                evictOldest(inside);
            }
        }
        return count;
    }

    private void evictOldest(Map<String, Track> tracks) {
        Iterator<Track> oldest = tracks.values().iterator();
        discard(oldest.next());
        oldest.remove();
    }

    /** Releases all tracks, and removes the detector from its group. Call it after the last fence has been removed. */
    void close() {
        tracks().forEach(this::discard);
        group.detectors.remove(this);
    }

    private void discard(Track track) {
        group.setFollowed(track, false);
        group.index.remove(track);
        account(-track.bytes());
        log.setWaiting(track, null);
    }

    private void account(long change) {
        trackBytes += change;
        memory.accept(change);
    }

    /** Returns all tracks, beginning with those of the things that are inside a fence. */
    Stream<Track> tracks() {
        return Stream.concat(inside.values().stream(), outside.values().stream());
    }

    int size() {
        return inside.size() + outside.size();
    }

    /** Returns the estimated memory that is charged to this detector, in bytes. */
    long bytes() {
        return trackBytes + (isChargedForSharedFixes() ? group.fixes.bytes() : 0);
    }

    /**
     * Returns whether the memory of the group's shared fixes is charged to this detector. It is charged to the oldest
     * detector of the group, which is the only one that uses all of these fixes.
     */
    private boolean isChargedForSharedFixes() {
        return group.detectors.iterator().next() == this;
    }
}
