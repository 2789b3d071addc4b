package io.hereabouts.connectors.replay;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/** An item that the answer of an HTTP feed lists, after a mapping has been applied. Immutable. */
public final class FeedItem {

    private final Derived derived;
    private final RetainedKey key;
    private final long fingerprint;

    FeedItem(Derived derived) {
        Metadata read = derived.metadata();
        this.derived = derived;
        this.key = new RetainedKey(
                derived.topic().value(), Objects.requireNonNull(read.entity()).value());
        Hasher content = Hashing.farmHashFingerprint64()
                .newHasher()
                .putBytes(derived.payload().duplicate())
                .putLong(derived.hasOwnTime() ? read.time().orElseThrow() : 0)
                .putLong(read.expires().orElse(0))
                .putUnencodedChars(Objects.toString(read.geofence(), ""));
        if (read.location() != null) {
            Location at = read.location().location();
            content.putDouble(at.lon())
                    .putDouble(at.lat())
                    .putFloat(read.location().accuracy());
        }
        this.fingerprint = content.hash().asLong();
    }

    /** Returns the topic name and the entity, which identify the item from one answer to the next. */
    public RetainedKey key() {
        return key;
    }

    /** Returns a hash of the item's fields, its place, its end and its own time. The feed's time is no part of it. */
    public long fingerprint() {
        return fingerprint;
    }

    public Metadata metadata() {
        return derived.metadata();
    }

    /** Returns the payload, which is JSON. */
    public String payload() {
        return StandardCharsets.UTF_8.decode(derived.payload().duplicate()).toString();
    }

    /**
     * Returns the item's publication. Both times are in milliseconds since 1970.
     *
     * @param polledAt when the feed has last confirmed the item; the event time if the mapping has no {@code time}
     */
    public RecordMapper.Mapped publication(
            RowMapping mapping, FeedMark mark, UserPropertyNames names, long polledAt, long now) {
        String id = UUID.randomUUID().toString().replace("-", "");
        ReplayedReading reading = ReplayedReading.of(derived, metadata().time().orElse(polledAt), 0, 0, id, payload());
        Publication publication =
                reading.publication(mapping, RecordMapper.PUBLISHER, List.of(mark.toProperty()), names, now);
        return new RecordMapper.Mapped(reading.entity(), publication, reading.isNoFix());
    }
}
