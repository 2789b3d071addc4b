package io.hereabouts.model.geofence;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.cost.WorkBudget;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PackedFenceIndexTest {

    private final Random random = new Random(55);

    private Location near(double lon, double lat) {
        return new Location(
                Math.IEEEremainder(lon + 0.05 * random.nextGaussian(), 360),
                Math.min(90, lat + 0.05 * random.nextGaussian()));
    }

    @ParameterizedTest
    @CsvSource({"13.4, 52.5", "180, -17", "0, 89.85"})
    void shouldProposeEveryAreaThatABruteForceSearchFinds(double lon, double lat) {
        List<Circle> circles = Stream.generate(() -> new Circle(near(lon, lat), 10 + random.nextInt(800)))
                .limit(300)
                .toList();
        PackedFenceIndex<Circle> index = new PackedFenceIndex<>(circles, Circle::boxes);
        int hits = 0;
        for (int i = 0; i < 50; i++) {
            Location from = near(lon, lat);
            Location to = near(lon, lat);
            Set<Circle> atPoint = new HashSet<>();
            Set<Circle> alongLine = new HashSet<>();
            index.forEachCandidate(to, atPoint::add);
            index.forEachCandidate(from, to, alongLine::add);
            for (Circle circle : circles) {
                boolean isCrossed = circle.isCrossedBy(from, to, WorkBudget.UNLIMITED);
                assertThat(atPoint.contains(circle) || !circle.covers(to)).isTrue();
                assertThat(alongLine.contains(circle) || !isCrossed).isTrue();
                hits += isCrossed ? 1 : 0;
            }
        }
        assertThat(hits).isGreaterThan(100);
    }
}
