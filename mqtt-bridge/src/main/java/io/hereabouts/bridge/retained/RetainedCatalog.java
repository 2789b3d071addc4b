package io.hereabouts.bridge.retained;

import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.stream.Stream;

/** A view of an edge's retained messages for operators, in {@link RetainedKey#ORDER}. Thread-safe. */
public final class RetainedCatalog {

    private final RetainedIndex<? extends RetainedMessage> byTopic;
    private final RetainedPlaces byPlace;

    public RetainedCatalog(RetainedIndex<? extends RetainedMessage> byTopic, RetainedPlaces byPlace) {
        this.byTopic = byTopic;
        this.byPlace = byPlace;
    }

    /** Returns the messages from a key on, including those that have expired and are not deleted yet. */
    public Stream<? extends RetainedMessage> from(RetainedKey first) {
        return byTopic.from(first);
    }

    /**
     * Returns the messages from a key on that have not expired, and whose geofence has a bounding box that meets the
     * given box. The time does not depend on the number of messages without a geofence.
     */
    public Stream<RetainedMessage> standingIn(BoundingBox box, RetainedKey first, long now) {
        return byPlace.withGeofence(first)
                .filter(message -> message.expiresAt() > now)
                .filter(message ->
                        message.geofence().orElseThrow().boxes().stream().anyMatch(box::intersects));
    }
}
