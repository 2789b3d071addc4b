package io.hereabouts.console.tiles;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.sebasbaumh.mapbox.vectortile.adapt.jts.MvtReader;
import io.github.sebasbaumh.mapbox.vectortile.adapt.jts.TagKeyValueMapConverter;
import io.github.sebasbaumh.mapbox.vectortile.adapt.jts.model.JtsLayer;
import io.hereabouts.console.world.EditedWorld;
import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.GeometryFactory;

class TileEncoderTest {

    /** An entity that overlaps all four tiles of zoom level 1. */
    private final PhysicalEntity school = new PhysicalEntity(
            EntityId.of("school/1"),
            new GeometryFactory().toGeometry(new Envelope(-10, 20, -10, 20)),
            new TreeSet<>(List.of(Category.of("amenity/school"), Category.of("building/yes"))),
            new EntityProperties(Map.of("name", "Hill School")));

    @Test
    void shouldEncodeTheSameTileAfterEditsAsFromANewIndex() throws Exception {
        EditedWorld edited = new EditedWorld(1, TileEncoder.MAX_FEATURES + 1_000);
        IndexedWorld indexed = new IndexedWorld(edited.model(), Long.MAX_VALUE);
        indexed.recent();
        for (int edits = 0; edits < 100; edits++) {
            edited.edit();
        }
        indexed.changed();

        // The first tile has too many entities, so it is thinned.
        for (Tile tile : List.of(new Tile(3, 4, 3), new Tile(10, 513, 510))) {
            assertThat(TileEncoder.encode(indexed.recent(), tile, Set.of()))
                    .hasSizeGreaterThan(1_000)
                    .isEqualTo(TileEncoder.encode(edited.newIndex(), tile, Set.of()));
        }
    }

    @Test
    void shouldLabelAnAreaOnceWhenItSpansSeveralTiles() throws IOException {
        assertThat(inAllTiles(TileEncoder.LAYER, "name")).hasSize(4);
        assertThat(inAllTiles(TileEncoder.LABEL_LAYER, "name")).containsExactly("Hill School");
    }

    @Test
    void shouldDrawABuildingAsABuildingWhateverItsUse() throws IOException {
        assertThat(inAllTiles(TileEncoder.LAYER, "category")).containsOnly("building/yes");
    }

    @Test
    void shouldNotGrowWithTheLengthOfNames() {
        List<PhysicalEntity> points = IntStream.range(0, 500)
                .mapToObj(i -> new PhysicalEntity(
                        EntityId.of("point/" + i),
                        school.geometry().getCentroid(),
                        school.categories(),
                        new EntityProperties(Map.of("name", i + "x".repeat(16_000)))))
                .toList();

        assertThat(TileEncoder.encode(new WorldIndex(1, points), new Tile(0, 0, 0), Set.of()).length)
                .isLessThan(200_000);
    }

    private List<String> inAllTiles(String layerName, String attribute) throws IOException {
        List<String> values = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            byte[] tile = TileEncoder.encode(new WorldIndex(1, List.of(school)), new Tile(1, i % 2, i / 2), Set.of());
            JtsLayer layer = MvtReader.loadMvt(
                            new ByteArrayInputStream(tile), new GeometryFactory(), new TagKeyValueMapConverter())
                    .getLayer(layerName);
            if (layer != null) {
                layer.getGeometries()
                        .forEach(each -> values.add(String.valueOf(((Map<?, ?>) each.getUserData()).get(attribute))));
            }
        }
        return values;
    }
}
