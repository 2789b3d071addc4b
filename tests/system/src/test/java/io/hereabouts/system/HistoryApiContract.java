package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.cli.console.HistoryCommand;
import io.hereabouts.cli.console.StateCommand;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/**
 * Tests the history API and {@code hereabouts history} on a running stack. The stack records {@code trips/#}, and has
 * the collection {@code yards} with {@link #YARD}. Anonymous callers have all permissions, and the user {@code analyst}
 * has only {@code read-history}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class HistoryApiContract {

    static final PhysicalEntity YARD = new PhysicalEntity(
            EntityId.of("yard/1"),
            GeometryCodec.readWkt("POLYGON ((1.9 0.9, 2.1 0.9, 2.1 1.1, 1.9 1.1, 1.9 0.9))"),
            new TreeSet<>(List.of(Category.of("yard"))),
            new EntityProperties(Map.of("name", "Timber depot")));

    private static final Instant START = Instant.parse("2024-03-04T09:00:00Z");
    private static final String DAY = "to=2024-03-05T00:00:00Z";
    private static final String TRACK = "history/track/truck%2F1?" + DAY;
    private static final String IN_YARD = "{'stages':[{'references':['yard/1'],'moving':true}]}";

    private final URI console;
    private final MqttTestClient publisher;
    private final ApiClient api;

    HistoryApiContract(URI console, MqttTestClient publisher) throws IOException {
        this.console = console;
        this.publisher = publisher;
        this.api = new ApiClient(console, "Accept", "*/*");
    }

    @BeforeAll
    void replayTrips() throws Exception {
        // Earlier tests may have filled the tracker.
        api.expect(200, "POST", "state/forget", "{'prefix':''}");
        await().until(() -> get("state").findValues("lastHeard").stream().allMatch(JsonNode::isNull));
        drive("truck/1", START, 1, 2, 2, 2, 3, 4);
        drive("truck/2 +%", START.plusSeconds(3_600), 1, 2);
        await().until(() -> get("history/visits?collection=yards&" + DAY)
                .findValuesAsText("seconds")
                .equals(List.of("180", "0")));
        await().until(() -> get("state?prefix=truck").path("features").size() == 2);
        awaitRecorded();
    }

    @Test
    void shouldAnswerWithTracksVisitsEntitiesAndSeries() throws Exception {
        JsonNode track = get(TRACK);
        assertThat(track.findValuesAsText("speed")).containsExactly("0", "10", "20", "30", "40", "50");
        assertThat(track.at("/features/5/geometry/coordinates")).hasToString("[4.0,1.0]");
        assertThat(track.path("warnings")).isEmpty();
        assertThat(get(TRACK + "&simplify=10").findValuesAsText("speed")).containsExactly("0", "10", "30", "50");

        assertThat(text("history/visits?entity=truck/1&format=csv&" + DAY).lines())
                .containsExactly(
                        "entity,geofence,geofenceName,collection,entered,left,seconds,replayed,entityName",
                        "truck/1,yard/1,Timber depot,yards,2024-03-04T09:01:00Z,2024-03-04T09:04:00Z,180,true,");
        for (String within : List.of("ENTITY+(yard/1)", "AROUND+(yard/1,+50)", "CIRCLE+(2+1,+50)")) {
            assertThat(get("history/entities?within=" + within + "&" + DAY).findValuesAsText("fixes"))
                    .containsExactly("3", "1");
        }
        assertThat(get("history/series?entity=truck/1&field=speed&" + DAY).findValuesAsText("mean"))
                .containsExactly("20.0", "50.0");
        assertThat(api.expect(200, "POST", "history/series?field=speed&step=86400&" + DAY, IN_YARD)
                        .findValuesAsText("mean"))
                .containsExactly("17.5");
    }

    @Test
    void shouldAnswerWithTheStateAtAPastTime() throws Exception {
        String past = "state?prefix=truck&at=2024-03-04T";
        JsonNode inYard = get(past + "09:03:00Z&inside=yard/1&filter=payload.speed==30");
        assertThat(inYard.findValuesAsText("eventTime")).containsExactly("2024-03-04T09:03:00Z");
        assertThat(inYard.at("/features/0/properties/geofences").isNull()).isTrue();
        assertThat(get(past + "09:04:00Z&inside=yard/1").path("features")).isEmpty();
        assertThat(get(past + "10:00:00Z&max-age=3300").findValuesAsText("speed"))
                .containsExactly("50", "0");
        assertThat(get(past + "10:00:00Z&max-age=3299").findValuesAsText("speed"))
                .containsExactly("0");
        assertThat(get(past + "09:00:00Z&within=AROUND+(truck/1,+9)").findValuesAsText("id"))
                .containsExactly("truck/1");
        assertThat(api.expect(200, "POST", past + "10:01:00Z", IN_YARD).findValuesAsText("id"))
                .containsExactly("truck/2 +%");
        assertThat(get("overview?q=truck&bbox=0,0,9,9&at=2024-03-04T09:04:59Z").at("/markers/0/geometry/coordinates"))
                .hasToString("[3.0,1.0]");
        assertThat(run(new StateCommand(), new StringWriter(), Stream.of("truck/1", "--at=2024-03-04T09:02:30Z")))
                .containsPattern("speed +20 \\(30 s ago\\)\nstate +at 2024-03-04T09:02:30Z");
        assertThat(run(new StateCommand(), new StringWriter(), Stream.of("--prefix=truck", "--at=2024-03-04T10:01Z")))
                .containsPattern("EVENT TIME +SILENT")
                .doesNotContain("?")
                .contains("2 entities; at 2024-03-04T10:01:00Z");
    }

    @Test
    void shouldSayWhatAPastStateLacks() throws Exception {
        publisher.publish("unrecorded/1", AT_LEAST_ONCE, "1", "entity", "lamp/1");

        await().untilAsserted(() -> assertThat(text("state?prefix=lamp/&at=" + Instant.now()))
                .contains("no history rule records topic names such as 'unrecorded/1'"));
        assertThat(text("state?prefix=truck&at=2024-03-04T08:59:59Z"))
                .contains("the history from 2024-03-03T08:59:59Z to 2024-03-04T08:59:59.001Z was not recorded");
        assertThat(text("overview?at=2024-03-04T08:59:59Z")).contains("was not recorded");
        api.expect(404, "GET", "state/truck%2F1?at=2024-03-04T08:59:59Z", "");
        assertThat(api.expect(400, "GET", "state?at=2999-01-01T00:00Z", "").toString())
                .contains("in the future");
        assertThat(api.expect(400, "GET", "state?at=noon", "").toString()).contains("at: is 'noon'");
    }

    @Test
    void shouldAnswerWithLevelsAndCounters() throws Exception {
        String speed = "history/series?field=speed&step=86400&" + DAY;
        assertThat(text(speed + "&entity=truck/1&kind=level&maxAge=60&format=csv")
                        .lines())
                .containsExactly("time,mean,min,max,seconds", "2024-03-04T00:00:00Z,25.0,0.0,50.0,360.0");
        assertThat(get(speed + "&entity=truck/1&kind=level").path("kind").asText())
                .isEqualTo("level");
        assertThat(api.expect(200, "POST", speed + "&kind=counter", IN_YARD).findValuesAsText("increase"))
                .containsExactly("20.0");

        assertThat(history("series", "truck/1", "--field=speed", "--step=1d", "--kind=level", "--max-age=1m"))
                .containsPattern("MEAN +MIN +MAX +DURATION\n.* 25 +0 +50 +0:06:00\n");
        assertThat(history("series", "truck/1", "--field=speed", "--step=1d", "--kind=counter", "--format=csv"))
                .containsPattern("time,increase\r\n.*,50.0\r\n");
    }

    @Test
    void shouldAnswerWithDistances() throws Exception {
        String metres = get("history/series?kind=distance&step=86400&entity=truck/1&" + DAY)
                .at("/series/0/distance")
                .asText();

        assertThat(Double.parseDouble(metres)).isGreaterThan(100);
        assertThat(history("series", "truck/1", "--kind=distance", "--step=1d", "--format=csv"))
                .containsPattern("time,distance\r\n.*," + metres + "\r\n");
        assertThat(history("series", "truck/1", "--kind=distance", "--step=1d"))
                .containsPattern("DISTANCE\n.* " + Math.round(Double.parseDouble(metres)) + " m\n");
    }

    @Test
    void shouldCountAQuotedNumber() throws Exception {
        replay("garage/1", Instant.parse("2024-11-04T09:00:00Z"), 9, "{\"free\":\"400\"}");
        awaitRecorded();

        JsonNode answer = get("history/series?entity=garage/1&field=free&to=2024-11-05T00:00Z");
        assertThat(answer.at("/series/0/mean").asDouble()).isEqualTo(400);
    }

    @Test
    void shouldFilterAndWeightASeriesOfALocalDay() throws Exception {
        Instant midnight = Instant.parse("2024-10-26T22:00:00Z");
        replay("detector/1", midnight, 9, "{\"speed\":80,\"vehicles\":1}");
        replay("detector/1", midnight.plusSeconds(3_600), 9, "{\"speed\":-1,\"vehicles\":1}");
        replay("detector/1", midnight.plusSeconds(24 * 3_600), 9, "{\"speed\":10,\"vehicles\":13}");
        awaitRecorded();

        assertThat(text("history/series?entity=detector/1&field=speed&filter=payload.speed%3E0&weight=vehicles"
                                + "&step=86400&timeZone=Europe/Berlin&format=csv"
                                + "&from=2024-10-26T00:00Z&to=2024-10-29T00:00Z")
                        .lines())
                .containsExactly(
                        "time,count,mean,min,max,sum,weight", "2024-10-26T22:00:00Z,2,15.0,10.0,80.0,90.0,14.0");

        Stream<String> command = Stream.of(
                "series",
                "detector/1",
                "--field=speed",
                "--filter=payload.speed > 0",
                "--weight=vehicles",
                "--day=2024-10-27",
                "--step=1d");
        TimeZone original = TimeZone.getDefault();
        TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
        try {
            assertThat(run(new HistoryCommand(), new StringWriter(), command))
                    .containsPattern("SUM\n2024-10-27T00:00:00\\+02:00 +2 +15 +10 +80 +90\n1 step ");
        } finally {
            TimeZone.setDefault(original);
        }
    }

    @Test
    void shouldSearchTheEvents() throws Exception {
        String events = "events?rule=yards&" + DAY;
        assertThat(get(events).findValuesAsText("event")).containsExactly("enter", "exit", "enter");
        assertThat(get(events + "&perRule=1").findValuesAsText("event")).containsExactly("enter", "exit");
        assertThat(get(events + "&q=timber+exit").findValuesAsText("since")).containsExactly("2024-03-04T09:01:00Z");
        assertThat(get(events + "&since=2025-01-01T00:00:00Z").path("events")).hasSize(3);
        assertThat(get(events + "&since=2999-01-01T00:00:00Z").path("events")).isEmpty();
        assertThat(get("events").at("/recording/notRecorded")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "history/track/truck%2F1?, features",
        "history/visits?geofence=yard/1, visits",
        "history/entities?within=ENTITY+(yard/1), entities",
        "events?rule=yards, events",
        "events?entity=yard/1&q=enter, events"
    })
    void shouldListTheSameItemsInPagesAsAtOnce(String query, String member) throws Exception {
        List<JsonNode> paged = new ArrayList<>();
        for (String next = ""; next != null && paged.size() < 9; ) {
            JsonNode page = get(query + "&" + DAY + "&limit=1&after=" + next);
            paged.add(page.required(member).required(0));
            next = page.required("next").textValue();
        }
        assertThat(paged)
                .hasSizeGreaterThan(1)
                .containsExactlyElementsOf(get(query + "&" + DAY).path(member));
    }

    @Test
    void shouldExportATrackThatGdalReads(@TempDir Path directory) throws Exception {
        String gpx = text(TRACK + "&format=gpx");
        Path file = Files.writeString(directory.resolve("track.gpx"), gpx);

        assertThat(new Gdal(Map.of()).ogrinfo(file.toString(), "tracks", "track_points"))
                .contains("name (String) = truck/1", "((1 1,2 1,2 1,2 1,3 1,4 1))", "2024/03/04 09:05:00+00");
        assertThat(history("track", "truck/1", "--format=gpx")).isEqualTo(gpx);
        assertThat(history("track", "truck/1", "--format=csv")).isEqualTo(text(TRACK + "&format=csv"));
        assertThat(text(TRACK + "&format=excel-csv"))
                .startsWith("\uFEFFtime (UTC),lon,lat,")
                .contains("\n2024-03-04 09:05:00,4.0,1.0,");
    }

    @Test
    void shouldLinkAPageOfAFileToTheNext() throws Exception {
        var headers = api.send("HEAD", TRACK + "&format=csv&limit=5", "").headers();

        assertThat(headers.firstValue("History-Lag-Seconds")).isPresent();
        assertThat(headers.firstValue("Content-Disposition")).hasValue("attachment; filename=\"track-truck-1.csv\"");
        String next = headers.firstValue("Link").orElseThrow().replaceFirst("</api/(.*)>; rel=\"next\"", "$1");
        assertThat(text(next)).hasLineCount(2).contains("09:05:00Z");
    }

    @Test
    void shouldNeverCutOffATrackWithTheLargestPayloads() throws Exception {
        for (int i = 0; i < 280; i++) {
            replay(
                    "camera/1",
                    START.plusSeconds(i),
                    50,
                    "{\"image\":\"" + "a".repeat(i == 0 ? 100_000 : 65_000) + "\"}");
        }
        awaitRecorded();
        String track = "history/track/camera%2F1?" + DAY;
        String lastTwoPages = "from=" + START.plusSeconds(200);

        assertThat(get(track).findValuesAsText("encoding"))
                .hasSizeBetween(60, 70)
                .startsWith("omitted", "json");
        assertThat(text(track + "&format=gpx&" + lastTwoPages).lines())
                .filteredOn(line -> line.startsWith("<trkpt"))
                .hasSize(80);
        String csv = text(track + "&format=csv");
        assertThat(csv.length()).isGreaterThan(32 << 20);
        assertThat(csv.lines().count()).isEqualTo(281);
        assertThat(history("track", "camera/1", "--" + lastTwoPages)).contains("\n80 fixes");
    }

    @Test
    void shouldSayWhyAnAnswerIsEmpty() throws Exception {
        String series = "history/series?entity=truck/1&" + DAY + "&field=";
        assertThat(text(series + "sped")).contains("did you mean 'speed'?");
        assertThat(text(series + "speed&filter=payload.sped%3E0"))
                .contains("filter: ", "payload.sped")
                .doesNotContain("field: ");
        assertThat(text(series + "speed&weight=cars"))
                .contains("weight: ", "'cars'")
                .doesNotContain("field: ");
        assertThat(text(series + "speed&topic=other")).contains("no rule records");
        assertThat(text("history/visits?geofence=yrad/1")).contains("geofence: 'yrad/1'");
        assertThat(text("history/visits?collection=yrads")).contains("did you mean 'yards'?");
        assertThat(text("history/visits?collection=yards&entity=nobody")).doesNotContain("no recorded events");
        assertThat(text("events?rule=yrads&from=" + START)).contains("did you mean 'yards'?");
        assertThat(text("history/track/truck/1")).contains("'truck/1' is from 2024-03-04T09:05:00Z");
        assertThat(api.send("HEAD", "history/track/truk?format=gpx&" + DAY, "")
                        .headers()
                        .allValues("History-Warning")
                        .toString())
                .contains("from 2024-03-04T00:00:00Z to 2024-03-05T00:00:00Z was not recorded", "entity: 'truk'")
                .contains("or was erased", "unless it was erased");
    }

    @ParameterizedTest
    @CsvSource({
        "history/track/a?from=yesterday, from",
        "history/track/a?from=2999-01-01T00:00:00Z, from",
        "history/track/a?to=2024-03-04T10:00:00+01:00, to",
        "history/track/a?simplify=-1, simplify",
        "history/track/a?limit=0, limit",
        "history/track/a?after=x, after",
        "history/visits?format=gpx, format",
        "history/visits?collection=%00, collection",
        "history/visits?geofence=%00, geofence",
        "history/entities, within",
        "history/entities?within=here, within",
        "history/entities?within=AROUND+(5), within",
        "history/entities?within=AROUND+(truck/1%2C5), within",
        "history/series?field=a, entity",
        "history/series?entity=a, field",
        "history/series?entity=a&field=a&step=8, step",
        "history/series?entity=a&field=a&kind=gauge, kind",
        "history/series?entity=a&field=a&kind=level&maxAge=0, maxAge",
        "history/series?entity=a&field=a&kind=sample&maxAge=60, maxAge",
        "history/series?entity=a&field=a&kind=counter&weight=b, weight",
        "history/series?entity=a&field=a&kind=distance, field",
        "history/series?entity=a&field=a&timeZone=Berlin, timeZone",
        "history/series?entity=a&field=a&filter=speed, filter",
        "history/series?entity=a&field=a&filter=has(user_properties.unit), filter",
        "events?since=2h, since",
        "events?perRule=x, perRule"
    })
    void shouldNameTheBadParameter(String path, String parameter) throws Exception {
        assertThat(api.expect(400, "GET", path, "").path("error").asText()).startsWith(parameter + ": ");
    }

    @Test
    void shouldNameAnUnknownTimeZoneInTheFieldOfTheError() throws Exception {
        assertThat(api.expect(400, "GET", "history/series?entity=a&field=a&timeZone=Berlin", "")
                        .path("field")
                        .asText())
                .isEqualTo("timeZone");
    }

    @Test
    void shouldRevealNeitherTheWorldNorTheStateWithReadHistoryAlone() throws Exception {
        ApiClient analyst = api.with("Authorization", HttpAuthenticator.basic("analyst", "secret"));

        for (String path : List.of(
                "events?rule=yards",
                "history/visits?",
                "history/visits?geofence=yrad/1",
                "history/series?entity=truck/1&field=sped")) {
            assertThat(analyst.expect(200, "GET", path + "&" + DAY, "").toString())
                    .doesNotContain("Timber", "world model", "did you mean");
        }
        assertThat(analyst.expect(200, "GET", "events?q=timber", "").path("events"))
                .isEmpty();
        analyst.expect(403, "GET", "history/entities?within=ENTITY+(unknown)", "");
        analyst.expect(403, "GET", "history/entities?within=AROUND+(yard/1,5)", "");
        analyst.expect(403, "POST", "history/series?field=speed", "[");
        analyst.expect(403, "DELETE", "state/truck%2F1?history=true", "");
    }

    @Test
    void shouldPrintTheSameOnTheCommandLine(@TempDir Path directory) throws Exception {
        Path descriptor = Files.writeString(directory.resolve("yard.json"), IN_YARD.replace('\'', '"'));

        assertThat(history("visits", "--geofence=yard/1")).contains("Timber depot", " 0:03:00\n", "2 visits from ");
        assertThat(history("entities", "--within=ENTITY (yard/1)")).contains("truck/2 +%", "2 entities");
        assertThat(history("events", "truck/1", "--rule=yards")).containsSubsequence("exit", "enter", "2 events");
        assertThat(history("series", "--neighborhood=" + descriptor, "--field=speed", "--step=1d"))
                .containsPattern(" 4 +17.5 +10 +30 +70\n");
        assertThat(history("track", "truck/2 +%")).contains("2 fixes");
        assertThat(new ObjectMapper()
                        .readTree(history("track", "truck/1", "--json"))
                        .path("features"))
                .isEqualTo(get(TRACK).path("features"));

        StringWriter err = new StringWriter();
        assertThat(run(new HistoryCommand(), err, Stream.of("track", "truk", "--format=csv")))
                .hasLineCount(1);
        assertThat(err.toString()).contains("warning: entity: 'truk'");
    }

    @Test
    void shouldEraseTheHistoryOnlyOnRequest() throws Exception {
        List<String> taxis = List.of("taxi/a", "taxi/b", "taxi/c", "taxi/kept");
        taxis.forEach(taxi -> drive(taxi, Instant.parse("2024-06-01T09:00:00Z"), 1, 2, 3));
        awaitHistoryInJune(taxis);
        api.expect(200, "POST", "state/forget", "{'prefix':'taxi/'}");
        await().until(() -> get("state?prefix=taxi/").path("features").isEmpty());

        StringWriter warnings = new StringWriter();
        assertThat(run(new StateCommand(), warnings, Stream.of("taxi/a", "--forget", "--history")))
                .startsWith("forgot 0 entities");
        assertThat(warnings.toString()).contains("'taxi/a' has no latest state");
        run(new StateCommand(), new StringWriter(), Stream.of("--prefix=taxi/b", "--forget", "--history"));
        api.expect(204, "POST", "state/forget", "{'entities':['taxi/c'],'history':true}");

        awaitHistoryInJune(List.of("taxi/kept"));
    }

    private void awaitHistoryInJune(List<String> entities) {
        for (String list : List.of("history/entities?within=ENTITY+(yard/1)", "history/visits?", "events?rule=yards")) {
            await().untilAsserted(() -> assertThat(get(list + "&from=2024-06-01T00:00Z&to=2024-07-01T00:00Z")
                            .findValuesAsText("entity"))
                    .hasSameElementsAs(entities));
        }
    }

    /** Replays one fix a minute, with the speeds 0, 10, 20 and so on. The yard is at the longitude 2. */
    private void drive(String entity, Instant start, int... lons) {
        for (int i = 0; i < lons.length; i++) {
            replay(entity, start.plusSeconds(60L * i), lons[i], "{\"speed\":" + 10 * i + "}");
        }
    }

    private void replay(String entity, Instant time, int lon, String payload) {
        String[] properties = {
            "entity", entity, "location", "geo:1," + lon, "event-time", time.toString(), "replayed", "true"
        };
        publisher.publish("trips/gps", AT_LEAST_ONCE, payload, properties);
    }

    private void awaitRecorded() {
        Instant now = Instant.now();
        await().until(() -> Instant.parse(get(TRACK).at("/recording/until").asText(START.toString()))
                .isAfter(now));
    }

    private JsonNode get(String path) throws Exception {
        return api.expect(200, "GET", path, "");
    }

    private String text(String path) throws Exception {
        return new String(api.send("GET", path, "").body().readAllBytes(), UTF_8);
    }

    private String history(String... arguments) {
        return run(
                new HistoryCommand(), new StringWriter(), Stream.concat(Stream.of(arguments), Stream.of("--" + DAY)));
    }

    private String run(Object command, StringWriter err, Stream<String> arguments) {
        StringWriter out = new StringWriter();
        int exitCode = new CommandLine(command)
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(Stream.concat(arguments, Stream.of("--console=" + console))
                        .toArray(String[]::new));
        assertThat(exitCode).as("%s", err).isZero();
        return out.toString();
    }
}
