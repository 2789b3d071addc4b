package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Intersection;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import io.hereabouts.testkit.oracle.Subscribed;
import io.hereabouts.world.explaining.Finding;
import io.hereabouts.world.explaining.MembershipExplainer;
import io.hereabouts.world.memory.InMemoryWorld;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the area of a moving stage, in the form in which an edge receives it, with the oracle. */
final class MovingStageOracleTest {

    /** The side length, in degrees, of the square that contains the references. */
    private static final double SIZE = 0.006;

    private static final int STEPS = 10;

    private final Random random = new Random(1);

    static Stream<Arguments> stages() {
        return Stream.of(
                        "{'relation': 'intersects'}",
                        "{'relation': 'within'}",
                        "{'relation': 'disjoint'}",
                        "{'relation': 'dwithin', 'distance': 80}",
                        "{'and': [{'relation': 'dwithin', 'distance': 150},"
                                + " {'not': {'relation': 'near', 'distance': 10}}]}",
                        "{'or': [{'relation': 'coveredBy'}, {'not': {'relation': 'dwithin', 'distance': 200}}]}")
                .flatMap(where -> Stream.of("any", "all", "none").map(match -> Arguments.of(where, match)));
    }

    private static NeighborhoodDescriptor descriptor(String where, String match) throws InvalidDescriptorException {
        return WorldFixture.PARSER.parse("""
    {'stages': [{'moving': true, 'where': %s, 'match': '%s', 'references': [
      {'wkt': 'POLYGON ((13.001 52.001, 13.004 52.001, 13.004 52.004, 13.001 52.001))'},
      {'wkt': 'POLYGON ((13.003 52.002, 13.005 52.002, 13.005 52.005, 13.003 52.005, 13.003 52.002))'},
      {'wkt': 'LINESTRING (13 52.003, 13.002 52.004, 13.006 52)'}]}]}""".formatted(where, match).replace('\'', '"'));
    }

    private static Area area(NeighborhoodDescriptor descriptor) throws Exception {
        try (InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT)) {
            return AreaCodec.read(
                    AreaCodec.write(descriptor, world.resolve(descriptor).movingReferences()));
        }
    }

    @ParameterizedTest
    @MethodSource("stages")
    void shouldExplainALocationAsTheAreaCoversIt(String where, String match) throws Exception {
        NeighborhoodDescriptor descriptor = descriptor(where, match);
        Area area = area(descriptor);
        MembershipExplainer membership =
                new MembershipExplainer(new InMemoryWorld(ResolutionLimits.DEFAULT), descriptor, PositionSource.NONE);

        for (int i = 0; i < 20; i++) {
            Location at = somewhere();
            Finding finding = membership.ofLocation("bus", at);
            assertThat(finding.isInside()).as("%s: %s", at, finding.reason()).isEqualTo(area.covers(at));
        }
    }

    private Location somewhere() {
        return new Location(13 + SIZE * random.nextDouble(-0.3, 1.3), 52 + SIZE * random.nextDouble(-0.3, 1.3));
    }

    @ParameterizedTest
    @MethodSource("stages")
    void shouldCoverWhatTheOracleDeliversAndBeNearAndCrossedThere(String where, String match) throws Exception {
        NeighborhoodDescriptor descriptor = descriptor(where, match);
        Oracle oracle = new Oracle(List.of(), List.of(Subscribed.neighborhood("c", "t", "n", descriptor, 1)));
        Area area = area(descriptor);

        for (int line = 0; line < 15; line++) {
            Location from = somewhere();
            Location to = somewhere();
            for (int step = 0; step <= STEPS; step++) {
                Location at = new Location(
                        from.lon() + (to.lon() - from.lon()) * step / STEPS,
                        from.lat() + (to.lat() - from.lat()) * step / STEPS);
                boolean expected = !oracle.expect(new Published("1", "p", "t", null, 1, at, null))
                        .isEmpty();

                assertThat(area.covers(at)).as("%s", at).isEqualTo(expected);
                if (expected) {
                    assertThat(area.boxes()).anyMatch(box -> box.covers(at.lon(), at.lat()));
                    assertThat(area.isNear(from, from.distance(at) + 0.01, WorkBudget.forOneLocation()))
                            .as("%s near %s", from, at)
                            .isTrue();
                    assertThat(area.isCrossedBy(from, to, WorkBudget.forOneLocation()))
                            .as("%s to %s", from, to)
                            .isTrue();
                }
            }
        }
    }

    @Test
    void shouldMeasureTheMarginFromTheBorderOnEitherSide() throws Exception {
        String where = "{'relation': 'dwithin', 'distance': 80}";
        Area near = area(descriptor(where, "any"));
        Area far = area(descriptor(where, "none"));
        Location at111Metres = new Location(13.004, 52.006);
        Location at56Metres = new Location(13.004, 52.0055);

        assertThat(near.isNear(at111Metres, 32, WorkBudget.forOneLocation())).isTrue();
        assertThat(near.isNear(at111Metres, 31, WorkBudget.forOneLocation())).isFalse();
        assertThat(far.isNear(at56Metres, 25, WorkBudget.forOneLocation())).isTrue();
        assertThat(far.isNear(at56Metres, 24, WorkBudget.forOneLocation())).isFalse();
        assertThat(near.isCrossedBy(at111Metres, new Location(13, 52.006), WorkBudget.forOneLocation()))
                .isFalse();
        assertThat(far.isCrossedBy(at56Metres, new Location(13.003, 52.001), WorkBudget.forOneLocation()))
                .isFalse();
    }

    @Test
    void shouldBeCrossedTogetherWithAGeofenceOnlyWhereBothAre() {
        Area road = new StageArea(
                new Condition.Related(Relation.DWITHIN, 30, null),
                Quantifier.ANY,
                List.of(GeometryCodec.readWkt("LINESTRING (180 -1, 180 1)")));
        Location from = new Location(179.99, 0);
        Location to = new Location(-179.997, 0);
        Location at111Metres = new Location(-179.999, 0);

        assertThat(new Intersection(new Circle(at111Metres, 90), road)
                        .isCrossedBy(from, to, WorkBudget.forOneLocation()))
                .isTrue();
        assertThat(new Intersection(new Circle(at111Metres, 70), road)
                        .isCrossedBy(from, to, WorkBudget.forOneLocation()))
                .isFalse();
    }
}
