package io.hereabouts.testkit.city;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.GeometryRules;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.locationtech.jts.geom.Envelope;

class SeededCityTest {

    private final SeededCity city = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);

    @Test
    void shouldBeTheSameForTheSameSeedAndDifferForAnother() {
        SeededCity again = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
        SeededCity other = SeededCity.generate(SeededCity.DEFAULT_SEED + 1, SeededCity.DEFAULT_SIZE);

        assertThat(texts(again)).isEqualTo(texts(city));
        assertThat(texts(other)).isNotEqualTo(texts(city));
    }

    /**
     * The city must be the same on every machine and in every release, so the test fixes its counts and two of its
     * entities.
     */
    @Test
    void shouldNotChangeFromReleaseToRelease() {
        assertThat(of("zone")).hasSize(36);
        assertThat(of("parking")).hasSize(72);
        assertThat(of("detector")).hasSize(108);
        assertThat(texts(city).get(0))
                .isEqualTo(
                        "zone/1 [zone/district] POLYGON ((-30 52.45, -29.988 52.45, -29.988404 52.457792, -30 52.4575, -30 52.45))");
        assertThat(texts(city).get(texts(city).size() - 1))
                .isEqualTo("detector/108 [detector] POINT (-29.98276 52.490459)");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 200})
    @Tag("extended")
    void shouldLieInTheOpenAtlantic(int size) {
        Envelope city = new Envelope();
        SeededCity.generate(1, size)
                .entities()
                .forEach(entity -> city.expandToInclude(entity.geometry().getEnvelopeInternal()));

        Envelope ocean = new Envelope(-40, -20, 46, 55);
        assertThat(ocean.covers(city))
                .as("%s is more than 500 km from land", city)
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1,3", "17,6", "2,7", "3,20", "4,33"})
    void shouldHaveUniqueIdsAndOnlyGeometryThatIsLetIn(long seed, int size) {
        SeededCity any = SeededCity.generate(seed, size);
        Set<String> ids = new HashSet<>();
        for (PhysicalEntity entity : any.entities()) {
            assertThat(ids.add(entity.id().value())).as(entity.id().value()).isTrue();
            assertThat(GeometryRules.problem(entity.geometry()))
                    .as(entity.id().value())
                    .isEmpty();
        }
        assertThat(ids).contains(any.centralZone());
    }

    @Test
    void shouldHaveRoadsOfEachClassAndCrossingMostZones() {
        for (String category : List.of(
                "road/major/motorway", "road/major/primary", "road/minor/secondary", "road/other/residential")) {
            assertThat(of(category)).as(category).isNotEmpty();
        }
        List<PhysicalEntity> roads = of("road");
        assertThat(of("zone"))
                .filteredOn(zone -> roads.stream().anyMatch(r -> r.geometry().crosses(zone.geometry())))
                .hasSizeGreaterThan(30);
    }

    @Test
    void shouldHaveNeighboringZonesThatTouchAndNeverOverlap() {
        List<PhysicalEntity> zones = of("zone");
        int touching = 0;
        for (PhysicalEntity a : zones) {
            for (PhysicalEntity b : zones) {
                assertThat(a.geometry().overlaps(b.geometry())).isFalse();
                touching += a.geometry().touches(b.geometry()) ? 1 : 0;
            }
        }
        // Zones share 2·6·5 sides and 2·5·5 corners, and each pair is counted from both zones.
        assertThat(touching).isEqualTo(2 * (60 + 50));
    }

    @Test
    void shouldRefuseSizesThatAreNoCity() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> SeededCity.generate(1, 2))
                .withMessageContaining("3 to 200");
        assertThatIllegalArgumentException().isThrownBy(() -> SeededCity.generate(1, 201));
    }

    private List<PhysicalEntity> of(String category) {
        Category wanted = Category.of(category);
        return city.entities().stream().filter(e -> e.isA(wanted)).toList();
    }

    private static List<String> texts(SeededCity city) {
        return city.entities().stream()
                .map(e -> e.id() + " " + e.categories() + " " + e.geometry().toText())
                .toList();
    }
}
