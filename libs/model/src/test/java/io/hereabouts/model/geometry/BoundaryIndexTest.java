package io.hereabouts.model.geometry;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.cost.WorkBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.Location;
import org.locationtech.jts.operation.relateng.RelateNG;
import org.locationtech.jts.operation.relateng.RelatePredicate;

/**
 * Compares the boundary index with JTS's relations. Coordinates are whole numbers, so that many geometries lie exactly
 * on a side or a vertex.
 */
final class BoundaryIndexTest {

    private static final GeometryFactory FACTORY = new GeometryFactory();
    private static final int WIDTH = 60;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldLocateWhatIsClearOfTheBoundaryAndNothingElse(long seed) {
        Random random = new Random(seed);
        Geometry area = islandsWithLakes(random);
        assertThat(area.getNumPoints()).isGreaterThan(500);

        assertLocatesAsJts(area, random);
    }

    /**
     * For a wide ring, most cells of the index's grid do not touch the boundary. With radius 24, the sides of the cells
     * lie at whole numbers.
     */
    @ParameterizedTest
    @ValueSource(doubles = {24, 26.3})
    void shouldLocateInAndAroundAWideRing(double radius) {
        Geometry centre = FACTORY.createPoint(new Coordinate(WIDTH / 2.0, WIDTH / 2.0));

        assertLocatesAsJts(centre.buffer(radius).difference(centre.buffer(9)), new Random(1));
    }

    private static void assertLocatesAsJts(Geometry area, Random random) {
        RelateNG boundary = RelateNG.prepare(area.getBoundary());
        RelateNG whole = RelateNG.prepare(area);
        BoundaryIndex index = new BoundaryIndex(area);
        int[] seen = new int[3];

        for (int i = 0; i < 5_000; i++) {
            int x = random.nextInt(WIDTH);
            int y = random.nextInt(WIDTH);
            Geometry box = FACTORY.toGeometry(new Envelope(x, x + random.nextInt(3), y, y + random.nextInt(3)));
            int side = whole.evaluate(box, RelatePredicate.intersects()) ? Location.INTERIOR : Location.EXTERIOR;
            int expected = boundary.evaluate(box, RelatePredicate.intersects()) ? Location.BOUNDARY : side;
            assertThat(index.locate(box, WorkBudget.UNLIMITED)).as("%s", box).isEqualTo(expected);
            seen[expected]++;
        }

        assertThat(Arrays.stream(seen)).allMatch(count -> count > 100);
    }

    private static Geometry islandsWithLakes(Random random) {
        List<Geometry> diamonds = new ArrayList<>();
        for (int i = 0; i < 250; i++) {
            int x = random.nextInt(WIDTH);
            int y = random.nextInt(WIDTH);
            int r = 1 + random.nextInt(3);
            diamonds.add(FACTORY.createPolygon(new Coordinate[] {
                new Coordinate(x - r, y),
                new Coordinate(x, y - r),
                new Coordinate(x + r, y),
                new Coordinate(x, y + r),
                new Coordinate(x - r, y)
            }));
        }
        return FACTORY.buildGeometry(diamonds).union();
    }
}
