package io.hereabouts.console.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.console.http.Request;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OverviewTest {

    private static final BoundingBox EARTH = new BoundingBox(-180, -90, 180, 90);
    private static final int CELLS = 600;
    private static final StateAlarm ALARM = new StateAlarm("speeding", null, 1L);

    private final StateTable table = new StateTable(Long.MAX_VALUE);

    @Test
    void shouldListVehiclesFirstAndNumbersInTheirOrder() throws Exception {
        write("air/1", null, List.of());
        for (String id : List.of("bus/10", "van/1", "bus/9", "bus/100", "bus/2")) {
            write(id, fix(1, 2), List.of());
        }

        assertThat(ids(overview("", false, EARTH, 10, true).path("list")))
                .containsExactly("bus/2", "bus/9", "bus/10", "bus/100", "van/1", "air/1");
        JsonNode first = overview("", false, EARTH, 2, true);
        assertThat(ids(first.path("list"))).containsExactly("bus/2", "bus/9");
        Paging rest = new Paging(Paging.Cursor.parse(first.path("next").asText()), 4);
        JsonNode last = new Overview(null, StatusFilter.ANY, map(EARTH), rest, true)
                .answer(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED);
        assertThat(ids(last.path("list"))).containsExactly("bus/10", "bus/100", "van/1", "air/1");
        assertThat(last.required("next").textValue()).isNull();
    }

    @Test
    void shouldNameTheExactMatchWhereverItIsInTheList() throws Exception {
        for (String id : List.of("airbus/12", "BUS/12", "bus/12", "büs/12", "bus/120")) {
            write(id, fix(1, 2), List.of());
        }

        assertThat(Stream.of("bus/12", "Bus/12", "bues/12", "bus/1"))
                .map(text ->
                        overview(text, false, EARTH, 1, true).required("exact").textValue())
                .containsExactly("bus/12", "BUS/12", "büs/12", null);
    }

    @Test
    void shouldCountEveryVisibleEntityInBoundedCellsAndGiveAlarmsAndTheSilentTheirMarkers() throws Exception {
        Random random = new Random(1);
        int inBox = 0;
        for (int i = 0; i < 10_000; i++) {
            double lon = 179 + 2 * random.nextDouble();
            write("van/" + i, fix(lon > 180 ? lon - 360 : lon, random.nextDouble()), List.of());
            inBox += lon >= 179.5 ? 1 : 0;
        }
        write("van/silent", fix(179.7, 0.5), List.of("vans"));
        write("van/alarmed", fix(179.7, 0.5), List.of(), List.of(ALARM));

        JsonNode overview = overview("", false, new BoundingBox(179.5, 0, -179, 1), 0, true);

        JsonNode cells = overview.at("/crowd/cells");
        assertThat(cells).hasSizeBetween(CELLS / 3, CELLS);
        assertThat(cells.valueStream().mapToInt(cell -> cell.get(2).asInt()).sum())
                .isEqualTo(inBox);
        assertThat(ids(overview.path("markers"))).containsExactly("van/alarmed", "van/silent");
        assertThat(ids(overview("", true, EARTH, 0, true).path("markers"))).containsExactly("van/silent");
    }

    @Test
    void shouldCountTheSilentInTheirCellIfTheyAreTooManyAndListOnlyAlarmsOnRequest() throws Exception {
        for (int i = 0; i <= Markers.MAX; i++) {
            write("van/" + i, fix(1, 2), List.of("vans"));
        }
        write("bus/7", fix(1, 2), List.of(), List.of(ALARM, ALARM));

        JsonNode all = overview("", false, EARTH, 0, true);
        JsonNode alarmed = new Overview(null, new StatusFilter(false, true), map(EARTH), Paging.first(9), true)
                .answer(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED);

        assertThat(all.path("alarmed").asInt()).isOne();
        assertThat(numbers(all.at("/crowd/cells/0"))).containsExactly(1.0, 2.0, 2_001.0, 0.0, 2_001.0, null);
        assertThat(ids(all.path("markers"))).containsExactly("bus/7");
        assertThat(ids(alarmed.path("list"))).containsExactly("bus/7");
        assertThat(ids(alarmed.path("markers"))).containsExactly("bus/7");
    }

    @Test
    @Tag("extended")
    void shouldBoundTheWorkOnLargeValuesAndStillReadTheSmallOnes() throws Exception {
        String[] large = IntStream.range(0, 4)
                .mapToObj(i -> "{\"" + "n".repeat(190) + i + "\":[[]" + ",0".repeat(1_900) + "]}")
                .toArray(String[]::new);
        for (int i = 0; i < Markers.MAX - 1; i++) {
            publish("large/" + i, fix(1, 2), large);
        }
        publish("small", fix(1, 2), "{\"speed\": 7}");

        new InputLimits(Duration.ofSeconds(20), 1L << 30)
                .check(() -> assertThat(overview("", false, EARTH, 0, true)
                                .at("/markers/1999/properties/value")
                                .asInt())
                        .isEqualTo(7));
        new InputLimits(Duration.ofSeconds(1), 16L << 20)
                .check(() -> assertThat(PastStates.unrecordedTopic(
                                table.visibleIn(EntityScope.ALL),
                                new EntityPattern("", true),
                                List.of(TopicFilter.parse("+")),
                                /* hasPositions= */ false))
                        .isEmpty());
    }

    @Test
    void shouldGiveACellTheMedianOfItsEntitiesAndHideForeignEntitiesInIt() throws Exception {
        for (int i = 0; i <= Markers.MAX; i++) {
            publish("own/" + i, fix(1, 2), "{\"speed\": " + (i == Markers.MAX ? 999_999 : i) + "}");
        }
        Overview request = new Overview(null, StatusFilter.ANY, map(EARTH), Paging.first(0), true);
        EntityScope own = EntityScope.of(List.of(EntityPattern.parse("own/*")));
        JsonNode before = request.answer(table.visibleIn(own), WorkBudget.UNLIMITED);
        for (int i = 0; i < 100; i++) {
            publish("rival/" + i, new StateFix(1.001, 2.0, 0f, 5L), "{\"speed\": 5000, \"secret\": 1}");
        }

        assertThat(numbers(before.at("/crowd/cells/0"))).containsExactly(1.0, 2.0, 2_001.0, 0.0, 0.0, 1_000.0);
        assertThat(request.answer(table.visibleIn(own), WorkBudget.UNLIMITED)).isEqualTo(before);
        JsonNode all = request.answer(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED);
        assertThat(all.at("/crowd/cells/0/5").asDouble()).isEqualTo(1_050);
        assertThat(all.path("fields")).map(JsonNode::asText).containsExactly("secret", "speed");
    }

    @Test
    void shouldGiveAMarkerItsNewestValueAndListTheNumbersAndBooleans() throws Exception {
        publish("van/1", fix(1, 2), "{\"speed\": 1, \"engine\": {\"on\": true}}", "{\"speed\": 2}", "7");
        publish("van/2", fix(1, 2), "{\"speed\": \"400\", \"at\": [1, 2], \"axles\": [{\"kg\": 9}], \"huge\": 1e999}");

        JsonNode overview = overview("", false, EARTH, 0, true);

        assertThat(overview.path("markers").findValuesAsText("value")).containsExactly("2.0", "400");
        assertThat(overview.path("fields"))
                .map(JsonNode::asText)
                .containsExactly("axles.0.kg", "engine.on", "speed", "value");
    }

    @Test
    void shouldSayWhetherAllValuesOfTheFieldAreBooleans() throws Exception {
        publish("van/1", fix(1, 2), "{\"speed\": true}");
        JsonNode booleans = overview("", false, EARTH, 0, true);
        publish("van/2", fix(1, 2), "{\"speed\": 1}");

        assertThat(booleans.path("markers").findValuesAsText("value")).containsExactly("1.0");
        assertThat(booleans.path("isBoolean").asBoolean()).isTrue();
        assertThat(overview("", false, EARTH, 0, true).path("isBoolean").asBoolean())
                .isFalse();
    }

    @Test
    void shouldListANumberAfterAnyNumberOfTexts() throws Exception {
        for (int van = 0; van < 10; van++) {
            ObjectNode payload = Request.JSON.createObjectNode();
            for (int text = 0; text < 300; text++) {
                payload.put(van + "-" + text, "a");
            }
            publish("van/" + van, fix(1, 2), payload.put("kg" + van, 1).toString());
        }

        assertThat(overview("", false, EARTH, 0, true).path("fields")).hasSize(10);
    }

    @Test
    void shouldGiveACellTheMedianOfQuotedNumbers() throws Exception {
        for (int i = 0; i <= Markers.MAX; i++) {
            publish("van/" + i, fix(1, 2), "{\"speed\": \"%d\"}".formatted(i));
        }

        assertThat(overview("", false, EARTH, 0, true).at("/crowd/cells/0/5").asText())
                .isEqualTo("1000");
    }

    @Test
    void shouldGiveACellItsMostFrequentTextAndSampleOnlyShortTexts() throws Exception {
        for (int i = 0; i <= Markers.MAX; i++) {
            String payload = "{\"speed\": \"%s\", \"trip\": \"t%d\", \"kg\": %s, \"note\": \"%s\"}"
                    .formatted(i % 3 == 0 ? "fast" : "slow", i, i == 0 ? "\"none\"" : "5", "n".repeat(41));
            publish("van/" + i, fix(1, 2), payload, "Online");
        }

        JsonNode overview = overview("", false, EARTH, 0, true);

        assertThat(overview.at("/crowd/cells/0/5").asText()).isEqualTo("slow");
        JsonNode samples = overview.path("samples");
        assertThat(samples.fieldNames()).toIterable().containsExactly("kg", "speed", "trip", "value");
        assertThat(samples.path("kg")).map(JsonNode::asText).containsExactly("5.0");
        assertThat(samples.path("speed")).map(JsonNode::asText).containsExactly("fast", "slow");
        assertThat(samples.path("trip")).hasSize(9);
        assertThat(samples.path("value")).map(JsonNode::asText).containsExactly("Online");
    }

    @Test
    @Tag("extended")
    void shouldAnswerWithLessThanHalfAMegabyteForAnyNumberOfEntities() throws Exception {
        Random random = new Random(1);
        int entities = Integer.getInteger("entities", 200_000);
        for (int i = 0; i < entities; i++) {
            double lon = random.nextDouble();
            publish("scooter/" + i, fix(lon, random.nextDouble()), "{\"speed\": " + Math.round(100 * lon) + "}");
        }

        Markers map = new Markers(new BoundingBox(0, 0, 1, 1), "speed", Markers.MAX_CELLS);
        JsonNode overview = new Overview(null, StatusFilter.ANY, map, Paging.first(100), true)
                .answer(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED);

        assertThat(Request.JSON.writeValueAsBytes(overview).length).isLessThan(500_000);
        assertThat(overview.at("/crowd/cells"))
                .hasSizeGreaterThan(4_000)
                .allSatisfy(cell -> assertThat(cell.get(5).asDouble())
                        .isCloseTo(100 * cell.get(0).asDouble(), within(2.0)));
    }

    @Test
    void shouldCountSilentAndAlarmedEntitiesAsAScanDoes() throws Exception {
        Random random = new Random(1);
        for (int step = 0; step < 2_000; step++) {
            String id = "van/" + random.nextInt(20);
            if (step % 500 == 499) {
                table.clear();
            } else if (random.nextInt(4) == 0) {
                table.apply(EntityId.of(id), null);
            } else {
                List<String> silent = Collections.nCopies(random.nextInt(3), "vans");
                write(id, null, silent, Collections.nCopies(random.nextInt(3), ALARM));
            }

            assertThat(table.byId().values()).filteredOn(StateRow::isSilent).hasSize(table.silent());
            assertThat(table.byId().values()).filteredOn(StateRow::isAlarmed).hasSize(table.alarmed());
        }
    }

    @Test
    void shouldShowAndSearchNamesOnlyIfAllowed() throws Exception {
        write("gate/1", null, List.of());
        table.join(
                "gate/1",
                new PhysicalEntity(
                        EntityId.of("gate/1"),
                        GeometryCodec.readWkt("LINESTRING (0 0, 2 0)"),
                        new TreeSet<>(Set.of(Category.of("gate"))),
                        new EntityProperties(Map.of("name", "North"))));

        assertThat(ids(overview("North", false, EARTH, 1, true).path("markers")))
                .containsExactly("gate/1");
        assertThat(overview("North", false, EARTH, 1, false).path("matches").asInt())
                .isZero();
        assertThat(overview("", false, EARTH, 1, false)
                        .at("/list/0/properties/name")
                        .isNull())
                .isTrue();
    }

    @Test
    void shouldKeepTheMarkerOfARoadAmongManySensorsAlsoIfItsCenterIsOutOfView() throws Exception {
        for (int i = 0; i < Markers.MAX; i++) {
            write("van/" + i, fix(1, 2), List.of());
        }
        write("road/1", null, List.of());
        table.join(
                "road/1",
                new PhysicalEntity(
                        EntityId.of("road/1"),
                        GeometryCodec.readWkt("LINESTRING (1 2, 9 2)"),
                        new TreeSet<>(Set.of(Category.of("road"))),
                        EntityProperties.NONE));

        assertThat(ids(overview("", false, new BoundingBox(0, 1, 2, 3), 0, true).path("markers")))
                .containsExactly("road/1");
        assertThat(overview("", false, new BoundingBox(10, 1, 12, 3), 0, true).path("markers"))
                .isEmpty();
    }

    @Test
    void shouldSearchPayloadsOnlyIfNoIdMatches() throws Exception {
        for (String id : List.of("bus/1", "bus/801")) {
            var payload = new StatePayload(
                    "buses", 1L, StandardCharsets.UTF_8.encode("line 801 from " + id), 0L, 0L, List.of());
            table.apply(
                    EntityId.of(id),
                    Framing.encode(
                            new EntityState(1L, null, false, List.of(payload), List.of(), List.of(), List.of())));
        }

        assertThat(ids(overview("801", false, EARTH, 9, true).path("list"))).containsExactly("bus/801");
        assertThat(ids(overview("line 801", false, EARTH, 9, true).path("list")))
                .containsExactly("bus/1", "bus/801");
    }

    @Test
    void shouldLeaveOutTheDetailsOfTheLargestEntitiesFirst() throws Exception {
        StateTable large = new StateTable(Long.MAX_VALUE);
        var payloads = List.of(
                new StatePayload("t".repeat(65_000), 1L, StandardCharsets.UTF_8.encode("1"), 0L, 0L, List.of()));
        var geofences = Collections.nCopies(2_000, new StateGeofence("sites", "site/1", 1L, false));
        for (int i = 0; i < 100; i++) {
            large.apply(
                    EntityId.of("a/" + i),
                    Framing.encode(new EntityState(1L, fix(1, 2), false, payloads, geofences, List.of(), List.of())));
        }
        var speed = List.of(new StatePayload("t", 1L, StandardCharsets.UTF_8.encode("57"), 0L, 0L, List.of()));
        large.apply(
                EntityId.of("van"),
                Framing.encode(new EntityState(1L, fix(1, 2), false, speed, List.of(), List.of(), List.of())));

        JsonNode overview = new Overview(null, StatusFilter.ANY, map(EARTH), Paging.first(200), true)
                .answer(large.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED);

        assertThat(Request.JSON.writeValueAsBytes(overview).length).isLessThan(5 << 20);
        assertThat(overview.path("markers").size()).isEqualTo(101);
        assertThat(overview.at("/list/100/properties/payloads/0/topic").asText())
                .isEqualTo("t");
    }

    @Test
    void shouldLimitOnlyASearch() throws Exception {
        for (int i = 0; i < 10; i++) {
            write("van/" + i, fix(1, 2), List.of());
        }
        WorkBudget budget = WorkBudget.UNLIMITED.limitedTo(15, "too long");

        assertThatThrownBy(
                        () -> new Overview(TextSearch.of("absent"), StatusFilter.ANY, map(EARTH), Paging.first(1), true)
                                .answer(table.visibleIn(EntityScope.ALL), budget))
                .hasMessage("too long");
        assertThat(new Overview(null, StatusFilter.ANY, map(EARTH), Paging.first(1), true)
                        .answer(table.visibleIn(EntityScope.ALL), budget)
                        .path("matches")
                        .asInt())
                .isEqualTo(10);
    }

    private JsonNode overview(String text, boolean onlySilent, BoundingBox viewport, int limit, boolean hasNames) {
        return new Overview(
                        TextSearch.of(text),
                        new StatusFilter(onlySilent, false),
                        map(viewport),
                        Paging.first(limit),
                        hasNames)
                .answer(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED);
    }

    private static Markers map(BoundingBox viewport) {
        return new Markers(viewport, "speed", CELLS);
    }

    private static List<@Nullable Double> numbers(JsonNode cell) {
        List<@Nullable Double> numbers = new ArrayList<>();
        cell.forEach(each -> numbers.add(each.isNull() ? null : each.asDouble()));
        return numbers;
    }

    /** Writes an entity with each payload on a topic name of its own, the newest last. */
    private void publish(String id, StateFix fix, String... texts) throws UndecodableException {
        List<StatePayload> payloads = IntStream.range(0, texts.length)
                .mapToObj(i ->
                        new StatePayload("t" + i, i + 1L, StandardCharsets.UTF_8.encode(texts[i]), 0L, 0L, List.of()))
                .toList();
        table.apply(
                EntityId.of(id),
                Framing.encode(new EntityState(1L, fix, false, payloads, List.of(), List.of(), List.of())));
    }

    private static List<String> ids(JsonNode features) {
        return features.valueStream()
                .map(feature -> feature.path("id").asText())
                .toList();
    }

    private static StateFix fix(double lon, double lat) {
        return new StateFix(lon, lat, 0f, 1L);
    }

    private void write(String id, @Nullable StateFix fix, List<String> silent) throws UndecodableException {
        write(id, fix, silent, List.of());
    }

    private void write(String id, @Nullable StateFix fix, List<String> silent, List<StateAlarm> alarms)
            throws UndecodableException {
        table.apply(
                EntityId.of(id), Framing.encode(new EntityState(1L, fix, false, List.of(), List.of(), silent, alarms)));
    }
}
