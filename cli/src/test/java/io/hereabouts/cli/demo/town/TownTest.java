package io.hereabouts.cli.demo.town;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.hereabouts.cli.demo.town.BusLine.Report;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.prep.PreparedGeometry;
import org.locationtech.jts.geom.prep.PreparedGeometryFactory;
import org.locationtech.jts.geom.util.AffineTransformation;
import org.locationtech.jts.operation.distance.IndexedFacetDistance;

class TownTest {

    static final List<Named<Town>> TOWNS = LongStream.of(Town.DEFAULT_SEED, 1, -2)
            .mapToObj(seed -> Named.of("seed " + seed, Town.generate(seed)))
            .toList();

    private static final AffineTransformation TO_METRES = AffineTransformation.scaleInstance(67_957, 111_276);

    @Test
    void shouldDependOnlyOnTheSeed() {
        Town town = TOWNS.get(0).getPayload();

        assertThat(Town.generate(Town.DEFAULT_SEED).equals(town)).isTrue();
        assertThat(TOWNS.get(1).getPayload().all("road")).isNotEqualTo(town.all("road"));
    }

    @ParameterizedTest
    @FieldSource("TOWNS")
    void shouldHaveValidGeometriesAndUniqueIds(Town town) {
        assertThat(town.entities())
                .filteredOn(entity -> !entity.geometry().isValid())
                .isEmpty();
        assertThat(town.entities()).map(PhysicalEntity::id).doesNotHaveDuplicates();
        assertThat(town.all("zone"))
                .map(TownTest::name)
                .hasSize(8)
                .startsWith("Old Town")
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @FieldSource("TOWNS")
    void shouldConnectAllStreetsBySharedVertices(Town town) {
        List<List<Coordinate>> unreached = new ArrayList<>();
        town.all("road").forEach(road -> unreached.add(List.of(road.geometry().getCoordinates())));
        assertThat(unreached).hasSizeGreaterThan(100);
        Set<Coordinate> reached = new HashSet<>(unreached.remove(0));

        for (int before = 0; before < reached.size(); ) {
            before = reached.size();
            unreached.stream()
                    .filter(road -> !Collections.disjoint(reached, road))
                    .forEach(reached::addAll);
        }

        assertThat(unreached).allMatch(reached::containsAll);
    }

    @ParameterizedTest
    @FieldSource("TOWNS")
    void shouldBuildNothingInAStreetOrInTheRiver(Town town) {
        IndexedFacetDistance streets = new IndexedFacetDistance(inMetres(town, "road"));
        PreparedGeometry river = PreparedGeometryFactory.prepare(inMetres(town, "water"));

        assertThat(town.all("building"))
                .hasSizeGreaterThan(1_000)
                .map(building -> TO_METRES.transform(building.geometry()))
                .noneMatch(building -> streets.isWithinDistance(building, 7) || river.intersects(building));
    }

    @ParameterizedTest
    @FieldSource("TOWNS")
    void shouldCrossTheRiverOnlyOnBridges(Town town) {
        Geometry overWater = inMetres(town, "road").intersection(inMetres(town, "water"));

        assertThat(overWater.getLength()).isGreaterThan(200);
        assertThat(overWater.difference(inMetres(town, "bridge")).getLength()).isZero();
    }

    @ParameterizedTest
    @FieldSource("TOWNS")
    void shouldDriveBusesOnStreetsWithoutJumps(Town town) {
        IndexedFacetDistance streets = new IndexedFacetDistance(inMetres(town, "road"));
        for (BusLine line : town.busLines()) {
            Geometry before = inMetres(line.trip().getLast());
            for (Report report : line.trip()) {
                Geometry now = inMetres(report);
                assertThat(streets.distance(now)).isCloseTo(0, within(0.1));
                assertThat(now.distance(before)).isLessThan(report.speed() / 3.6 + 3);
                before = now;
            }
        }
    }

    @ParameterizedTest
    @FieldSource("TOWNS")
    void shouldHaltAtEveryStopAndEndInTheDepot(Town town) {
        List<Report> halts = town.busLines().stream()
                .flatMap(line -> line.trip().stream())
                .filter(Report::doorsOpen)
                .distinct()
                .toList();

        assertThat(town.all("site/stop"))
                .hasSizeGreaterThan(12)
                .allSatisfy(stop -> assertThat(halts)
                        .filteredOn(halt -> halt.nextStop().equals(name(stop)))
                        .isNotEmpty()
                        .allMatch(halt -> inMetres(halt).isWithinDistance(TO_METRES.transform(stop.geometry()), 10)));
        assertThat(town.busLines())
                .map(line -> inMetres(line.trip().getLast()))
                .allMatch(inMetres(town, "site/depot")::contains);
    }

    /**
     * The examples in README.md and the guides publish as these detectors, and state which of them are in the example
     * neighborhood.
     */
    @Test
    void shouldHaveTheDetectorsOfTheDocumentation() {
        Town town = TOWNS.get(0).getPayload();
        Geometry zone = town.all("zone").get(0).geometry();
        List<Geometry> roads = town.all("road/major").stream()
                .map(PhysicalEntity::geometry)
                .filter(road -> road.crosses(zone))
                .map(TO_METRES::transform)
                .toList();

        Stream<String> near = town.all("detector").stream()
                .filter(detector -> roads.stream()
                        .anyMatch(road -> road.isWithinDistance(TO_METRES.transform(detector.geometry()), 40)))
                .map(detector -> detector.id().value());

        assertThat(near).contains("detector/62", "detector/63").doesNotContain("detector/3");
    }

    private static String name(PhysicalEntity entity) {
        return entity.properties().values().getOrDefault("name", "");
    }

    private static Geometry inMetres(Town town, String category) {
        return TO_METRES.transform(Plane.GEOMETRY.buildGeometry(
                town.all(category).stream().map(PhysicalEntity::geometry).toList()));
    }

    private static Geometry inMetres(Report report) {
        return TO_METRES.transform(Plane.point(
                new Coordinate(report.location().lon(), report.location().lat())));
    }
}
