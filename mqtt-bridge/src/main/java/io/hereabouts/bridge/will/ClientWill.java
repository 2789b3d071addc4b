package io.hereabouts.bridge.will;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.session.StoredClaim;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.Will;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What is to be published when a connection is lost.
 *
 * @param key in {@code publications}: the entity, or {@link Keys#ofPublisher}
 * @param publication what a PUBLISH of the client would be; it keeps its publication id
 * @param delaySeconds how long to wait for the client to resume its session
 * @param bytes about how much memory it takes
 * @param admission how its client was authenticated; null without a security file
 */
public record ClientWill(
        String key, Publication publication, long delaySeconds, long bytes, @Nullable StoredAdmission admission) {

    /** Creates a will without an admission. */
    public ClientWill(String key, Publication publication, long delaySeconds, long bytes) {
        this(key, publication, delaySeconds, bytes, null);
    }

    /** The user who is charged for the will; null without a security file. */
    public @Nullable String user() {
        return admission == null ? null : admission.getUser();
    }

    public ClientWill withAdmission(@Nullable StoredAdmission ofClient) {
        return new ClientWill(key, publication, delaySeconds, bytes, ofClient);
    }

    /** The wills that are stored under a claim; those that cannot be read are left out. */
    public static List<ClientWill> decode(StoredClaim session) {
        return session.parts(SessionKey.WILL_PREFIX, Will.class).stream()
                .flatMap(will -> decode(will).stream())
                .map(will -> will.withAdmission(session.admission()))
                .toList();
    }

    private static Optional<ClientWill> decode(Will will) {
        try {
            Publication publication = Framing.decode(will.getPublication(), Publication.class);
            return Optional.of(new ClientWill(
                    will.getKey(),
                    publication,
                    will.getDelay(),
                    will.getPublication().remaining()));
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }

    /** The same at the client's last location, unless that is null or it has one of its own. */
    public ClientWill at(@Nullable ReportedLocation last) {
        return last == null || publication.getLocation() != null
                ? this
                : new ClientWill(
                        key,
                        Publication.newBuilder(publication)
                                .setLocation(last.toRecord(/* shown= */ false))
                                .build(),
                        delaySeconds,
                        bytes,
                        admission);
    }

    /** Its {@linkplain SessionKey#part part} of the session. */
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
