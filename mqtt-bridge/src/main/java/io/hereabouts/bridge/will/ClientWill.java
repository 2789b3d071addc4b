package io.hereabouts.bridge.will;

import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.Will;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.DecodedSize;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The will message of one connection.
 *
 * @param key the key in {@code publications}: the entity id, or {@link Keys#ofPublisher}
 * @param publication the message. Its publication id is fixed in advance, so it is the same whichever edge publishes
 *     the will.
 * @param delaySeconds the Will Delay Interval
 * @param bytes the estimated memory of the will
 * @param admission how the client was authenticated; null without a security file
 */
public record ClientWill(
        String key,
        Publication publication,
        long delaySeconds,
        long bytes,
        @Nullable StoredAdmission admission) {

    /** The estimated memory of the objects that hold a will. */
    private static final int OVERHEAD_BYTES = 700;

    /** Returns the estimated memory of a will in bytes. An edge keeps a will both encoded and decoded. */
    public static long bytes(Publication publication, int encodedBytes) {
        return (long) OVERHEAD_BYTES + encodedBytes + DecodedSize.of(publication, encodedBytes);
    }

    /** Returns the user who is charged for the will's memory; null without a security file. */
    public @Nullable String user() {
        return admission == null ? null : admission.getUser();
    }

    public ClientWill withAdmission(@Nullable StoredAdmission ofClient) {
        return new ClientWill(key, publication, delaySeconds, bytes, ofClient);
    }

    /** Returns the wills that are stored under a claim. Skips wills that cannot be decoded. */
    public static List<ClientWill> decode(StoredClaim session) {
        return session.parts(SessionKey.WILL_PREFIX, Will.class).stream()
                .flatMap(will -> decode(will).stream())
                .map(will -> will.withAdmission(session.admission()))
                .toList();
    }

    /** Decodes a stored will, which then has no admission. Returns empty if the will is invalid. */
    public static Optional<ClientWill> decode(Will will) {
        try {
            Publication publication = Framing.decode(will.getPublication(), Publication.class);
            return Optional.of(new ClientWill(
                    will.getKey(),
                    publication,
                    will.getDelay(),
                    bytes(publication, will.getPublication().remaining()),
                    null));
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a copy of this will with the client's last location. Returns this will unchanged if {@code last} is null,
     * or if the will has a location of its own.
     */
    public ClientWill at(@Nullable ReportedLocation last) {
        return last == null || publication.getLocation() != null ? this : movedTo(last);
    }

    ClientWill movedTo(ReportedLocation place) {
        Publication moved = Publication.newBuilder(publication)
                .setLocation(place.toRecord(/* shown= */ false))
                .build();
        return new ClientWill(key, moved, delaySeconds, bytes, admission);
    }

    /**
     * Returns the {@linkplain SessionKey#part last component} of the key under which the will is stored in the Kafka
     * topic {@code sessions}.
     */
    public String part() {
        return SessionKey.WILL_PREFIX + publication.getPublicationId();
    }

    public byte[] encode() {
        return Framing.encode(new Will(key, delaySeconds, ByteBuffer.wrap(Framing.encode(publication))));
    }

    public Optional<EntityId> entity() {
        return Keys.isEntity(key) ? Optional.of(EntityId.of(key)) : Optional.empty();
    }
}
