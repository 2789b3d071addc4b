package io.hereabouts.console.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.StatePage.Match;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicData;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;

/** Tests queries on an in-memory state table and world model. Results of the index are compared with a full scan. */
class StateQueryTest {

    private static final Instant NOW = Instant.parse("2026-05-04T10:15:00Z");
    private static final Caller READER = new Caller(
            Optional.of("reader"), Set.of(Permission.READ_WORLD), EntityScope.ALL, EntityScope.NONE, List.of(), false);

    /**
     * The places around which test entities cluster: a city, both poles, both sides of the antimeridian, and the point
     * where the four largest cells of the quadtree meet.
     */
    private static final List<Location> CLUSTERS = List.of(
            new Location(13.4, 52.5),
            new Location(0, 90),
            new Location(77, -90),
            new Location(180, 10),
            new Location(-180, 10),
            new Location(0, 0));

    @AutoClose
    private final InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);

    private final StateTable table = new StateTable(Long.MAX_VALUE);
    private final PositionSource positions = entity ->
            Optional.of(new Location(0.5, 0.003)).filter(at -> entity.value().endsWith("/1"));
    private final WorldJoin join = new WorldJoin(world, table);

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void shouldAgreeWithAScanWhileEntitiesMoveAndAreRemoved(long seed) throws Exception {
        Random random = new Random(seed);
        Map<String, Location> oracle = new TreeMap<>();
        for (int round = 0; round < 20; round++) {
            // The table grows and shrinks in turns, so that nodes are both split and merged.
            double removals = round % 5 < 3 ? 0.1 : 0.9;
            for (int i = 0; i < 700; i++) {
                String id = "van/" + random.nextInt(600);
                if (random.nextDouble() < removals) {
                    oracle.remove(id);
                    table.apply(EntityId.of(id), null);
                } else {
                    oracle.put(id, randomLocation(random));
                    move(id, oracle.get(id));
                }
            }
            Location origin = randomLocation(random);
            Map<String, Double> metres = new HashMap<>();
            oracle.forEach((id, location) -> metres.put(id, origin.distance(location)));
            String center = Decimals.format(origin.lon()) + " " + Decimals.format(origin.lat());
            int radius = (int) Math.pow(10, random.nextDouble(2, 7));

            assertThat(ids("near=" + center.replace(' ', ',') + "&limit=150"))
                    .isEqualTo(oracle.keySet().stream()
                            .sorted(Comparator.comparing(metres::get))
                            .toList());
            assertThat(ids("within=CIRCLE (" + center + ", " + radius + ")&limit=20"))
                    .isEqualTo(scan(oracle, at -> origin.distance(at) <= radius));
            assertThat(ids("bbox=179.5,9,-179.9,90"))
                    .isEqualTo(scan(oracle, at -> at.lat() >= 9 && (at.lon() >= 179.5 || at.lon() <= -179.9)));
        }
    }

    @Test
    void shouldPageThroughALargeAreaWhoseEntitiesAreAllAtOnePlace() throws Exception {
        List<String> all = IntStream.range(0, 20_100).mapToObj(i -> "van/" + i).toList();
        for (String id : all) {
            move(id, new Location(13.4, 52.5));
        }
        move("van/elsewhere", new Location(2.3, 48.8));
        world.apply(ChangeSet.upsert(List.of(entity("van/7", "van", "GEOMETRYCOLLECTION EMPTY"))));

        assertThat(ids("bbox=13,52,14,53&limit=7000"))
                .isEqualTo(all.stream().sorted().toList());
        assertThat(ids("prefix=van/2009&limit=4")).hasSize(11).startsWith("van/2009", "van/20090");
        assertThat(ids("category=van")).containsExactly("van/7");
    }

    @Test
    void shouldPlaceEntitiesWithoutAFixWhereTheWorldHasThem() throws Exception {
        world.apply(ChangeSet.upsert(List.of(
                entity("road/1", "road", "LINESTRING (-1 0, 1 0)"),
                entity("park/1", "park", "POLYGON ((0 0.0005, 1 0.0005, 1 1, 0 1, 0 0.0005))"),
                entity("van/1", "van", "POINT (0.5 0.001)"),
                entity("mute/1", "road", "POINT (0.5 0.001)"))));
        publish("road/1");
        publish("park/1");
        publish("nowhere/1");
        move("van/1", new Location(0.5, 0.003));

        List<Match> nearest = matches("near=0.5,0.001", null);
        assertThat(nearest).extracting(Match::id).containsExactly("park/1", "road/1", "van/1");
        assertThat(nearest.get(0).metres()).hasValue(0);
        assertThat(nearest.get(1).metres().orElseThrow()).isCloseTo(110.574, within(0.003));
        assertThat(ids("within=CIRCLE (0.5 0.001, 111)")).containsExactly("park/1", "road/1");
        assertThat(ids("within=AROUND (110)&near=0.5,0.001")).containsExactly("park/1");
        assertThat(ids("within=ENTITY (park/1)")).containsExactly("park/1", "van/1");
        assertThat(ids("within=AROUND (bus/1, 331)")).containsExactly("park/1", "van/1");
        assertThat(ids("within=AROUND (bus/1, 332)")).containsExactly("park/1", "road/1", "van/1");
        assertThat(ids("within=AROUND (road/1, 56)")).containsExactly("park/1", "road/1");
        assertThat(ids("within=AROUND (bus/2, 1e8)")).isEmpty();
        assertThat(ids("within=AROUND (van/1, 10)")).containsExactly("park/1", "van/1");
        assertThat(ids("limit=2")).containsExactly("nowhere/1", "park/1", "road/1", "van/1");

        world.apply(ChangeSet.upsert(List.of(entity("nowhere/1", "gate", "POINT (0.5 0.0011)"))));
        world.apply(ChangeSet.delete(List.of(EntityId.of("road/1"))));
        publish("nowhere/1");

        assertThat(ids("near=0.5,0.001")).containsExactly("park/1", "nowhere/1", "van/1");
    }

    @Test
    void shouldSelectByNeighborhoodsWithAndWithoutAMovingStage() throws Exception {
        world.apply(ChangeSet.upsert(List.of(
                entity("zone/1", "zone", "POLYGON ((1 1, 2 1, 2 2, 1 2, 1 1))"),
                entity("gate/1", "gate", "POINT (1.5 1.5)"),
                entity("gate/2", "gate", "POINT (3 3)"),
                entity("bus/1", "bus", "GEOMETRYCOLLECTION EMPTY"),
                entity("bus/2", "bus", "GEOMETRYCOLLECTION EMPTY"),
                entity("bus/3", "bus", "GEOMETRYCOLLECTION EMPTY"))));
        for (String id : List.of("gate/1", "gate/2", "bus/3")) {
            publish(id);
        }
        move("bus/1", new Location(1.5, 1.5));
        move("bus/2", new Location(3, 3));
        move("stranger/1", new Location(1.5, 1.5));

        assertThat(inStage("'categories':['gate']")).containsExactly("gate/1");
        assertThat(inStage("'moving':true")).containsExactly("bus/1", "gate/1", "stranger/1");
        assertThat(inStage("'moving':true,'categories':['bus']")).containsExactly("bus/1");
        assertThat(inStage("'moving':true,'categories':['bus'],'match':'none'")).containsExactly("bus/2");
    }

    @Test
    void shouldSelectByCategoryAndFilter() throws Exception {
        world.apply(ChangeSet.upsert(List.of(entity("van/1", "vehicle/van", "GEOMETRYCOLLECTION EMPTY")
                .with(new EntityProperties(Map.of("tier", "gold"))))));
        publish("van/1", "{\"speed\": 70}", "text");
        publish("van/2", "{\"speed\": 30}", "{\"speed\": 90}");
        write(
                "van/3",
                new EntityState(NOW.toEpochMilli() - 60_000, null, false, List.of(), List.of(), List.of(), List.of()));

        assertThat(ids("category=vehicle")).containsExactly("van/1");

        assertThat(ids("filter=payload.speed > 50")).containsExactly("van/1", "van/2");
        assertThat(ids("filter=payload.speed > 50 ? topic == 't/0' : false")).containsExactly("van/1");
        assertThat(ids("filter=properties.tier == 'gold'")).containsExactly("van/1");
        assertThat(ids("filter=entity.endsWith('3')")).containsExactly("van/3");
    }

    @Test
    void shouldMeasureTheAgeOfTheFixOrElseOfTheNewestPayload() throws Exception {
        long now = NOW.toEpochMilli();
        write("bus/live", state(now, now - 300_000));
        write("bus/repeating", state(now, now - 300_001, payload("gps", now, "1")));
        write("sensor/live", state(now, null, payload("a", now - 300_000, "1"), payload("b", 0, "1")));
        write("sensor/replayed", state(now, null, payload("a", now - 300_001, "1")));
        write("sensor/dead", state(now - 300_001, null, payload("will", now, "offline")));
        write("sensor/quiet", state(now, null));

        assertThat(ids("max-age=300")).containsExactly("bus/live", "sensor/live", "sensor/quiet");
    }

    @Test
    void shouldFilterByTheNewestValueOfEachField() throws Exception {
        write(
                "bus",
                state(
                        3,
                        null,
                        payload("route/2", 3, "{'speed':40,'engine':{'rpm':900},'stop':null}"),
                        payload("route/1", 1, "{'speed':0,'engine':{'rpm':0,'fuel':7},'stop':'Zoo'}")));
        write("meter", state(3, null, payload("a", 1, "0"), payload("b", 2, "40"), payload("c", 3, "'on'")));

        for (String outdated : List.of(
                "payload.speed == 0",
                "payload.engine.rpm == 0",
                "payload.stop == 'Zoo'",
                "topic.startsWith('route/') ? payload.speed == 0 : false",
                "payload == 0")) {
            assertThat(ids("filter=" + outdated)).as(outdated).isEmpty();
        }
        assertThat(ids("filter=payload.speed + payload.engine.fuel == 47.0")).containsExactly("bus");
        assertThat(ids("filter=topic == 'route/1' ? payload.speed == 0 : false"))
                .containsExactly("bus");
        assertThat(ids("filter=topic == 'route/1'")).containsExactly("bus");
        assertThat(ids("filter=payload == 40")).containsExactly("meter");
        assertThat(matches("prefix=bus", null).get(0).feature(true).findValuesAsText("topic"))
                .containsExactly("route/1", "route/2");
    }

    @Test
    void shouldEndAPageByTheSizeOfItsJson() throws Exception {
        StateTable large = new StateTable(Long.MAX_VALUE);
        // JSON needs six bytes for this character.
        byte[] escaped = Framing.encode(state(1, null, payload("t", 1, "\u001c".repeat(4_096))));
        for (int i = 0; i < 400; i++) {
            large.apply(EntityId.of("van/" + i), escaped);
        }
        ArrayNode features = JsonNodeFactory.instance.arrayNode();

        StatePage page =
                parse("limit=400", null).run(large.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED, features, true);

        assertThat(Request.JSON.writeValueAsBytes(features).length).isBetween(4 << 20, 5 << 20);
        assertThat(page.next())
                .extracting(StatePage.Cursor::id)
                .isEqualTo(features.get(features.size() - 1).path("id").asText());
    }

    @Test
    void shouldEvictThePayloadsOfTheEntitiesThatWereHeardLongestAgo() throws Exception {
        StateTable small = new StateTable(3_700);
        long time = 0;
        for (String id : List.of("a", "b", "a", "c")) {
            small.apply(EntityId.of(id), stateWithPayload(++time, 1_000));
        }

        assertThat(small.byId().values())
                .extracting(row -> row.payloads().isEvicted())
                .containsExactly(false, true, false);
        assertThat(small.evicted()).isOne();

        for (String id : List.of("a", "b", "c")) {
            small.apply(EntityId.of(id), null);
        }
        assertThat(small.evicted()).isZero();
        assertThat(small.bytes()).isZero();
    }

    private static byte[] stateWithPayload(long time, int bytes) {
        List<StatePayload> payloads =
                List.of(new StatePayload("t", time, ByteBuffer.allocate(bytes), 0L, 0L, List.of()));
        return Framing.encode(new EntityState(time, null, false, payloads, List.of(), List.of(), List.of()));
    }

    @Test
    void shouldEvictOnlyFromTheUserWhoHasTheMost() throws Exception {
        StateTable small = new StateTable(100_000);
        for (int i = 0; i < 30; i++) {
            small.apply(EntityId.of("van/" + i), stateWithPayload(1, 1_000), "user:fleet");
        }
        for (int i = 0; i < 2_000; i++) {
            small.apply(EntityId.of("gw/" + "x".repeat(240) + i), stateWithPayload(2, 10), "user:gw");
            assertThat(small.bytes()).isLessThanOrEqualTo(100_000);
        }

        VisibleStates vans = small.visibleIn(EntityScope.of(List.of(EntityPattern.parse("van/*"))));
        assertThat(vans.size()).isEqualTo(30);
        assertThat(vans.evicted()).isZero();
        assertThat(vans.isIncomplete()).isFalse();
        assertThat(small.visibleIn(EntityScope.ALL).isIncomplete()).isTrue();
    }

    @Test
    void shouldHideAVisitToAForeignVanThatHasBeenForgotten() throws Exception {
        List<StateGeofence> visits = List.of(
                new StateGeofence("near", "foreign/1", 1L, true), new StateGeofence("sites", "site/1", 1L, false));
        List<StateAlarm> alarms = List.of(new StateAlarm("close", "foreign/1", 1L));
        table.apply(
                EntityId.of("van/7"),
                Framing.encode(new EntityState(1L, null, false, List.of(), visits, List.of(), alarms)));

        StateRow row = table.visibleIn(EntityScope.of(List.of(EntityPattern.parse("van/*"))))
                .get("van/7")
                .orElseThrow();

        assertThat(row.geofences()).extracting(StateRow.Presence::geofence).containsExactly("site/1");
        assertThat(row.alarms()).isEmpty();
    }

    @Test
    void shouldContinueOnTheNextPageWhenTheBudgetRunsOut() throws Exception {
        for (int i = 10; i < 40; i++) {
            publish("van/" + i);
        }
        String query = "filter=entity == 'van/39'";

        StatePage first =
                parse(query, null).run(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED.limitedTo(200, "late"));
        StateQuery rest = parse(query + "&after=" + first.next(), null);
        StatePage second = rest.run(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED.limitedTo(200, "late"));

        assertThat(first.matches()).isEmpty();
        assertThat(second.matches()).extracting(Match::id).containsExactly("van/39");
        assertThat(second.next()).isNull();
        assertThatThrownBy(() -> rest.run(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED.limitedTo(0, "late")))
                .isInstanceOf(TooComplexException.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "near=13.4",
                "near=52.5,113.4",
                "near=NaN,0",
                "bbox=1,2,3",
                "bbox=1,4,3,2",
                "bbox=1,2,300,4",
                "within=",
                "within=POINT (1 2)",
                "within=AROUND (5)",
                "within=ENTITY (unknown)",
                "within=ENTITY (gate/1)",
                "category=a//b",
                "max-age=-1",
                "filter=payload >",
                "limit=0",
                "limit=10001",
                "after=7"
            })
    void shouldNameTheParameterThatIsWrong(String query) throws Exception {
        world.apply(ChangeSet.upsert(List.of(entity("gate/1", "gate", "POINT (1 1)"))));

        assertThatThrownBy(() -> parse(query, null))
                .hasMessageStartingWith(query.substring(0, query.indexOf('=')) + ": ")
                .hasFieldOrPropertyWithValue("status", 400);
    }

    @Test
    void shouldJoinOneEntityWithoutTheOthersAndAllOfThemForASearch() throws Exception {
        join.update();
        List<PhysicalEntity> gates = new ArrayList<>();
        for (int i = 0; i < 2_500; i++) {
            gates.add(entity("gate/" + i, "gate", "POINT (1 1)"));
            publish("gate/" + i);
        }
        world.apply(ChangeSet.upsert(gates));

        assertThat(join.joined(table.byId().firstEntry().getValue()).physical()).isEqualTo(gates.get(0));
        assertThat(table.byId().values()).noneMatch(StateRow::hasPlace);
        assertThat(ids("category=gate&limit=10000")).hasSize(gates.size());
    }

    @Test
    void shouldWarnOfAnUnknownGeofenceAndOfAFilterThatAlwaysFails() throws Exception {
        world.apply(ChangeSet.upsert(List.of(entity("zone/1", "zone", "POLYGON ((0 0, 1 0, 1 1, 0 0))"))));
        publish("van/1", "{\"load\": 3}");
        publish("van/2", "{\"speed\": 40}");

        assertThat(warnings("inside", "zone/99")).containsExactly("inside: unknown entity 'zone/99'");
        assertThat(warnings("inside", "zone/1")).isEmpty();
        assertThat(warnings("filter", "payload.sped < 30"))
                .containsExactly("the filter cannot be evaluated for any entity; for van/1, payload.sped is missing");
        assertThat(warnings("filter", "payload.speed < 30")).isEmpty();
    }

    @Test
    void shouldTakeOnlyARecentLiveFixAsThePositionOfAnEntity() throws Exception {
        long now = NOW.toEpochMilli();
        write("live", state(now, now));
        write("old", state(now, now - 1));
        write(
                "replayed",
                EntityState.newBuilder(state(now, now)).setReplayed(true).build());
        write("without-fix", state(now, null));

        assertThat(table.position(EntityId.of("live"), NOW)).contains(new Location(1, 2));
        assertThat(List.of("old", "replayed", "without-fix", "unknown"))
                .allMatch(id -> table.position(EntityId.of(id), NOW).isEmpty());
    }

    private List<String> warnings(String parameter, String value) throws Exception {
        QueryParser parser = new QueryParser(Map.of(parameter, value), READER, world, positions);
        StateQuery query = parser.parse(SelectionBody.NONE, NOW);
        return parser.warnings(query, query.run(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED));
    }

    private static List<String> scan(Map<String, Location> oracle, Predicate<Location> test) {
        return oracle.entrySet().stream()
                .filter(each -> test.test(each.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private static Location randomLocation(Random random) {
        Location cluster = CLUSTERS.get(random.nextInt(CLUSTERS.size()));
        if (random.nextInt(4) == 0) {
            return cluster;
        }
        GeodesicData moved = Geodesic.WGS84.Direct(
                cluster.lat(), cluster.lon(), random.nextDouble(360), Math.pow(10, random.nextDouble(7.3)));
        return new Location(moved.lon2, moved.lat2);
    }

    private static PhysicalEntity entity(String id, String category, String wkt) throws ParseException {
        return new PhysicalEntity(
                EntityId.of(id), new WKTReader().read(wkt), new TreeSet<>(List.of(Category.of(category))));
    }

    private void move(String id, Location to) throws UndecodableException {
        long now = NOW.toEpochMilli();
        write(
                id,
                new EntityState(
                        now,
                        new StateFix(to.lon(), to.lat(), 0f, now),
                        false,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of()));
    }

    /** Writes a state without a fix, with the payloads on the topic names t/0, t/1 and so on. */
    private void publish(String id, String... payloads) throws UndecodableException {
        List<StatePayload> last = IntStream.range(0, payloads.length)
                .mapToObj(i ->
                        new StatePayload("t/" + i, 0L, StandardCharsets.UTF_8.encode(payloads[i]), 0L, 0L, List.of()))
                .toList();
        write(id, new EntityState(NOW.toEpochMilli(), null, false, last, List.of(), List.of(), List.of()));
    }

    private static EntityState state(long lastHeard, @Nullable Long fixTime, StatePayload... payloads) {
        StateFix fix = fixTime == null ? null : new StateFix(1.0, 2.0, 0f, fixTime);
        return new EntityState(lastHeard, fix, false, List.of(payloads), List.of(), List.of(), List.of());
    }

    private static StatePayload payload(String topic, long time, String json) {
        return new StatePayload(topic, time, StandardCharsets.UTF_8.encode(json.replace('\'', '"')), 0L, 0L, List.of());
    }

    private void write(String id, EntityState state) throws UndecodableException {
        table.apply(EntityId.of(id), Framing.encode(state));
    }

    private List<String> inStage(String members) throws Exception {
        String json = "{'stages':[{'references':['zone/1']," + members + "}]}";
        return matches("limit=2", DescriptorParser.CANONICAL.parse(json.replace('\'', '"'))).stream()
                .map(Match::id)
                .toList();
    }

    private List<String> ids(String query) throws Exception {
        return matches(query, null).stream().map(Match::id).toList();
    }

    /** Runs a query and returns the matches of all its pages. */
    private List<Match> matches(String query, @Nullable NeighborhoodDescriptor descriptor) throws Exception {
        join.update();
        StatePage page = parse(query, descriptor).run(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED);
        List<Match> all = new ArrayList<>(page.matches());
        while (page.next() != null) {
            page = parse(query + "&after=" + page.next(), descriptor)
                    .run(table.visibleIn(EntityScope.ALL), WorkBudget.UNLIMITED);
            all.addAll(page.matches());
        }
        return all;
    }

    private StateQuery parse(String query, @Nullable NeighborhoodDescriptor descriptor) throws Exception {
        Map<String, String> parameters = Stream.of(query.split("&", -1))
                .map(each -> each.split("=", 2))
                .collect(Collectors.toMap(each -> each[0], each -> each[1]));
        return new QueryParser(parameters, READER, world, positions).parse(new SelectionBody(descriptor, null), NOW);
    }
}
