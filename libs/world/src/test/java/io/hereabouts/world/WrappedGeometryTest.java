package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Antimeridian;
import io.hereabouts.model.geometry.PreparedReference;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Relation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.util.AffineTransformation;

final class WrappedGeometryTest {

    private static final int PAIRS = 2_000;

    @Test
    void shouldRelateAtTheAntimeridianAsAnywhereElse() {
        int compared = 0;
        OraclePairs oracle = new OraclePairs();
        oracle.meet(false);
        for (int seed = 0; compared < PAIRS; seed++) {
            Random random = new Random(seed);
            RandomGeometries geometries = new RandomGeometries(random, new RandomGeometries.Place(0, 0, 1));
            int meridian = 1 + random.nextInt(7);
            Geometry a = geometries.next();
            Geometry b = geometries.next();
            Geometry cutA = cutAt(meridian, a, random);
            Geometry cutB = cutAt(meridian, b, random);
            if (Stream.of(cutA, cutB).allMatch(WrappedGeometryTest::isExact)) {
                compared++;
                String matrix = oracle.matrix(a, b).toString();
                assertThat(new PreparedReference(cutB)
                                .satisfies(
                                        cutA, new Condition.Related(Relation.RELATE, 0, matrix), WorkBudget.UNLIMITED))
                        .as("seed %d: %s and %s are %s", seed, cutA, cutB, matrix)
                        .isTrue();
            }
        }
    }

    private static Geometry cutAt(int meridian, Geometry geometry, Random random) {
        List<Geometry> parts = new ArrayList<>();
        for (int i = 0; i < geometry.getNumGeometries(); i++) {
            Geometry part =
                    AffineTransformation.translationInstance(180 - meridian, 0).transform(geometry.getGeometryN(i));
            if (part.getDimension() > 0) {
                part = Antimeridian.cut(part);
            } else if (part.getCoordinate().x + (random.nextBoolean() ? 0.5 : 0) > 180) {
                part = AffineTransformation.translationInstance(-360, 0).transform(part);
            }
            for (int piece = 0; piece < part.getNumGeometries(); piece++) {
                parts.add(part.getGeometryN(piece));
            }
        }
        return geometry.getFactory().buildGeometry(parts);
    }

    /** Returns false if cutting the geometry has rounded a coordinate, and so has moved a side. */
    private static boolean isExact(Geometry geometry) {
        return Arrays.stream(geometry.getCoordinates()).allMatch(c -> c.x % 1 == 0 && c.y % 0.125 == 0);
    }
}
