package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.cli.console.StateCommand;
import io.hereabouts.console.Console;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.system.device.TokenIssuer;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.exporting.GeoJsonExport;
import io.hereabouts.world.memory.InMemoryWorld;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import picocli.CommandLine;

/**
 * Tests {@code /api/state}, {@code hereabouts state} and {@code /ogc} on a console without a tracker. The test writes
 * the Kafka topic {@code state} itself.
 */
class StateApiIT {

    private static final long TIME = Instant.parse("2026-05-04T10:15:00Z").toEpochMilli();
    private static final String SECURITY = """
            users:
              admin: {password: '%1$s', roles: [all]}
              state: {password: '%1$s', roles: [state]}
              world: {password: '%1$s', roles: [world]}
            roles:
              all: {permissions: [read-state, read-world, read-history, administer]}
              state: {permissions: [read-state]}
              world: {permissions: [read-world], subscribe: [{topics: '#'}]}
            """;

    /** A console that starts after the state of two vans and a weather station has been written. */
    private static final class ConsoleOnly extends Cluster {

        final TokenIssuer issuer;
        final KafkaProducer<byte[], byte[]> tracker;
        final InMemoryWorld world;
        final URI console;

        ConsoleOnly(Path directory) throws Exception {
            super(directory, 2);
            try {
                issuer = add(TokenIssuer.start());
                StackSettings settings = settings(secure(SECURITY + issuer.jwtSection()));
                try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
                    admin.create(topics.ofGeneration());
                }
                Map<String, Object> producer = kafka.producer("tracker");
                producer.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, topics.prefix() + "tracker");
                tracker = add(new KafkaProducer<>(producer));
                tracker.initTransactions();
                write("van/1 +%", van(13.4));
                write("van/2", van(13.5));
                write(
                        "weather/1",
                        Framing.encode(new EntityState(
                                TIME + 60_000,
                                null,
                                false,
                                List.of(new StatePayload(
                                        "air",
                                        TIME + 20_000,
                                        UTF_8.encode("{\"wind\": {\"speed\": 3.5}}"),
                                        0L,
                                        0L,
                                        List.of())),
                                List.of(),
                                List.of(),
                                List.of())));
                write("bad", new byte[] {1, 2, 3});
                // Kafka completes a commit in the background, but before it accepts the next transaction. This write
                // therefore waits for the previous commit.
                write("unknown", null);

