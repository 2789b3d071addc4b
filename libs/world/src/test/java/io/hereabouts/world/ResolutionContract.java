package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import io.hereabouts.world.UnresolvableException.Reason;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of the meaning of neighborhood descriptors that every {@link WorldModel} must pass. */
public abstract class ResolutionContract extends WorldFixture {

    /**
     * Creates a zone with roads through it, inside it and along its border, and a square inside it. One kiosk is on the
     * zone's border, and one is outside.
     */
    private void smallTown() throws Exception {
        put("zone", "zone/old", "POLYGON ((0 0, 0.01 0, 0.01 0.01, 0 0.01, 0 0))");
        put("through", "road/major/primary", "LINESTRING (-0.005 0.005, 0.015 0.005)");
        put("inside", "road/minor", "LINESTRING (0.002 0.002, 0.004 0.002)");
        put("edge", "road/minor", "LINESTRING (0 0.01, 0.01 0.01)");
        put("square", "zone/new", "POLYGON ((0.006 0.006, 0.008 0.006, 0.008 0.008, 0.006 0.008, 0.006 0.006))");
        put("border", "kiosk", "POINT (0.01 0.002)");
        put("outside", "kiosk", "POINT (0.011 0.002)");
        put("far", "roadside", "POINT (1 1)");
    }

    @ParameterizedTest
    @CsvSource({
        "intersects, through inside edge square border",
        "disjoint,   outside far",
        "touches,    edge border",
        "crosses,    through",
        "within,     inside square",
        "coveredBy,  inside edge square border",
        "contains,   ''",
        "covers,     ''",
        "overlaps,   ''",
        "equals,     ''"
    })
    void shouldReadRelationFromCandidateToReference(String relation, String expected) throws Exception {
        smallTown();
        List<String> categories = List.of("road", "zone", "kiosk", "roadside");
        assertThat(resolve(stage("zone", categories, "{\"relation\":\"" + relation + "\"}")))
                .containsExactlyInAnyOrder(words(expected));
    }

    @ParameterizedTest
    @CsvSource({"contains, zone", "covers, zone", "within, ''", "intersects, zone"})
    void shouldTurnRelationRoundForTheOtherSide(String relation, String expected) throws Exception {
        smallTown();
        assertThat(resolve(stage("square", List.of("zone"), "{\"relation\":\"" + relation + "\"}")))
                .containsExactlyInAnyOrder(words(expected));
    }

    @Test
    void shouldMatchPatternFromCandidateToReference() throws Exception {
        smallTown();
        assertThat(resolve(stage("zone", List.of("zone"), "{\"relation\":\"relate\",\"pattern\":\"2FF1FF212\"}")))
                .containsExactly("square");
        assertThat(resolve(stage("square", List.of("zone"), "{\"relation\":\"relate\",\"pattern\":\"212FF1FF2\"}")))
                .containsExactly("zone");
        assertThat(resolve(stage("zone", List.of("kiosk"), "{\"relation\":\"relate\",\"pattern\":\"FF*FF****\"}")))
                .containsExactly("outside");
    }

    @ParameterizedTest
    @CsvSource({
        "kiosks,       kiosks,     kiosk",
        "Kiosk,        Kiosk,      kiosk",
        "roads,        roads,      road",
        "road/maj0r,   road/maj0r, road/major",
        "primary,      primary,    road/major/primary",
        "kiosk zones,  zones,      zone",
        "hospital,     hospital,"
    })
    void shouldNameACategoryThatNoEntityHasAndTheNearest(String categories, String unknown, @Nullable String nearest)
            throws Exception {
        smallTown();

        assertThat(unknownCategories(List.of(categories.split(" ", -1))))
                .containsExactly(new UnknownCategory(
                        Category.of(unknown), Optional.ofNullable(nearest).map(Category::of)));
    }

    @Test
    void shouldKnowACategoryWhoseEntitiesLieElsewhereOrBelowIt() throws Exception {
        smallTown();

        assertThat(unknownCategories(List.of("roadside"))).isEmpty();
        assertThat(unknownCategories(List.of("road/major", "zone"))).isEmpty();
    }

