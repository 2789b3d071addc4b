package io.hereabouts.schemas.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.avro.AdmissionMethod;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.QueuePage;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.avro.SilenceTimer;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.avro.StoredSubscription;
import io.hereabouts.schemas.avro.TrackPage;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.avro.Will;
import java.io.InputStream;
import java.util.Base64;
import java.util.Properties;
import org.apache.avro.specific.SpecificRecord;
import org.junit.jupiter.api.Test;

/**
 * Reads records that version 2.0.0 has written, because they stay in the compacted Kafka topics after an upgrade. In
 * these records, {@code van/7} has parked at {@code site/12}, while a client with a {@code detect} subscription was
 * offline.
 */
class RecordsOfVersion2Test {

    private static final StateFix PARKED = new StateFix(13.4248, 52.4869, 0f, 1_798_632_012_418L);

    private static <T extends SpecificRecord> T read(Class<T> type) throws Exception {
        return Framing.decode(bytesOf(type), type);
    }

    private static byte[] bytesOf(Class<?> type) throws Exception {
        Properties records = new Properties();
        try (InputStream file = RecordsOfVersion2Test.class.getResourceAsStream("written-by-2.0.0.properties")) {
            records.load(file);
        }
        return Base64.getDecoder().decode(records.getProperty(type.getSimpleName()));
    }

    @Test
    void shouldReadAnEntityOfTheWorldModel() throws Exception {
        PhysicalEntity site = EntityRecords.fromRecord("site/12", read(Entity.class));

        assertThat(site.geometry().toText()).isEqualTo("POINT (13.4247 52.4868)");
        assertThat(site.isA(Category.of("site"))).isTrue();
    }

    @Test
    void shouldReadASessionWithItsQueueAndItsEvents() throws Exception {
        SessionCursor cursor = read(SessionCursor.class);

        assertThat(cursor.getExpiryInterval()).isEqualTo(86_400);
        assertThat(Framing.decode(cursor.getQueue().getFront(), QueuePage.class).toString())
                .contains("enter depot");
        assertThat(Framing.decode(cursor.getEvents().getRecent(), TrackPage.class)
                        .toString())
                .contains("van/7");
        assertThat(read(SessionClaim.class).getEdge())
                .isEqualTo(cursor.getQueue().getEdge());
        assertThat(read(StoredAdmission.class).getMethod()).isEqualTo(AdmissionMethod.ANONYMOUS);
        assertThat(read(StoredSubscription.class).getGeofence()).isEqualTo("CIRCLE (13.4247 52.4868, 300)");
        assertThat(read(EdgeCheckpoint.class).getAcknowledged()).isEqualTo(29);
    }

    @Test
    void shouldReadAWill() throws Exception {
        Publication will = Framing.decode(read(Will.class).getPublication(), Publication.class);

        assertThat(UTF_8.decode(will.getPayload()).toString()).isEqualTo("gone");
    }

    @Test
    void shouldReadARetainedMessage() throws Exception {
        Publication retained = read(Publication.class);

        assertThat(retained.getTopic()).isEqualTo("fleet/7");
        assertThat(retained.getLocation().getLon()).isEqualTo(PARKED.getLon());
        assertThat(UTF_8.decode(retained.getPayload()).toString()).isEqualTo("{\"speed\": 0}");
    }

    @Test
    void shouldReadTheLatestState() throws Exception {
        EntityState van = read(EntityState.class);

        assertThat(van.getFix()).isEqualTo(PARKED);
        assertThat(van.getGeofences()).extracting(StateGeofence::getGeofence).containsExactly("site/12");
        assertThat(EntityStateBytes.upToFix(bytesOf(EntityState.class)).getFix())
                .isEqualTo(PARKED);
    }

    @Test
    void shouldReadTheTrackersVisitsAndTimers() throws Exception {
        TrackedEntity van = read(TrackedEntity.class);

        assertThat(van.getFix()).isEqualTo(PARKED);
        assertThat(van.getTracks().get(0).getVisits())
                .extracting(CollectionVisit::getGeofence)
                .containsExactly("site/12");
        assertThat(van.getSilenceTimers()).extracting(SilenceTimer::getRule).containsExactly("vans");
        assertThat(van.getOwner()).isEmpty();
        assertThat(TrackedEntityBytes.owner(bytesOf(TrackedEntity.class))).isEmpty();
    }
}
