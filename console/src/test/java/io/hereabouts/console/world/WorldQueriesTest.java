package io.hereabouts.console.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.console.map.Clusters;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;

/**
 * Tests the queries that the console's web page sends about the world model: a text search, the entities at a clicked
 * position, and the initial view of the map.
 */
class WorldQueriesTest {

    private static final String POINT = "POINT (0 0)";
    private static final String SQUARE = "POLYGON ((-1 59, 1 59, 1 61, -1 61, -1 59))";

    @ParameterizedTest
    @CsvSource({
        "name, Neukölln, Neukolln",
        "name, Neukölln, NEUKOELLN",
        "name, Neukolln, neukölln",
        "name, Oranienstraße, oranienstrasse",
        "name, Łódź, lodz",
        "name, İzmir, izmir",
        "stop_name, 200 TRINITY/2ND, 2nd trinity",
        "operator, Capital Metro, metro"
    })
    void shouldFindATextHoweverItIsTyped(String key, String value, String typed) {
        assertThat(find(typed, entity("a/1", POINT, key, value), entity("a/2", POINT, key, "other")))
                .containsExactly("a/1");
    }

    @Test
    void shouldRankTheBestMatchFirst() {
        assertThat(find(
                        "mitte",
                        entity("a/1", SQUARE, "suburb", "Mitte"),
                        entity("a/2", SQUARE, "name", "Stadtmitte"),
                        entity("a/3", POINT, "name", "Mittelweg"),
                        entity("a/4", SQUARE, "name", "Berlin-Mitte"),
                        entity("a/5", POINT, "name", "Mitte"),
                        entity("a/6", SQUARE, "name", "Mitte"),
                        entity("mitte", POINT, "name", "Centre")))
                .containsExactly("mitte", "a/6", "a/5", "a/4", "a/3", "a/2", "a/1");
    }

    @Test
    void shouldNeedEveryWordAndSayWhichPropertyHasIt() {
        PhysicalEntity shop = entity("shop/1", POINT, "street", "Hauptstraße");

        assertThat(find("shop haupt", shop)).containsExactly("shop/1");
        assertThat(find("shop neben", shop)).isEmpty();
        assertThat(EntitySearch.matchingProperty(shop, "shop haupt")).contains("street=Hauptstraße");
        assertThat(EntitySearch.matchingProperty(shop, "shop")).isEmpty();
    }

    @Test
    void shouldListTheAreasAroundAPositionAndThenWhatIsNear() {
        // At 60° north, 0.0001° is 5.6 m to the east and 11.1 m to the north.
        WorldIndex world = new WorldIndex(
                1,
                List.of(
                        entity("area/a-country", "POLYGON ((-9 50, 9 50, 9 70, -9 70, -9 50))", "k", "v"),
                        entity("area/district", SQUARE, "k", "v"),
                        entity("area/elsewhere", "POLYGON ((-2 58, 1 58, -2 61, -2 58))", "k", "v"),
                        entity("road/1", "LINESTRING (-1 60, 1 60)", "k", "v"),
                        entity("sign/a-north", "POINT (0 60.00015)", "k", "v"),
                        entity("sign/east", "POINT (0.0002 60)", "k", "v"),
                        entity("sign/far", "POINT (0 60.0002)", "k", "v")));
        Surroundings click = new Surroundings(new Coordinate(0, 60), 20);

        assertThat(click.in(world, Set.of()))
                .extracting(Surroundings.Hit::id)
                .containsExactly("area/district", "area/a-country", "sign/east", "sign/a-north", "road/1");
        assertThat(click.in(world, Set.of(Category.of("area"), Category.of("sign"))))
                .extracting(Surroundings.Hit::id)
                .containsExactly("road/1");
    }

    @Test
    void shouldSeparateCitiesAndLeaveOutliersOutOfTheirCores() {
        List<Envelope> boxes = new ArrayList<>(List.of(new Envelope(-98, -97, 30, 31), new Envelope(6, 21, 47, 58)));
        for (int i = 0; i < 99; i++) {
            boxes.add(i % 2 == 0 ? new Envelope(13.1, 13.2, 52.4, 52.5) : new Envelope(13.4, 13.5, 52.5, 52.6));
        }

        List<Double> austin = List.of(-98.0, 30.0, -97.0, 31.0);
        assertThat(Clusters.of(boxes))
                .containsExactly(
                        new Clusters.Cluster(100, List.of(6.0, 47.0, 21.0, 58.0), List.of(13.1, 52.4, 13.5, 52.6)),
                        new Clusters.Cluster(1, austin, austin));
    }

    private static List<String> find(String text, PhysicalEntity... entities) {
        return new EntitySearch(List.of(entities))
                .find(text).stream().map(each -> each.entity().id().value()).toList();
    }

    /** Returns an entity with one property. Its category is the first level of its id. */
    private static PhysicalEntity entity(String id, String wkt, String key, String value) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt(wkt),
                new TreeSet<>(Set.of(Category.of(id.split("/", -1)[0]))),
                new EntityProperties(Map.of(key, value)));
    }
}
