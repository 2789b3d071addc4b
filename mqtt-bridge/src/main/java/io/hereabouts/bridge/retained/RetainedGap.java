package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The retained messages that one subscription of a restored session may have missed on its previous edge; see {@link
 * RetainedRecovery}. Created on the edge loop, and then confined to the thread of the {@link RetainedReader}.
 */
final class RetainedGap {

    /**
     * What a session may lack: the records after an edge's {@link RetainedCheckpoint} whose publications the session
     * may not have got live. Immutable.
     *
     * @param published the session has got all later publications live; null if that is not certain for any
     * @param hasMoved whether the session may lack messages that depend on its place, however late they were published
     */
    record Bounds(
            Watermarks records, Watermarks slices, @Nullable Watermarks published, boolean hasMoved) {}

    final Bounds bounds;

    private final boolean isAround;
    private final @Nullable Location location;
    private final @Nullable Geofence area;

    /** A version of these keys is sent again. The client may already have a later one, which must then follow again. */
    private final Set<RetainedKey> repeated = new HashSet<>();

    /** The members of the neighborhood that may have entered it after the checkpoint. */
    private volatile List<Set<String>> entered = List.of();

    /**
     * @param isAround whether the subscription's geofence moves
     * @param location the client's location when its session had caught up
     * @param area the subscription's geofence at that time
     */
    RetainedGap(Bounds bounds, boolean isAround, @Nullable Location location, @Nullable Geofence area) {
        this.bounds = bounds;
        this.isAround = isAround;
        this.location = location;
        this.area = area;
    }

    void mayHaveEntered(List<Set<String>> members) {
        entered = members;
    }

    /** Thread-safe. */
    boolean hasEntries() {
        return !entered.isEmpty();
    }

    /** Returns whether the gap {@linkplain #takes takes} no message, not even one that is retained later. */
    boolean isEmpty() {
        Watermarks published = bounds.published();
        return published != null && new Watermarks().coversAll(published) && !bounds.hasMoved() && !hasEntries();
    }

    /**
     * Returns whether the subscription may have missed a version of a message, and if so remembers the key.
     *
     * @param version the message itself, or the version that has replaced or cleared it
     */
    boolean takes(Retained message, RetainedVersion version) {
        RetainedKey key = message.key();
        boolean isMissed = repeated.contains(key)
                || ((entered.stream().anyMatch(members -> members.contains(key.entity()))
                                || isWithinBounds(message, version))
                        && message.mayBeIn(area)
                        && message.mayReach(location));
        if (isMissed) {
            repeated.add(key);
        }
        return isMissed;
    }

    private boolean isWithinBounds(Retained message, RetainedVersion version) {
        SourcePosition record = message.recordOf(version);
        Watermarks published = bounds.published();
        return !bounds.records().covers(record)
                && (published == null
                        || published.covers(version.position())
                        || (bounds.hasMoved() && (isAround || message.hasGeofence())));
    }
}
