package io.hereabouts.schemas.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.json.PayloadSummary;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * A publication with its time and its identity, as trackers and recorders see it. Entity, topic name, device time and
 * content identify a reading, however often and by whichever way it arrives. Without a device time, two equal messages
 * can be two measurements, so only the publication id identifies the reading. Immutable.
 *
 * @param time the {@link MessageTime}, in milliseconds since 1970
 * @param hasDeviceTime false if {@code time} is the time of arrival
 * @param isLive false if the publication is marked as replayed
 */
public record Reading(Publication publication, long time, boolean hasDeviceTime, boolean isLive) {

    private static final HashFunction HASH = Hashing.farmHashFingerprint64();

    /**
     * Determines the time of a publication.
     *
     * @param appendedAt the timestamp of its Kafka record, in milliseconds since 1970
     */
    public static Reading of(Publication publication, UserPropertyNames names, long appendedAt) {
        boolean isLive = !ReplayedProperty.isIn(publication, names);
        OptionalLong fromDevice = EventTimeProperty.deviceTimeOf(publication, names, appendedAt);
        long reported = fromDevice.orElse(publication.getEventTime());
        long arrival = arrivalOf(publication, reported, appendedAt);
        return new Reading(
                publication,
                MessageTime.of(reported, arrival, isLive, /* last= */ 0),
                fromDevice.isPresent() && (!isLive || MessageTime.isPlausible(reported, arrival)),
                isLive);
    }

    /**
     * Returns when a publication arrived. That is when its first edge received it, so that a delay in a field edge or
     * in Kafka does not change it. The Kafka timestamp stands in if the publication did not come over MQTT, or if the
     * edge's clock is wrong: it was never set, or the reported time is ahead of the edge's clock but not of Kafka's.
     */
    static long arrivalOf(Publication publication, long reported, long appendedAt) {
        long receivedAt = Math.min(publication.getEventTime(), appendedAt);
        boolean isEdgeBehind = !MessageTime.isPlausible(receivedAt, appendedAt)
                || (MessageTime.isAhead(reported, receivedAt) && !MessageTime.isAhead(reported, appendedAt));
        return publication.getEdge().isEmpty() || isEdgeBehind ? appendedAt : receivedAt;
    }

    /**
     * Returns a hash that is the same for all duplicates of this reading, and that distinguishes the readings of one
     * entity at one time. Takes time in proportion to the payload.
     */
    public long identity() {
        return identity(() -> PayloadSummary.of(publication.getPayload()).content());
    }

    /** Returns the {@link #identity()} without reading the payload again, given the summary of that payload. */
    public long identity(PayloadSummary payload) {
        return identity(payload::content);
    }

    private long identity(LongSupplier content) {
        if (!hasDeviceTime) {
            return HASH.newHasher()
                    .putLong(time)
                    .putString(publication.getPublicationId(), UTF_8)
                    .hash()
                    .asLong();
        }
        Hasher identity = HASH.newHasher(128).putLong(content.getAsLong()).putString(publication.getTopic(), UTF_8);
        LonLat at = publication.getLocation();
        // A location with another time is only the client's last location, which a duplicate need not share.
        if (at != null && (at.getTime() == null || at.getTime() == time)) {
            identity.putDouble(at.getLon()).putDouble(at.getLat());
        }
        return identity.hash().asLong();
    }

    /**
     * Returns whether the publication only clears a retained message. It then says nothing about its entity, which may
     * be long gone. An empty will reports the end of a connection, and an empty result the end of an aggregate.
     */
    public boolean onlyClears(boolean isWill) {
        return publication.getRetain()
                && !publication.getPayload().hasRemaining()
                && !isWill
                && !TrackerTopics.isAggregate(publication.getTopic());
    }
}
