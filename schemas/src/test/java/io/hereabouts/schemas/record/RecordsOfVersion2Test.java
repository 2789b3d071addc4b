package io.hereabouts.schemas.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.SilenceTimer;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.TrackedEntity;
import java.io.InputStream;
import java.util.Base64;
import java.util.Properties;
import org.apache.avro.specific.SpecificRecord;
import org.junit.jupiter.api.Test;

/**
 * Reads the records that the compacted Kafka topics keep for an entity that has been silent since version 2.0.0. In
 * these records, {@code van/7} has parked at {@code site/12}.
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
