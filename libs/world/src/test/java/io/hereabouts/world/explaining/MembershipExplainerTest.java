package io.hereabouts.world.explaining;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;

/**
 * Tests the wording of each kind of reason why an entity is or is not in a neighborhood. At the equator, 0.001° of
 * latitude is 110.57 m.
 */
class MembershipExplainerTest {

    private static final String ROADS = "{'references': ['zone/1'], 'categories': ['road']}";

    private final InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);

    private PositionSource positions = PositionSource.NONE;

    @BeforeEach
    void fillWorld() throws ParseException {
        put("zone/1", "zone", "POLYGON ((0 -0.01, 0.01 -0.01, 0.01 0.01, 0 0.01, 0 -0.01))", Map.of());
        put("road/1", "road/major", "LINESTRING (-0.01 0, 0.02 0)", Map.of("name", "Main Street"));
        put("road/2", "road/minor", "LINESTRING (0.001 0.002, 0.009 0.002)", Map.of());
        put("detector/12", "detector", "POINT (0.005 0.00057)", Map.of("tier", "silver"));
        put("bus/7", "bus", "GEOMETRYCOLLECTION EMPTY", Map.of());
    }

    @Test
    void shouldCompareWithThePositionOfAMovingReference() throws Exception {
        String stage = "{'references': ['bus/7'], 'categories': ['detector'], 'where': " + near(40) + "}";

        positions = entity -> Optional.of(new Location(0.005, 0));
        assertThat(membership(stage).ofEntity(EntityId.of("detector/12")))
                .isEqualTo(no("detector/12 is 63 m from the reference of stage 0 (bus/7); the limit is 40 m"));

        positions = entity -> Optional.empty();
        assertThat(membership(stage).ofEntity(EntityId.of("detector/12")).reason())
                .endsWith("the world model has no geometry for bus/7, and no recent position is known");
    }

    @Test
    void shouldNameTheNearestReferenceWithItsDistanceAndTheLimit() throws Exception {
        String fact = "detector/12 is 63 m from the nearest road of stage 0 (road/1 \"Main Street\")";

        assertThat(detector("'where': " + near(40))).isEqualTo(no(fact + "; the limit is 40 m"));
        assertThat(detector("'where': " + near(70))).isEqualTo(new Finding(true, fact + "; the limit is 70 m"));
        assertThat(detector("'where': " + near(63)).reason()).contains("is 63.03 m from");
    }

    @Test
    void shouldNameOnlyThePartsOfAConditionThatFail() throws Exception {
        assertThat(detector("'where': {'and': [%s, {'not': %s}]}".formatted(near(100), near(80))))
                .isEqualTo(
                        no("detector/12 is 63 m from the nearest road of stage 0 (road/1 \"Main Street\"); it must be"
                                + " more than 80 m away, and no other reference of stage 1 meets the condition"));
        assertThat(detector("'where': {'or': [%s, {'relation': 'within'}]}".formatted(near(5)))
                        .reason())
                .contains("it must be at most 5 m away or be within it");
        assertThat(detector("'where': {'not': {'or': [%s, {'relation': 'disjoint'}]}}".formatted(near(80)))
                        .reason())
                .containsAnyOf("more than 80 m away and intersect it", "intersect it and be more than 80 m away");
    }

    @Test
    void shouldNameTheReferenceThatDecidesForAllAndNone() throws Exception {
        assertThat(detector("'match': 'all', 'where': " + near(100)))
                .isEqualTo(no("detector/12 is 158 m from the road of stage 0 (road/2); the limit is 100 m"
                        + " (for every reference of stage 1)"));
        assertThat(detector("'match': 'none', 'where': " + near(100)).reason())
                .endsWith("\"Main Street\"); it must be more than 100 m away (for every reference of stage 1)");
    }

    @Test
    void shouldNameTheMissingReferenceOfAStageThatNeedsAllOfThem() throws Exception {
        assertThat(of("detector/12", "{'references': ['road/2', 'gone'], 'categories': ['detector'], 'match': 'none'}"))
                .isEqualTo(no("stage 0 is empty: the world model has no geometry for gone, and \"match\": \"none\""
                        + " needs every reference"));
    }

    @Test
    void shouldSayHowIntersectingGeometriesLie() throws Exception {
        assertThat(of("road/1", "{'references': ['zone/1'], 'categories': ['road'], 'where': {'relation': 'within'}}"))
                .isEqualTo(no("road/1 crosses the reference of stage 0 (zone/1); it must be within it"));
    }

    @Test
    void shouldExplainWhatRulesOutAnEntityWithoutADistance() throws Exception {
        assertThat(of("ghost", ROADS))
                .isEqualTo(no("the world model has no entity ghost, so it is in no neighborhood"));
        assertThat(of("bus/7", ROADS))
                .isEqualTo(no("bus/7 has the category bus, but the neighborhood selects only road"));
        assertThat(of("road/1", ROADS, "{'from': [0], 'categories': ['detector']}")
                        .reason())
                .endsWith("stage 0 asks for that category, but is not selected");
        assertThat(detector("'filter': 'properties.tier == `gold`'"))
                .isEqualTo(no("detector/12 does not pass the filter of stage 1, properties.tier == 'gold', because"
                        + " properties.tier is \"silver\""));
        assertThat(of("zone/1", "{'references': ['zone/1'], 'categories': ['zone']}"))
                .isEqualTo(no("zone/1 is a reference of stage 0, and a stage never selects its references"));
        assertThat(of("bus/7", "{'references': ['zone/1'], 'categories': ['bus']}")
                        .reason())
                .contains("bus/7 has no geometry", "a moving stage would test");
    }

    @Test
    void shouldFollowEmptyStagesBackToTheCause() throws Exception {
        String detectors = "{'from': [1], 'categories': ['detector']}";
        String roads = "{'from': [0], 'categories': ['road']}";

        assertThat(of("detector/12", "{'categories': ['zones']}", roads, detectors))
                .isEqualTo(no("stage 2 has no reference to compare detector/12 with, because stage 1 is empty: stage 0"
                        + " is empty: no entity has the category 'zones' (did you mean 'zone'?)"));
        assertThat(of("detector/12", "{'references': ['gone'], 'categories': ['zone']}", roads, detectors)
                        .reason())
                .endsWith("stage 0 is empty: the world model has no geometry for gone");
        assertThat(of(
                                "detector/12",
                                "{'references': [{'wkt': 'POINT (9 9)'}], 'categories': ['zone']}",
                                roads,
                                detectors)
                        .reason())
                .endsWith("stage 0 is empty: no entity of zone meets its spatial condition");
    }

    @Test
    void shouldMeasureFromTheLocationInAMovingStage() throws Exception {
        MembershipExplainer buses =
                membership(ROADS, "{'from': [0], 'categories': ['bus'], 'moving': true, 'where': " + near(40) + "}");

        assertThat(buses.ofEntity(EntityId.of("bus/7")).isInside()).isTrue();
        assertThat(buses.ofLocation("bus/7", new Location(0.005, 0.003)))
                .isEqualTo(no("bus/7 is 111 m from the nearest road of stage 0 (road/2); the limit is 40 m"));
    }

    private Finding detector(String condition) throws Exception {
        return of("detector/12", ROADS, "{'from': [0], 'categories': ['detector'], " + condition + "}");
    }

    private Finding of(String entity, String... stages) throws Exception {
        return membership(stages).ofEntity(EntityId.of(entity));
    }

    /**
     * Returns the membership for a descriptor that selects the last of these stages. In the JSON, ' stands for a double
     * quote, and ` for a single quote.
     */
    private MembershipExplainer membership(String... stages) throws Exception {
        String json = "{'stages': [%s], 'select': [%s]}".formatted(String.join(",", stages), stages.length - 1);
        return new MembershipExplainer(
                world,
                new DescriptorParser(DescriptorLimits.DEFAULT)
                        .parse(json.replace('\'', '"').replace('`', '\'')),
                positions);
    }

    private static String near(int metres) {
        return "{'relation': 'dwithin', 'distance': " + metres + "}";
    }

    private static Finding no(String reason) {
        return new Finding(false, reason);
    }

    private void put(String id, String category, String wkt, Map<String, String> properties) throws ParseException {
        world.apply(ChangeSet.upsert(List.of(new PhysicalEntity(
                EntityId.of(id),
                new WKTReader().read(wkt),
                new TreeSet<>(Set.of(Category.of(category))),
                new EntityProperties(properties)))));
    }
}
