package io.hereabouts.world.postgis;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class PostgisStatusIT {

    @Test
    void shouldPreferAnEntityWithAGeometry() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        PostgisConnection connection = PostgisConnection.of(database.url(), database.user(), database.password());
        TreeSet<Category> categories = new TreeSet<>(List.of(Category.of("fleet")));
        var bus = new PhysicalEntity(EntityId.of("bus"), PhysicalEntity.NO_GEOMETRY, categories);
        var depot = new PhysicalEntity(EntityId.of("depot"), GeometryCodec.readWkt("POINT (13.4 52.5)"), categories);

        try (PostgisWorld world = PostgisWorld.open(connection, ResolutionLimits.DEFAULT)) {
            for (PhysicalEntity added : List.of(bus, depot)) {
                world.apply(ChangeSet.upsert(List.of(added)));

                assertThat(PostgisStatus.read(connection).entity().map(PhysicalEntity::id))
                        .contains(added.id());
            }
        }
    }
}