    private List<UnknownCategory> unknownCategories(List<String> categories) throws Exception {
        NeighborhoodDescriptor descriptor = PARSER.parse(stage("zone", categories, "{\"relation\":\"intersects\"}"));
        return UnknownCategory.in(descriptor, world.resolve(descriptor), world);
    }

    @Test
    void shouldSelectCategoryAndAllBelowIt() throws Exception {
        smallTown();
        String anywhere = "{\"or\":[{\"relation\":\"intersects\"},{\"relation\":\"disjoint\"}]}";
        assertThat(resolve(stage("zone", List.of("road"), anywhere))).containsExactly("edge", "inside", "through");
        assertThat(resolve(stage("zone", List.of("road/major"), anywhere))).containsExactly("through");
        assertThat(resolve(stage("zone", List.of("road/maj"), anywhere))).isEmpty();
        assertThat(resolve(stage("zone", List.of("kiosk", "road/minor"), anywhere)))
                .containsExactly("border", "edge", "inside", "outside");
    }

    @Test
    void shouldMeasureMetresOnTheEllipsoid() throws Exception {
        put("berlin", "a", "POINT (13.4 52.5)");
        // Here, 0.001° is 111.27 m to the north and 67.91 m to the east.
        put("north", "b", "POINT (13.4 52.501)");
        put("east", "b", "POINT (13.401 52.5)");
        assertThat(resolve(near("berlin", "b", 67.90))).isEmpty();
        assertThat(resolve(near("berlin", "b", 67.92))).containsExactly("east");
        assertThat(resolve(near("berlin", "b", 111.26))).containsExactly("east");
        assertThat(resolve(near("berlin", "b", 111.28))).containsExactly("east", "north");
    }

    @Test
    void shouldMeasureToEdgesThatAreStraightInLonLat() throws Exception {
        // The line follows the parallel of 60° N. The geodesic between its ends runs 12 km farther north.
        put("parallel", "a", "LINESTRING (10 60, 20 60)");
        put("on", "b", "POINT (15 60.0001)");
        put("onGeodesic", "b", "POINT (15 60.1098)");
        assertThat(resolve(near("parallel", "b", 12))).containsExactly("on");
        assertThat(resolve(near("on", "a", 12))).containsExactly("parallel");
        assertThat(resolve(near("parallel", "b", 12_500))).containsExactly("on", "onGeodesic");
    }

