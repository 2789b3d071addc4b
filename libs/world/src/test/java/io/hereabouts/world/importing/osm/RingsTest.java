package io.hereabouts.world.importing.osm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.operation.overlayng.OverlayNGRobust;

final class RingsTest {

    private static final int GRID = 7;

    /** Random squares of a grid form shells, holes and islands that touch each other and themselves at many corners. */
    @Test
    void shouldEncloseTheSquaresWhoseBordersItIsGiven() {
        GeometryFactory factory = new GeometryFactory();
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            Rings rings = new Rings(factory);
            List<Geometry> squares = new ArrayList<>();
            for (int x = 0; x < GRID; x++) {
                for (int y = 0; y < GRID; y++) {
                    boolean frame = seed % 2 == 0 && (x % (GRID - 1) == 0 || y % (GRID - 1) == 0);
                    if (frame || random.nextInt(5) <= seed % 3) {
                        Geometry square = factory.toGeometry(new Envelope(x, x + 1, y, y + 1));
                        squares.add(square);
                        rings.add(square.getCoordinates());
                    }
                }
            }
            assertThat(rings.area())
                    .as("seed %d", seed)
                    .isEqualTo(new Rings.Area(OverlayNGRobust.union(squares).norm(), null));
        }
    }
}
