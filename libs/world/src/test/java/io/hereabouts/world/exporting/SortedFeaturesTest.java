package io.hereabouts.world.exporting;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import java.io.StringWriter;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedFeaturesTest {

    @ParameterizedTest
    @ValueSource(ints = {2_000, 30_000, Integer.MAX_VALUE})
    void shouldExportWhatASortedMapHasAfterRandomEdits(int runBytes) throws Exception {
        Random random = new Random(runBytes);
        SortedMap<EntityId, PhysicalEntity> oracle = new TreeMap<>();
        StringWriter actual = new StringWriter();
        try (SortedFeatures features = new SortedFeatures(runBytes);
                GeoJsonExport export = new GeoJsonExport(actual, GeoJsonExport.Form.COLLECTION)) {
            for (int edit = 0; edit < 1_000; edit++) {
                EntityId id = EntityId.of((random.nextBoolean() ? "ü/" : "🚌/") + random.nextInt(150));
                if (random.nextInt(3) == 0) {
                    features.remove(id);
                    oracle.remove(id);
                } else {
                    PhysicalEntity entity = new PhysicalEntity(
                            id,
                            PhysicalEntity.NO_GEOMETRY,
                            new TreeSet<>(Set.of(Category.of("bus"))),
                            new EntityProperties(Map.of("edit", "№ " + edit)));
                    features.put(entity);
                    oracle.put(id, entity);
                }
            }

            assertThat(features.writeTo(export)).isEqualTo(oracle.size());
        }

        StringWriter expected = new StringWriter();
        try (GeoJsonExport export = new GeoJsonExport(expected, GeoJsonExport.Form.COLLECTION)) {
            for (PhysicalEntity entity : oracle.values()) {
                export.write(entity);
            }
        }
        assertThat(actual).hasToString(expected.toString());
    }
}
