package io.hereabouts.console.ogc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.schemas.geometry.GeometryCodec;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DocumentsTest {

    private static final QueryParameters PARAMETERS = QueryParameters.of(List.of("limit", "bbox", "datetime", "after"));

    private final Documents documents = new Documents("https://map.example/ogc");

    @Test
    void shouldHaveACollectionForEachTopLevelCategory() throws Exception {
        var collections = CategoryCollection.allOf(List.of(
                entity("a", "POINT (1 2)", "road/major", "road/lit", "state/federal"),
                entity("b", "POINT (3 4)", "road", "Straße 100%?", "..")));

        JsonNode list = documents.collections(List.copyOf(collections.values())).content();

        assertThat(list.findValuesAsText("id")).containsExactly("..+world", "Straße 100%?", "road", "state+world");
        assertThat(link(list.at("/collections/1"), "items"))
                .isEqualTo("https://map.example/ogc/collections/Stra%C3%9Fe%20100%25%3F/items");
        assertThat(list.at("/collections/2/extent/spatial/bbox")).hasToString("[[1.0,2.0,3.0,4.0]]");
        assertThat(ids(items(Objects.requireNonNull(collections.get("road")), "")))
                .containsExactly("a", "b");
    }

    @Test
    void shouldNeitherSkipNorRepeatFeaturesWhileTheWorldChanges() throws Exception {
        Random random = new Random(1);
        TreeMap<String, PhysicalEntity> world = new TreeMap<>();
        for (int i = 0; i < 300; i++) {
            world.put("e/" + i + " &+%", entity("e/" + i + " &+%", "POINT (1 1)", "site"));
        }
        List<String> permanent = new ArrayList<>(world.keySet());
        List<String> read = new ArrayList<>();

        for (String next = "?limit=7&bbox=0,0,2,2"; next != null; ) {
            JsonNode page =
                    items(sites(world.values().stream()), URI.create(next).getRawQuery());
            read.addAll(ids(page));
            next = link(page, "next");
            // The last feature that was read is deleted too, although the link to the next page names it.
            for (String deleted : List.of(read.getLast(), "e/" + random.nextInt(300) + " &+%")) {
                world.remove(deleted);
                permanent.remove(deleted);
            }
            String added = "e/" + random.nextInt(300) + " new";
            world.put(added, entity(added, "POINT (1 1)", "site"));
        }

        assertThat(read).doesNotHaveDuplicates().containsAll(permanent).hasSizeGreaterThan(250);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    4,4,6,6           | diagonal moving
                    7,1,9,3           | moving
                    4,4,-10,6,6,10    | diagonal moving
                    10,10,11,11       | diagonal moving
                    5,5,5,5           | diagonal moving
                    170,-1,-170,1     | east moving west
                    -170,-1,170,1     | diagonal moving
                    """)
    void shouldSelectWhatIntersectsTheBoxOrHasNoPlace(String bbox, String expected) throws Exception {
        FeatureCollection sites = sites(Stream.of(
                entity("diagonal", "LINESTRING (0 0, 10 10)", "site"),
                entity("east", "POINT (179 0)", "site"),
                entity("west", "POINT (-179 0)", "site"),
                entity("moving", null, "site")));

        assertThat(ids(items(sites, "bbox=" + bbox))).containsExactly(expected.split(" ", -1));
        assertThat(items(sites, "limit=1&bbox=" + bbox).path("numberMatched").asInt())
                .isEqualTo(expected.split(" ", -1).length);
    }

    @ParameterizedTest
    @CsvSource({
        "2026-05-04T12:15:00%2B02:00, true",
        "2026-05-04T10:15:01Z, false",
        "../2026-05-04T10:15:00Z, true",
        "/2026-05-04T10:14:59Z, false",
        "2026-05-04T10:15:00Z/.., true",
        "2026-05-04T10:15:01Z/2027-01-01T00:00:00Z, false"
    })
    void shouldSelectWhatIsInTheIntervalOrHasNoTime(String datetime, boolean expected) {
        ItemsQuery query = new ItemsQuery(PARAMETERS.parse("datetime=" + datetime));
        OptionalLong time =
                OptionalLong.of(Instant.parse("2026-05-04T10:15:00Z").toEpochMilli());

        assertThat(query.selects(new FeatureCollection.Item("a", PhysicalEntity.NO_GEOMETRY, time, Map::of)))
                .isEqualTo(expected);
        assertThat(query.selects(
                        new FeatureCollection.Item("a", PhysicalEntity.NO_GEOMETRY, OptionalLong.empty(), Map::of)))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "limit=0",
                "limit=-1",
                "limit=",
                "bbox=1,2,3",
                "bbox=0,0,NaN,1",
                "bbox=0,2,1,1",
                "bbox=0,0,181,1",
                "bbox=0,0,9,1,1,8",
                "datetime=today",
                "datetime=../..",
                "datetime=2027-01-01T00:00:00Z/2026-01-01T00:00:00Z"
            })
    void shouldNameTheParameterThatIsWrong(String query) {
        assertThatThrownBy(() -> new ItemsQuery(PARAMETERS.parse(query)))
                .hasMessageStartingWith(query.replace("=", ": is '") + "', expected ");
    }

    @Test
    void shouldReduceALimitAboveTheMaximum() {
        assertThat(new ItemsQuery(Map.of("limit", "99999999999")).limit()).isEqualTo(10_000);
    }

    @Test
    void shouldNameAllPropertiesInTheFirstFeatureAndKeepTheEntityId() throws Exception {
        FeatureCollection sites = sites(Stream.of(
                entity("a", "POINT (1 1)", "site"),
                entity("b", "POINT (1 1)", "site").with(new EntityProperties(Map.of("id", "7", "name", "Late")))));

        assertThat(items(sites, "limit=1").at("/features/0/properties"))
                .hasToString("{\"categories\":[\"site\"],\"name\":null,\"properties.id\":null}");
        assertThat(documents.item(sites, "b").content().path("properties"))
                .hasToString("{\"categories\":[\"site\"],\"properties.id\":\"7\",\"name\":\"Late\"}");
        assertThatThrownBy(() -> documents.item(sites, "aa")).hasMessage("collection 'site' has no feature 'aa'");
    }

    @Test
    void shouldEndAPageAndTheListOfCollectionsByTheSizeOfTheirJson() throws Exception {
        String[] categories = IntStream.range(0, 5_000)
                .mapToObj(i -> i == 0 ? "site" : i + "x".repeat(250))
                .toArray(String[]::new);
        List<PhysicalEntity> entities = IntStream.range(0, 10)
                .mapToObj(i -> entity("e/" + i, "POINT (1 1)", categories))
                .toList();
        var collections = CategoryCollection.allOf(entities);

        JsonNode page = items(Objects.requireNonNull(collections.get("site")), "");
        JsonNode list = documents.collections(List.copyOf(collections.values())).content();

        assertThat(ids(page)).containsExactly("e/0", "e/1", "e/2", "e/3");
        assertThat(link(page, "next")).endsWith("after=e%2F3");
        assertThat(list.toString().length()).isBetween(4 << 20, 5 << 20);
    }

    private JsonNode items(FeatureCollection collection, String query) throws Exception {
        return documents
                .items(collection, PARAMETERS.parse(query), Instant.EPOCH)
                .content();
    }

    private static List<String> ids(JsonNode page) {
        return page.path("features").findValuesAsText("id");
    }

    private static @Nullable String link(JsonNode document, String relation) {
        return document.path("links")
                .valueStream()
                .filter(link -> link.path("rel").asText().equals(relation))
                .map(link -> link.path("href").asText())
                .findFirst()
                .orElse(null);
    }

    private static FeatureCollection sites(Stream<PhysicalEntity> entities) {
        return Objects.requireNonNull(CategoryCollection.allOf(entities.sorted(Comparator.comparing(PhysicalEntity::id))
                        .toList())
                .get("site"));
    }

    private static PhysicalEntity entity(String id, @Nullable String wkt, String... categories) {
        return new PhysicalEntity(
                EntityId.of(id),
                wkt == null ? PhysicalEntity.NO_GEOMETRY : GeometryCodec.readWkt(wkt),
                Stream.of(categories).map(Category::of).collect(Collectors.toCollection(TreeSet::new)));
    }
}
