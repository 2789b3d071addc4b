package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geometry.Nearest;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.locationtech.jts.geom.Geometry;

/** Compares the nearest geometry and its distance with the oracle. */
class NearestTest {

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void shouldFindTheLeastDistanceThatTheOracleFinds(long seed) {
        RandomGeometries random = new RandomGeometries(new Random(seed), RandomGeometries.Place.of(seed));
        for (int i = 0; i < 10; i++) {
            Geometry candidate = random.next();
            List<Geometry> others = Stream.generate(random::next).limit(3).toList();

            Nearest nearest =
                    Nearest.to(candidate, others, WorkBudget.UNLIMITED).orElseThrow();

            assertThat(OracleDistance.isWithin(candidate, others.get(nearest.index()), 1.01 * nearest.metres() + 0.1))
                    .isTrue();
            if (nearest.metres() > 1) {
                assertThat(others)
                        .noneMatch(other -> OracleDistance.isWithin(candidate, other, 0.99 * nearest.metres()));
            }
        }
    }

    @Test
    void shouldMeasureAcrossTheAntimeridianAndWithinABudget() throws Exception {
        Geometry candidate = WorldFixture.geometry("POINT (179.999 0)");
        List<Geometry> others =
                List.of(WorldFixture.geometry("POINT (179.99 0)"), WorldFixture.geometry("POINT (-179.999 0)"));

        Nearest nearest = Nearest.to(candidate, others, WorkBudget.UNLIMITED).orElseThrow();

        assertThat(nearest.index()).isEqualTo(1);
        assertThat(nearest.metres()).isBetween(222.637, 222.642);
        assertThatThrownBy(() -> Nearest.to(candidate, others, WorkBudget.UNLIMITED.limitedTo(1_000, "too much")))
                .isInstanceOf(TooComplexException.class);
    }
}