                world = add(new InMemoryWorld(ResolutionLimits.DEFAULT));
                world.apply(ChangeSet.upsert(List.of(new PhysicalEntity(
                        EntityId.of("depot/1"),
                        GeometryCodec.readWkt("POLYGON ((13.3 52.4, 13.45 52.4, 13.45 52.6, 13.3 52.6, 13.3 52.4))"),
                        new TreeSet<>(List.of(Category.of("depot")))))));
                world.apply(ChangeSet.upsert(
                        IntStream.range(10, 45).mapToObj(StateApiIT::road).toList()));
                HistoryQueries history = new HistoryQueries(add(HistoryDatabase.embedded(directory)));
                ConsoleConfig config = ConsoleConfig.of(settings, kafka, topics, Map.of());
                console = add(Console.launch(config, world, changes -> {}, history, meters))
                        .url();
            } catch (Exception e) {
                close();
                throw e;
            }
        }

        void write(String entity, byte @Nullable [] value) throws Exception {
            tracker.beginTransaction();
            tracker.send(new ProducerRecord<>(topics.state(), 0, entity.getBytes(UTF_8), value))
                    .get();
            tracker.commitTransaction();
        }
    }

    @RegisterExtension
    static final SharedStack<ConsoleOnly> STACK = SharedStack.of(ConsoleOnly::new);

    private ConsoleOnly cluster;
    private URI console;
    private ApiClient admin;

    @BeforeEach
    void logIn() throws Exception {
        cluster = STACK.get();
        console = cluster.console;
        admin = as("admin");
    }

    @Test
    @OwnStack("needs a console that has just started")
    void shouldAnswerWithWhatWasWrittenBeforeTheConsoleStarted() throws Exception {
        JsonNode van = admin.expect(200, "GET", "state/van%2F1%20%2B%25", "");
        JsonNode nearest = admin.expect(200, "GET", "state?near=13.51,52.5&limit=1", "");
        JsonNode second = admin.expect(
                200,
                "GET",
                "state?near=13.51,52.5&limit=1&after=" + nearest.path("next").asText(),
                "");
        JsonNode inDepot = admin.expect(200, "POST", "state", "{'stages':[{'references':['depot/1'],'moving':true}]}");

        assertThat(van.at("/geometry/coordinates")).hasToString("[13.4,52.5]");
        assertThat(van.at("/properties/geofences/0/since").asText()).isEqualTo("2026-05-04T10:15:00Z");
        assertThat(van.at("/properties/payloads").findValues("payload"))
                .map(JsonNode::toString)
                .containsExactly("null", "\"AAE=\"", "\"1 2\"", "{\"speed\":57}");
        assertThat(nearest.at("/features/0/properties/distance").asInt()).isEqualTo(679);
        assertThat(second.findValuesAsText("id")).containsExactly("van/1 +%");
        assertThat(inDepot.findValuesAsText("id")).containsExactly("van/1 +%");
        assertThat(cluster.meters
                        .counter("hereabouts.console.state.bad.records")
                        .count())
                .isOne();
    }

    @Test
    void shouldFollowCommittedRecordsOnly() throws Exception {
        cluster.tracker.beginTransaction();
        cluster.tracker
                .send(new ProducerRecord<>(cluster.topics.state(), 0, "bus/aborted".getBytes(UTF_8), van(1)))
                .get();
        cluster.tracker.abortTransaction();
        cluster.write("bus/1", van(1));

        await().untilAsserted(() -> admin.expect(200, "GET", "state/bus%2F1", ""));
        admin.expect(404, "GET", "state/bus%2Faborted", "");

        cluster.write("bus/1", null);

        await().untilAsserted(() -> admin.expect(404, "GET", "state/bus%2F1", ""));
    }

    @Test
    @OwnStack("leaves unread publications, which every later answer would report")
    @Tag("slow")
    void shouldPublishRequestsToForgetAndSayThatNoTrackerReadsThem() throws Exception {
        admin.expect(204, "DELETE", "state/bus%2F9", "");
        assertThat(command("--forget", "--prefix", "van/", "--limit", "9")).isEqualTo("forgot 2 entities\n");
        assertThat(command("--forget", "--prefix", "van/")).isEqualTo("forgot 2 entities\n");

        List<String> forgotten = new ArrayList<>();
        TopicReader.readAll(cluster.kafka, cluster.topics.publications(), record -> {
            assertThat(new String(record.value(), UTF_8)).contains(TrackerTopics.FORGET);
            forgotten.add(new String(record.key(), UTF_8));
        });
        String byPrefix = new String(Keys.forgetPrefix(), UTF_8);
        assertThat(forgotten).containsExactlyInAnyOrder("bus/9", "van/1 +%", "van/2", byPrefix, byPrefix);
        // The lag also counts the probe that each of the two partitions begins with.
        await().untilAsserted(
                        () -> assertThat(admin.expect(200, "GET", "state", "").path("behind"))
                                .hasToString("{\"tracker\":\"stopped\",\"records\":7}"));
        assertThat(admin.expect(404, "GET", "state/bus%2F9", "").toString()).contains("no tracker is running");
        assertThat(admin.expect(200, "GET", "history/visits", "").toString()).contains("no tracker is running");
        assertThatThrownBy(() -> command("--forget", "--prefix", "")).hasMessageContaining("--all");
    }

    @Test
    void shouldPrintTheSameOnTheCommandLine() throws Exception {
        assertThat(command("--near", "13.51,52.5", "--limit", "1"))
                .containsPattern(
                        "679 m +van/2 +13.5,52.5 +2026-05-04T10:15:00Z +depot/1 +vans +speeding +\\{\"speed\":57}")
                .contains("1 entity; ");
        assertThat(command("van/1 +%"))
                .contains("13.4,52.5 ± 5.0 m at 2026", "depot/1 of depots since 2026", "speeding at depot/1 since 2026")
                .containsPattern("topic +json at 2026.*\\R +speed +57 \\(\\d+ \\w+ ago\\)");
        assertThat(new ObjectMapper()
                        .readTree(command("--within", "ENTITY (depot/1)", "--filter", "payload.speed > 50", "--json"))
                        .findValuesAsText("id"))
                .containsExactly("van/1 +%");
        assertThat(command("--inside", "depot/1")).contains("van/2").doesNotContain("--within");
        assertThat(command("--inside", "depot/1", "--prefix", "ship/")).contains("use --within 'ENTITY (depot/1)'");
        assertThatThrownBy(() -> command("--near", "13.4")).hasMessageStartingWith("near: ");
    }

    @Test
    void shouldCountAndSelectAlarmedAndSilentEntities() throws Exception {
        List<StateAlarm> alarms = List.of(new StateAlarm("warm", null, TIME));
        cluster.write(
                "freezer/1",
                Framing.encode(new EntityState(TIME, null, false, List.of(), List.of(), List.of(), alarms)));
        await().untilAsserted(() -> admin.expect(200, "GET", "state/freezer%2F1", ""));

        JsonNode alarmed = admin.expect(200, "GET", "state?alarmed=true", "");

        assertThat(alarmed.findValuesAsText("id")).containsExactly("freezer/1", "van/1 +%", "van/2");
        assertThat(alarmed.path("totals")).hasToString("{\"silent\":2,\"alarmed\":3}");
        assertThat(command("--alarmed"))
                .contains("freezer/1", "3 entities; ", "of all entities: 2 silent, 3 with a raised alarm")
                .doesNotContain("weather/1");
        assertThat(command("--silent")).contains("van/2", "2 entities; ").doesNotContain("freezer/1");
        admin.expect(400, "GET", "state?alarmed=yes", "");

        cluster.write("freezer/1", null);
        await().untilAsserted(() -> admin.expect(404, "GET", "state/freezer%2F1", ""));
    }

    @Test
    void shouldRefuseUnknownAndRepeatedParameters() throws Exception {
        for (String path : List.of("state?offset=5", "state/van%2F2?offset=5", "state?limit=1&limit=2")) {
            assertThat(admin.expect(400, "GET", path, "").path("error").asText())
                    .matches("(offset|limit): .*");
        }
        for (String body :
                List.of("", "{}", "{'entities':[null]}", "{'entities':[{}]}", "{'entities':[],'prefix':''}")) {
            admin.expect(400, "POST", "state/forget", body);
            admin.expect(400, "POST", "state", body);
        }
    }

    @Test
    void shouldDemandThePermissions() throws Exception {
        ApiClient anonymous = new ApiClient(console, "Accept", "*/*");
        ApiClient state = as("state");
        ApiClient reader = as("world");
        for (String path : List.of("state", "state/van%2F2")) {
            anonymous.expect(401, "GET", path, "");
            reader.expect(403, "GET", path, "");
            state.expect(200, "GET", path, "");
        }
        reader.expect(403, "POST", "state", "[");
        state.expect(403, "POST", "state", "[");
        state.expect(403, "GET", "state?within=ENTITY(unknown)", "");
        state.expect(403, "GET", "state?filter=has(properties.tier)", "");
        state.expect(403, "DELETE", "state/van%2F2", "");
        state.expect(403, "POST", "state/forget", "[");
    }

    @Test
    void shouldGiveGdalWhatAnExportHas() throws Exception {
        Path export = cluster.directory.resolve("roads.geojson");
        try (var out = new GeoJsonExport(Files.newBufferedWriter(export), GeoJsonExport.Form.COLLECTION)) {
            List<PhysicalEntity> entities = new ArrayList<>();
            cluster.world.scan(entities::add);
            for (PhysicalEntity entity : entities) {
                if (entity.isA(Category.of("main road"))) {
                    out.write(entity);
                }
            }
        }
        Gdal gdal = gdalAs("world");
        String columns = "id,categories,name,late:tag";

        assertThat(gdal.csv("-select", columns, "-oo", "PAGE_SIZE=10", ogc(), "main road"))
                .hasSize(1 + 35)
                .isEqualTo(gdal.csv("-select", columns, export.toString()));
        // The box meets the bounding boxes of 21 roads, but only 16 of the roads.
        assertThat(gdal.csv(
                        "-select", columns, "-spat", "20", "5", "30", "10", "-oo", "PAGE_SIZE=10", ogc(), "main road"))
                .hasSize(1 + 16)
                .isEqualTo(gdal.csv("-select", columns, "-spat", "20", "5", "30", "10", export.toString()));
        assertThat(gdal.ogrinfo("-oo", "PAGE_SIZE=10", ogc(), "main road"))
                .contains("Feature Count: 35", "Extent: (10.000000, 0.000000) - (64.000000, 20.000000)")
                .contains("late:tag (String) = only here");
        assertThat(gdal.ogrinfo("-q", "-where", "id = 'road/12'", ogc(), "main road"))
                .containsOnlyOnce("OGRFeature")
                .contains("name (String) = Road 12");
    }

    @Test
    void shouldLetGdalCopyTheWorldIntoAGeoPackageWithoutWarnings() throws Exception {
        Gdal gdal = gdalAs("world");
        String file = cluster.directory.resolve("city.gpkg").toString();

        assertThat(gdal.ogr2ogr(
                        "-nlt",
                        "GEOMETRY",
                        "-mapFieldType",
                        "StringList=String",
                        "-oo",
                        "PAGE_SIZE=10000",
                        file,
                        ogc()))
                .isEmpty();
        assertThat(gdal.ogrinfo(file, "main road"))
                .contains("Feature Count: 35", "properties.fid (String) = r12", "properties.geom (String) = line");
    }

    @Test
    void shouldGiveGdalTheFieldsOfPayloadsAsColumns() throws Exception {
        Gdal gdal = new Gdal(Map.of(
                "GDAL_HTTP_HEADER_FILE",
                Files.writeString(
                                cluster.directory.resolve("headers"),
                                "Authorization: Bearer " + cluster.issuer.token("gis", "state") + "\n")
                        .toString()));

        assertThat(gdal.ogrinfo("-oo", "PAGE_SIZE=1", ogc(), "state"))
                .contains("id (String) = van/1 +%", "POINT (13.4 52.5)", "speed (Real) = 57", "text (String) = 1 2")
                .contains("eventTime (DateTime) = 2026/05/04 10:15:00+00", "geofences (String) = depot/1")
                .contains("wind.speed (Real) = 3.5", "alarms (String) = speeding");
        for (String time : List.of("eventTime > '2026-05-04T10:15:10'", "lastHeard > '2026/05/04 10:15:30'")) {
            assertThat(gdal.ogrinfo("-q", "-where", time, ogc(), "state"))
                    .containsOnlyOnce("OGRFeature")
                    .contains("weather/1");
        }
        assertThat(admin.send("GET", "../ogc/collections/state/items?datetime=2026-05-04T10:15:30Z/..", "")
                        .body())
                .asString(UTF_8)
                .contains("\"numberReturned\":0");
    }

    @Test
    void shouldDemandThePermissionsFromGdal() throws Exception {
        assertThat(new Gdal(Map.of()).ogrinfo(ogc())).contains("credentials with the permission read-world or");
        assertThat(gdalAs("world").ogrinfo(ogc())).contains("1: depot").doesNotContain("state");
        assertThat(gdalAs("state").ogrinfo(ogc())).contains("1: state").doesNotContain("depot");

        ApiClient anonymous = new ApiClient(console, "Accept", "*/*");
        for (String resource : List.of("", "/schema", "/items", "/items/x")) {
            assertThat(as("world")
                            .send("GET", "../ogc/collections/state" + resource, "")
                            .statusCode())
                    .isEqualTo(403);
            assertThat(as("state")
                            .send("GET", "../ogc/collections/depot" + resource, "")
                            .statusCode())
                    .isEqualTo(403);
        }
        assertThat(anonymous
                        .send("GET", "../ogc/collections/unknown", "")
                        .headers()
                        .firstValue("WWW-Authenticate")
                        .orElseThrow())
                .startsWith("Basic ");
    }

    @Test
    void shouldServeEachLinkOfTheOgcApiWithItsMediaType() throws Exception {
        Map<String, String> links = new HashMap<>();
        Deque<String> unread = new ArrayDeque<>(List.of("../ogc/", "../ogc/collections/state/items/van%2F1%20+%25"));
        while (!unread.isEmpty()) {
            String path = unread.pop();
            var response = admin.send("GET", path, "");
            assertThat(response.statusCode()).as(path).isEqualTo(200);
            if (links.containsKey(path)) {
                assertThat(response.headers().firstValue("Content-Type")).hasValue(links.get(path));
            }
            for (JsonNode link : new ObjectMapper().readTree(response.body()).findParents("href")) {
                String target = link.path("href").asText().replace(console.toString(), "../");
                if (link.has("rel")
                        && link.get("href").isTextual()
                        && links.put(target, link.path("type").asText()) == null) {
                    unread.add(target);
                }
            }
            assertThat(admin.send("GET", path + "?colour=red", "").statusCode())
                    .as(path)
                    .isEqualTo(400);
        }
        assertThat(links).containsKeys("../ogc/api", "../ogc/conformance", "../ogc/collections/depot/schema");
    }

    @Test
    void shouldAnswerHeadAsGetWithoutABody() throws Exception {
        ApiClient caller = as("state");
        Map<String, Integer> statuses = Map.of(
                "../ogc/collections/state/items", 200,
                "../ogc/collections/state/items/nope", 404,
                "../ogc/collections/depot", 403,
                "../ogc/nope", 404,
                "state?limit=1", 200,
                "state?colour=red", 400,
                "world", 403,
                "session", 200,
                "openapi.json", 200);
        for (Map.Entry<String, Integer> expected : statuses.entrySet()) {
            String path = expected.getKey();
            var get = caller.send("GET", path, "");
            var head = caller.send("HEAD", path, "");
            get.body().close();
            assertThat(List.of(get.statusCode(), head.statusCode())).as(path).containsOnly(expected.getValue());
            assertThat(head.headers().firstValue("Content-Type"))
                    .as(path)
                    .isEqualTo(get.headers().firstValue("Content-Type"));
            assertThat(head.body()).isEmpty();
        }
    }

    @Test
    void shouldAcceptTheFormatsOfJsonInTheOgcApi() throws Exception {
        assertThat(admin.send("GET", "../ogc?f=json", "").statusCode()).isEqualTo(200);
        assertThat(admin.send("GET", "../ogc/collections/state/items?f=geojson", "")
                        .statusCode())
                .isEqualTo(200);
        assertThat(refusal(400, "../ogc/collections?f=html")).isEqualTo("f: is 'html', expected json or geojson");
    }

    @Test
    void shouldRefuseUnknownAndMalformedPathsInJson() throws Exception {
        assertThat(refusal(404, "../ogc/collections/state/queryables")).endsWith("see /ogc/api");
        assertThat(refusal(400, "../ogc/collections/state/items/%ff")).contains("UTF-8");
        assertThat(refusal(400, "state/%ff")).contains("UTF-8");
    }

    private String refusal(int status, String path) throws Exception {
        var response = admin.send("GET", path, "");
        assertThat(response.statusCode()).as(path).isEqualTo(status);
        assertThat(response.headers().firstValue("Content-Type")).hasValue("application/json");
        return new ObjectMapper().readTree(response.body()).required("error").asText();
    }

    private String ogc() {
        return "OAPIF:" + console.resolve("/ogc");
    }

    private static Gdal gdalAs(String user) {
        return new Gdal(Map.of("GDAL_HTTP_USERPWD", user + ":secret"));
    }

    /** Returns a diagonal line. Only the last road has the property {@code late:tag}. */
    private static PhysicalEntity road(int number) {
        return new PhysicalEntity(
                EntityId.of("road/" + number),
                GeometryCodec.readWkt("LINESTRING (" + number + " 0, " + (number + 20) + " 20)"),
                new TreeSet<>(List.of(Category.of("main road/major"))),
                new EntityProperties(Map.of(
                        "fid",
                        "r" + number,
                        "geom",
                        "line",
                        "name",
                        "Road " + number,
                        "late:tag",
                        number == 44 ? "only here" : "")));
    }

    private static byte[] van(double lon) {
        return Framing.encode(new EntityState(
                TIME,
                new StateFix(lon, 52.5, 5f, TIME),
                false,
                List.of(
                        new StatePayload("photo", TIME, null, 0L, 0L, List.of()),
                        new StatePayload("binary", TIME, ByteBuffer.wrap(new byte[] {0, 1}), 0L, 0L, List.of()),
                        new StatePayload("text", TIME, UTF_8.encode("1 2"), 0L, 0L, List.of()),
                        new StatePayload("json", TIME, UTF_8.encode("{\"speed\": 57}"), 0L, 0L, List.of())),
                List.of(new StateGeofence("depots", "depot/1", TIME, false)),
                List.of("vans"),
                List.of(new StateAlarm("speeding", "depot/1", TIME))));
    }

    /** Runs {@code hereabouts state}, and returns its standard output. */
    private String command(String... arguments) throws Exception {
        StateCommand command = new StateCommand();
        StringWriter out = new StringWriter();
        new CommandLine(command)
                .setOut(new PrintWriter(out, true))
                .parseArgs(Stream.concat(
                                Stream.of("--console", console.toString(), "-u", "admin", "-P", "secret"),
                                Stream.of(arguments))
                        .toArray(String[]::new));
        assertThat(command.call()).isZero();
        return out.toString();
    }

    private ApiClient as(String user) throws IOException {
        return new ApiClient(console, "Authorization", HttpAuthenticator.basic(user, "secret"));
    }
}