    @Test
    void shouldMeasureOverTheAntimeridian() throws Exception {
        put("west", "a", "POINT (179.9999 10)");
        put("east", "b", "POINT (-179.9999 10)");
        put("zone", "c", "MULTIPOLYGON (((179 9, 180 9, 180 11, 179 11, 179 9)))");
        assertThat(resolve(near("west", "b", 22))).containsExactly("east");
        assertThat(resolve(near("west", "b", 21))).isEmpty();
        assertThat(resolve(near("east", "c", 11))).containsExactly("zone");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"wkt\":\"MULTIPOLYGON (((170 0, 180 0, 180 10, 170 10, 170 0)),"
                        + " ((-180 0, -170 0, -170 10, -180 10, -180 0)))\"}",
                "{\"wkt\":\"POLYGON ((170 0, 190 0, 190 10, 170 10, 170 0))\"}",
                "{\"wkt\":\"POLYGON ((170 0, -170 0, -170 10, 170 10, 170 0))\"}",
                "{\"wkt\":\"POLYGON ((170 0, 180 0, -180 0, -170 0, -170 10, -180 10, 180 10, 170 10, 170 0))\"}",
                "{\"wkt\":\"LINESTRING (170 5, 180 5, -180 5, -170 5)\"}",
                // By RFC 7946 §5.2, the west value of a box across the antimeridian is greater than its east value.
                "{\"geometry\":{\"type\":\"Polygon\",\"bbox\":[170,0,-170,10],"
                        + "\"coordinates\":[[[170,0],[-170,0],[-170,10],[170,10],[170,0]]]}}"
            })
    void shouldRelateToAGeometryOverTheAntimeridian(String area) throws Exception {
        put("east", "kiosk", "POINT (-175 5)");
        put("west", "kiosk", "POINT (175 5)");
        put("other side", "kiosk", "POINT (0 5)");
        assertThat(resolve("{\"stages\":[{\"references\":[" + area + "],\"categories\":[\"kiosk\"]}]}"))
                .containsExactly("east", "west");
    }

    @Test
    void shouldTakeDistanceInsideAsNothing() throws Exception {
        smallTown();
        assertThat(resolve(near("zone", "road", 0))).containsExactly("edge", "inside", "through");
        assertThat(resolve(near("inside", "zone", 0))).containsExactly("zone");
    }

    @Test
    void shouldWantOneReferenceThatMakesTheWholeConditionTrue() throws Exception {
        put("left", "zone", "POLYGON ((0 0, 1 0, 1 1, 0 1, 0 0))");
        put("right", "zone", "POLYGON ((1 0, 2 0, 2 1, 1 1, 1 0))");
        put("both", "road", "LINESTRING (0.5 0.5, 1.5 0.5)");
        put("one", "road", "LINESTRING (0.2 0.2, 0.4 0.2)");
        String leftAndRight = "{\"stages\":[{\"references\":[\"left\",\"right\"],\"categories\":[\"road\"],\"where\":"
                + "{\"and\":[{\"relation\":\"within\"},{\"not\":{\"relation\":\"within\"}}]}}]}";
        assertThat(resolve(leftAndRight)).isEmpty();
        String notWithin = "{\"stages\":[{\"references\":[\"left\",\"right\"],\"categories\":[\"road\"],"
                + "\"where\":{\"not\":{\"relation\":\"intersects\"}}%s}]}";
        assertThat(resolve(String.format(notWithin, ""))).containsExactly("one");
        assertThat(resolve(String.format(notWithin, ",\"match\":\"all\""))).isEmpty();
        assertThat(resolve(String.format(notWithin, ",\"match\":\"none\""))).containsExactly("both");
    }

    @ParameterizedTest
    @CsvSource({"any, on", "all, on", "none, off"})
    void shouldQuantifyOverReferences(String match, String expected) throws Exception {
        put("a", "zone", "POLYGON ((0 0, 2 0, 2 2, 0 2, 0 0))");
        put("b", "zone", "POLYGON ((1 1, 3 1, 3 3, 1 3, 1 1))");
        put("on", "kiosk", "POINT (1.5 1.5)");
        put("off", "kiosk", "POINT (5 5)");
        assertThat(resolve("{\"stages\":[{\"references\":[\"a\",\"b\"],\"categories\":[\"kiosk\"],\"match\":\"" + match
                        + "\"}]}"))
                .containsExactly(expected);
    }

    @Test
    void shouldLeaveReferencesOutAndLetThemComeBackLater() throws Exception {
        smallTown();
        assertThat(resolve("{\"stages\":[{\"references\":[\"zone\",\"square\"],\"categories\":[\"zone\"]}]}"))
                .isEmpty();
        assertThat(resolve("{\"stages\":[{\"references\":[\"zone\"],\"categories\":[\"road/major\"]},"
                        + "{\"from\":[0],\"categories\":[\"zone/old\"]}],\"select\":[1]}"))
                .containsExactly("zone");
    }

    @Test
    void shouldUniteSelectedStages() throws Exception {
        smallTown();
        String stages = "{\"stages\":[{\"references\":[\"zone\"],\"categories\":[\"road/major\"]},"
                + "{\"from\":[0],\"references\":[\"square\"],\"categories\":[\"zone\"]}]%s}";
        assertThat(resolve(String.format(stages, ""))).containsExactly("through", "zone");
        assertThat(resolve(String.format(stages, ",\"select\":[0]"))).containsExactly("through");
        assertThat(world.resolve(PARSER.parse(String.format(stages, ",\"select\":[0]")))
                        .stages())
                .containsExactly(List.of(EntityId.of("through")), List.of(EntityId.of("zone")));
    }

    @Test
    void shouldTakeEmptyStageForEmptyResult() throws Exception {
        smallTown();
        String stages = "{\"stages\":[{\"references\":[\"zone\"],\"categories\":[\"nothing\"]},"
                + "{\"from\":[0],\"categories\":[\"kiosk\"]%s}]}";
        assertThat(resolve(String.format(stages, ""))).isEmpty();
        assertThat(resolve(String.format(stages, ",\"where\":{\"relation\":\"disjoint\"}")))
                .isEmpty();
        assertThat(resolve(String.format(stages, ",\"match\":\"all\""))).isEmpty();
        assertThat(resolve(String.format(stages, ",\"match\":\"none\""))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
                    "references": ["gone"], "match": "none"
                    "references": ["gone", "zone"], "match": "none"
                    "references": ["gone", "zone"], "match": "all"
                    "references": ["bus", "zone"], "match": "none"
                    "from": [0], "match": "none"
                    "from": [1], "match": "none"
                    """)
    void shouldNotSelectMoreWhenAReferenceIsMissing(String members) throws Exception {
        smallTown();
        put("bus", "bus", "GEOMETRYCOLLECTION EMPTY");
        String stages = """
                {"stages": [{"categories": ["bus"]}, {"references": ["gone", "zone"], "categories": ["road"]},
                            {%s, "categories": ["kiosk"]}], "select": [2]}""";
        NeighborhoodDescriptor descriptor = PARSER.parse(stages.formatted(members));

        assertThat(world.resolve(descriptor, UnknownReferences.LEAVE_OUT).selected())
                .isEmpty();
    }

    @Test
    void shouldNotSelectMoreWhenAMovingReferenceHasNoPosition() throws Exception {
        smallTown();
        put("bus", "bus", "GEOMETRYCOLLECTION EMPTY");
        NeighborhoodDescriptor descriptor = PARSER.parse("""
                {"stages": [{"references": ["bus", "zone"], "categories": ["kiosk"], "match": "none"}]}""");

        assertThat(world.resolve(descriptor, UnknownReferences.REFUSE, id -> Optional.empty())
                        .selected())
                .isEmpty();
    }

    @Test
    void shouldGiveAMovingStageNoAreaWhenAReferenceIsMissing() throws Exception {
        smallTown();
        NeighborhoodDescriptor descriptor = PARSER.parse("""
                {"stages": [
                  {"references": ["gone", "zone"], "categories": ["kiosk"], "match": "none", "moving": true}]}""");
        Stage stage = descriptor.stages().getFirst();

        Resolution resolution = world.resolve(descriptor, UnknownReferences.LEAVE_OUT);

        var area = new StageArea(stage.where(), stage.match(), resolution.movingReferences());
        assertThat(area.covers(new Location(5, 5), WorkBudget.forOneLocation())).isFalse();
    }

    @Test
    void shouldSelectWholeCategoriesInAStageWithoutReferences() throws Exception {
        smallTown();
        put("bus", "bus", "GEOMETRYCOLLECTION EMPTY");

        assertThat(resolve("""
                {"stages": [{"categories": ["road", "bus"]}]}""")).containsExactly("bus", "edge", "inside", "through");
        assertThat(resolve("""
                {"stages": [{"categories": ["zone"]}, {"from": [0], "categories": ["kiosk"]}], "select": [1]}""")).containsExactly("border");
        Resolution nothing = world.resolve(PARSER.parse("""
                {"stages": [{"categories": ["nothing"]}]}"""));
        assertThat(nothing.selected()).isEmpty();
        assertThat(nothing.worldVersion()).isEqualTo(world.version());
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
                    `"references": ["zone"],`;                         properties.tier == 'gold';         border
                    `"references": ["zone"], "match": "none",`;        properties.tier == 'gold';         outside
                    `"references": ["zone"], "moving": true,`;         properties.tier == 'gold';         border outside
                    ``;                                                properties.tier != 'gold';         through
                    ``;                                                !has(properties.tier);             edge inside
                    ``;                                                int(properties.tier) > 2;          through
                    ``;                                                id.endsWith('side');               inside outside
                    """)
    void shouldKeepTheCandidatesForWhichTheFilterIsTrue(String members, String filter, String expected)
            throws Exception {
        smallTown();
        setTier("border", "gold");
        setTier("outside", "gold");
        setTier("through", "3");

        String descriptor = """
                {"stages": [{%s "categories": ["road", "kiosk"], "filter": "%s"}]}""".formatted(members, filter);
        assertThat(resolve(descriptor)).containsExactly(words(expected));
    }

    @Test
    void shouldFollowThePropertiesThatAnEarlierStageFiltersBy() throws Exception {
        smallTown();
        NeighborhoodDescriptor descriptor = PARSER.parse("""
                {"stages": [{"categories": ["zone"], "filter": "properties.tier == 'gold'"},
                            {"from": [0], "categories": ["kiosk"]}], "select": [1]}""");
        Resolution before = world.resolve(descriptor);
        assertThat(before.selected()).isEmpty();

        setTier("zone", "gold");

        assertThat(world.awaitChanges(before.worldVersion(), Duration.ofSeconds(20)))
                .anyMatch(before.footprint()::isTouchedBy);
        assertThat(world.resolve(descriptor).selected()).containsExactly(EntityId.of("border"));
    }

    @Test
    void shouldEndACostlyFilterAtTheDeadline() throws Exception {
        world.close();
        world = newWorld(new ResolutionLimits(MAX_ENTITIES, Duration.ofMillis(300)));
        ChangeSet.Builder sites = ChangeSet.builder();
        EntityProperties large = new EntityProperties(Map.of("note", "ab".repeat(8_000)));
        for (int i = 0; i < 200; i++) {
            sites.upsert(entity("site/" + i, "site", "POINT (1 2)").with(large));
        }
        world.apply(sites.build());

        String descriptor = """
                {"stages": [{"categories": ["site"], "filter": "properties.note.matches('[ab]{200}[cd]')"}]}""";
        assertThatThrownBy(() -> resolve(descriptor)).hasMessageContaining("took longer than the limit");
    }

    @Test
    void shouldTakeGeometryOfTheDescriptorAsReference() throws Exception {
        smallTown();
        assertThat(resolve(
                        "{\"stages\":[{\"references\":[{\"wkt\":\"POLYGON ((0 0, 0.01 0, 0.01 0.01, 0 0.01, 0 0))\"}],"
                                + "\"categories\":[\"zone\"],\"where\":{\"relation\":\"covers\"}}]}"))
                .containsExactly("zone");
        assertThat(resolve("{\"stages\":[{\"references\":[\"outside\",{\"wkt\":\"POINT (0.01 0.002)\"}],"
                        + "\"categories\":[\"kiosk\"],\"where\":{\"relation\":\"equals\"}}]}"))
                .containsExactly("border");
    }

    @Test
    void shouldRelateCollectionsOfMixedTypes() throws Exception {
        put("mixed", "m", "GEOMETRYCOLLECTION (POINT (0 0), LINESTRING (1 1, 2 2))");
        put("point", "k", "POINT (0 0)");
        put("line", "k", "LINESTRING (1.2 1.2, 1.5 1.5)");
        put("off", "k", "POINT (3 3)");
        assertThat(resolve(stage("mixed", List.of("k"), "{\"relation\":\"intersects\"}")))
                .containsExactly("line", "point");
        assertThat(resolve(stage("mixed", List.of("k"), "{\"relation\":\"disjoint\"}")))
                .containsExactly("off");
        assertThat(resolve(stage("line", List.of("m"), "{\"relation\":\"contains\"}")))
                .containsExactly("mixed");
    }

    @Test
    void shouldNameUnknownReference() throws Exception {
        smallTown();
        UnresolvableException refused = catchThrowableOfType(
                UnresolvableException.class,
                () -> resolve("{\"stages\":[{\"references\":[\"zone\"],\"categories\":[\"road\"]},"
                        + "{\"references\":[\"square\",\"lost \\\"x\\\"\"],\"categories\":[\"road\"]}]}"));
        assertThat(refused.reason()).isEqualTo(Reason.UNKNOWN_REFERENCE);
        assertThat(refused).hasMessage("$.stages[1].references: unknown entity 'lost \"x\"'");
    }

    @Test
    void shouldRefuseNeighborhoodBeyondTheLimit() throws Exception {
        ChangeSet.Builder many = ChangeSet.builder();
        for (int i = 0; i <= MAX_ENTITIES; i++) {
            many.upsert(entity("k" + i, "kiosk", "POINT (" + i / 100.0 + " 0)"));
        }
        world.apply(many.build());
        String all = "{\"stages\":[{\"references\":[{\"wkt\":\"LINESTRING (0 0, 1 0)\"}],\"categories\":[\"kiosk\"]}]}";
        UnresolvableException refused = catchThrowableOfType(UnresolvableException.class, () -> resolve(all));
        assertThat(refused.reason()).isEqualTo(Reason.TOO_MANY_ENTITIES);
        world.apply(ChangeSet.delete(Set.of(EntityId.of("k7"))));
        assertThat(resolve(all)).hasSize(MAX_ENTITIES);
    }

    private static String[] words(String text) {
        return Arrays.stream(text.split(" ", -1)).filter(w -> !w.isEmpty()).toArray(String[]::new);
    }

    @Test
    void shouldGiveAMovingStageItsReferencesAndFollowItsFleet() throws Exception {
        smallTown();
        NeighborhoodDescriptor buses = PARSER.parse("""
    {"stages": [{"references": ["zone"], "categories": ["road/major"]},
                {"from": [0], "moving": true, "categories": ["bus"]}]}""");
        Resolution before = world.resolve(buses);

        put("bus/1", "bus", "GEOMETRYCOLLECTION EMPTY");
        assertThat(world.awaitChanges(before.worldVersion(), Duration.ofSeconds(20)))
                .anyMatch(before.footprint()::isTouchedBy);
        put("bus/2", "bus", "POINT (50 50)");

        Resolution after = world.resolve(buses);
        assertThat(after.selected()).extracting(EntityId::value).containsExactly("bus/1", "bus/2");
        assertThat(after.movingReferences()).containsExactly(geometry("LINESTRING (-0.005 0.005, 0.015 0.005)"));
    }

    @Test
    void shouldResolveAMovingStageThatNeedsNoEntity() throws Exception {
        smallTown();

        Resolution resolution = world.resolve(PARSER.parse("""
    {"stages": [{"references": [{"wkt": "POINT (1 2)"}], "moving": true}]}"""));

        assertThat(resolution.selected()).isEmpty();
        assertThat(resolution.worldVersion()).isEqualTo(world.version());
    }

    @Test
    void shouldTakeAnEntityWithoutGeometryForDisjointFromEverything() throws Exception {
        smallTown();
        put("bus", "bus", "GEOMETRYCOLLECTION EMPTY");

        assertThat(world.entity(EntityId.of("bus")).orElseThrow().hasGeometry()).isFalse();
        assertThat(resolve(near("zone", "bus", 1e7))).isEmpty();
        assertThat(resolve(stage("zone", List.of("bus"), "{\"relation\":\"within\"}")))
                .isEmpty();
        assertThat(resolve(stage("zone", List.of("bus"), "{\"relation\":\"disjoint\"}")))
                .containsExactly("bus");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
                    {"references": ["zone", "bus/7"], "categories": ["kiosk"]};          $.stages[0].references
                    {"references": ["bus/7"], "moving": true};                           $.stages[0].references
                    {"categories": ["bus"]}, {"from": [0], "categories": ["kiosk"]};     $.stages[1].from
                    """)
    void shouldRefuseReferencesWithoutGeometry(String stages, String path) throws Exception {
        smallTown();
        put("bus/7", "bus", "GEOMETRYCOLLECTION EMPTY");

        assertThatThrownBy(() -> resolve("{\"stages\": [" + stages + "]}"))
                .isInstanceOf(UnresolvableException.class)
                .hasMessageStartingWith(path + ": entity 'bus/7' has no geometry");
    }

    @Test
    void shouldPlaceAReferenceWithoutGeometryAtItsPosition() throws Exception {
        put("bus/7", "bus", "GEOMETRYCOLLECTION EMPTY");
        put("bus/8", "bus", "GEOMETRYCOLLECTION EMPTY");
        put("depot", "depot", "POINT (5 5)");
        put("west", "zone", "POLYGON ((0 0, 1 0, 1 1, 0 1, 0 0))");
        put("east", "zone", "POLYGON ((2 0, 3 0, 3 1, 2 1, 2 0))");
        String containing = stage("bus/7", List.of("zone"), "{\"relation\":\"contains\"}");

        assertThat(at(containing, new Location(0.5, 0.5)).selected()).containsExactly(EntityId.of("west"));
        assertThat(at(containing, new Location(2.5, 0.5)).selected()).containsExactly(EntityId.of("east"));
        assertThat(at(near("bus/7", "zone", 200), new Location(1.001, 0.5)).selected())
                .containsExactly(EntityId.of("west"));
        assertThat(at(near("depot", "zone", 200), new Location(0.5, 0.5)).selected())
                .as("a geometry takes precedence over a position")
                .isEmpty();

        Resolution moving = at("""
                {"stages": [{"references": ["bus/7"], "moving": true, "categories": ["bus"]}]}""", new Location(1, 2));
        assertThat(moving.selected()).containsExactly(EntityId.of("bus/8"));
        assertThat(moving.movingReferences()).containsExactly(new Location(1, 2).point());
        assertThat(moving.positionWarning()).isEmpty();

        Resolution lost = world.resolve(PARSER.parse(containing), UnknownReferences.REFUSE, id -> Optional.empty());
        assertThat(lost.selected()).isEmpty();
        assertThat(lost.unknown()).isEmpty();
        assertThat(lost.positionWarning().orElseThrow()).startsWith("entity 'bus/7' has no recent position");
    }

    private Resolution at(String descriptor, Location position) throws Exception {
        return world.resolve(PARSER.parse(descriptor), UnknownReferences.REFUSE, id -> Optional.of(position));
    }

    @Test
    void shouldLeaveOutAReferenceThatHasLostItsGeometryAndAcceptSomeFromAnEarlierStage() throws Exception {
        smallTown();
        put("square", "zone/new", "GEOMETRYCOLLECTION EMPTY");

        assertThat(world.resolve(PARSER.parse(near("square", "kiosk", 500)), UnknownReferences.LEAVE_OUT)
                        .unknown())
                .containsExactly(EntityId.of("square"));
        assertThat(resolve("""
                {"stages": [{"categories": ["zone"]}, {"from": [0], "categories": ["kiosk"]}], "select": [1]}""")).containsExactly("border");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '"', textBlock = """
                    properties.teir == 'gold'; no candidate of stage 0 has the property 'teir' (did you mean 'tier'?)
                    properties['addr:city'] == 'a'; no candidate of stage 0 has the property 'addr:city'
                    properties.tier == 'silver';    ""
                    has(properties.closed);         ""
                    properties.a == '' || id != ''; ""
                    """)
    void shouldWarnOfAStageThatIsEmptyBecauseOfAMissingProperty(String filter, String warning) throws Exception {
        put("site/1", "site", "POINT (1 1)");
        put("site/2", "site", "POINT (2 2)");
        setTier("site/2", "gold");
        NeighborhoodDescriptor descriptor =
                PARSER.parse("{\"stages\": [{\"categories\": [\"site\"], \"filter\": \"" + filter + "\"}]}");

        assertThat(CategoryWarning.line(CategoryWarning.in(descriptor, world.resolve(descriptor), world)))
                .isEqualTo(warning);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '"', textBlock = """
                    site; properties.tier == 'Gold';   rejects all 2 candidates (did you mean 'gold'?)
                    site; properties.tier == 'silver'; rejects all 2 candidates
                    site; properties.tier == 'gold';   ""
                    site; properties.teir == 'gold';   ""
                    none; properties.tier == 'gold';   ""
                    """)
    void shouldHintAtAFilterThatRejectsAllCandidates(String category, String filter, String hint) throws Exception {
        put("site/1", "site", "POINT (1 1)");
        put("site/2", "site", "POINT (2 2)");
        setTier("site/2", "gold");
        NeighborhoodDescriptor descriptor = PARSER.parse(
                "{\"stages\": [{\"categories\": [\"" + category + "\"], \"filter\": \"" + filter + "\"}]}");

        assertThat(StageFilterHint.of(descriptor, world.resolve(descriptor), world)
                        .orElse(""))
                .isEqualTo(hint.isEmpty() ? "" : "the filter of stage 0 " + hint);
    }

    @Test
    void shouldWarnOfAStageThatIsEmptyBecauseItsCandidatesHaveNoGeometry() throws Exception {
        smallTown();
        put("bus/7", "vehicle/bus", "GEOMETRYCOLLECTION EMPTY");
        NeighborhoodDescriptor descriptor = PARSER.parse("""
                {"stages": [{"references": ["zone"], "categories": ["vehicle", "roadside", "hospital"]}]}""");

        assertThat(CategoryWarning.line(CategoryWarning.in(descriptor, world.resolve(descriptor), world)))
                .isEqualTo("no entity has the category 'hospital'; the entities of the category 'vehicle' have no"
                        + " geometry; a stage with \"moving\": true tests where they publish");
    }

    @Test
    void shouldRefuseToCompareSimpleGeometriesThatCrossEachOtherTooOften() throws Exception {
        put("river", "river", HostileGeometries.serpentine(500));
        String comb = HostileGeometries.comb(300);

        assertThatThrownBy(() -> resolve(inline(comb, "river", "'relation':'relate','pattern':'1********'")))
                .isInstanceOf(UnresolvableException.class)
                .hasMessageStartingWith("$.stages[0]: the geometries are too complex to compare");
        assertThat(resolve(inline(comb, "river", "'relation':'intersects'"))).containsExactly("river");
    }

    @Test
    void shouldRefuseToNodeATangledEntity() throws Exception {
        put("zone", "zone", HostileGeometries.ZONE);
        put("track", "track", HostileGeometries.zigzag(800));

        assertThatThrownBy(() -> resolve(stage("track", List.of("zone"), "{\"relation\":\"crosses\"}")))
                .hasMessageContaining("too complex to compare");
        assertThatThrownBy(() -> resolve(stage("zone", List.of("track"), "{\"relation\":\"crosses\"}")))
                .hasMessageContaining("too complex to compare");
    }

    @Test
    void shouldRelateARouteThatRepeatsAndCrossesItself() throws Exception {
        put("zone", "zone", HostileGeometries.ZONE);
        Random noise = new Random(1);
        String tenLaps = IntStream.range(0, 1_000)
                .mapToObj(i -> (float) (Math.cos(i * Math.PI / 50) + noise.nextDouble(0.01)) + " "
                        + (float) Math.sin(i * Math.PI / 50))
                .collect(Collectors.joining(",", "LINESTRING(", ")"));

        assertThat(resolve(inline(tenLaps, "zone", "'relation':'crosses'"))).containsExactly("zone");
    }

    @Test
    void shouldEndASingleDistanceTestAtTheDeadline() throws Exception {
        world.close();
        world = newWorld(new ResolutionLimits(MAX_ENTITIES, Duration.ofMillis(300)));
        put("border", "border", "LINESTRING (0 87, 179 87)");

        // The limit is a few meters less than the true distance along the whole length of the lines.
        assertThatThrownBy(() -> resolve(
                        inline(HostileGeometries.parallels(100), "border", "'relation':'dwithin','distance':111680")))
                .hasMessageContaining("took longer than the limit");
    }

    private static String inline(String wkt, String category, String where) {
        return ("{'stages':[{'references':[{'wkt':'" + wkt + "'}],'categories':['" + category + "'],'where':{" + where
                        + "}}]}")
                .replace('\'', '"');
    }
}
