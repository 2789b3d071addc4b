package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cli.console.HistoryCommand;
import io.hereabouts.cli.console.StateCommand;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TimeZone;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/**
 * Tests the tables of the history and the state on the stack of {@link HistoryApiContract}. Two detectors stand in the
 * world model, and send no location. Two lorries drive on the weekend on which Berlin's clocks go forward.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class HistoryExportContract {

    private static final String RANGE = "from=2026-03-28T00:00:00Z&to=2026-03-31T00:00:00Z";
    private static final String DETECTORS = "{'stages':[{'categories':['loop']}]}";

    private final URI console;
    private final MqttTestClient publisher;
    private final ApiClient api;

    HistoryExportContract(URI console, MqttTestClient publisher) throws IOException {
        this.console = console;
        this.publisher = publisher;
        this.api = new ApiClient(console, "Accept", "*/*");
    }

    @BeforeAll
    void record() throws Exception {
        // Earlier tests may have filled the tracker.
        api.expect(200, "POST", "state/forget", "{'prefix':''}");
        await().until(() -> get("state").findValues("lastHeard").stream().allMatch(JsonNode::isNull));
        place("loop/1", "Müllerstraße", 30);
        place("loop/2", "=1+1", 31);
        send("loop/1", "28T09:00", null, "{'cars':4,'speed':50}");
        send("loop/1", "28T09:30", null, "{'cars':0,'speed':-1}");
        send("loop/1", "28T10:00", null, "{'cars':'6'}");
        send("loop/2", "28T09:00", null, "{'cars':1,'speed':nan,'time':'noon','lane':{'id':'007'}}");
        send("loop/2", "29T09:00", null, "broken");
        send("lorry/1", "28T21:00", 1.85, "{'speed':1}");
        send("lorry/1", "28T22:00", 2.0, "{'speed':2}");
        send("lorry/1", "29T06:00", 2.0, "{'speed':3}");
        send("lorry/1", "29T07:00", 2.2, "{'speed':4}");
        send("lorry/1", "29T21:59", 2.2, "{'speed':5}");
        send("lorry/1", "29T22:00", 2.2, "{'speed':6}");
        send("lorry/1", "29T22:01", 2.2, "{'speed':7}");
        send("lorry/2", "28T09:00", 30.0, "{'speed':8}");
        send("lorry/2", "28T10:00", 30.5, "{'speed':9}");
        await().until(() -> get("history/messages?" + RANGE).path("messages").size() == 14
                && get("history/visits?" + RANGE).findValuesAsText("seconds").equals(List.of("32400"))
                && get("state?prefix=lo").path("features").size() == 4);
    }

    @AfterAll
    void removeDetectors() throws Exception {
        for (String id : List.of("loop%2F1", "loop%2F2")) {
            api.send("DELETE", "entities/" + id, "");
        }
    }

    @Test
    void shouldListTheReadingsOfFixedSensorsWithAColumnForEachField() throws Exception {
        String csv = text("history/messages?category=loop&format=csv&" + RANGE);

        assertThat(csv.lines())
                .containsExactly(
                        "entity,entityName,time,topic,lon,lat,replayed,encoding,"
                                + "cars,speed,payload.time,lane.id,payload",
                        "loop/1,Müllerstraße,2026-03-28T09:00:00Z,trips/x,,,true,json,4,50,,,",
                        "loop/1,Müllerstraße,2026-03-28T09:30:00Z,trips/x,,,true,json,0,-1,,,",
                        "loop/1,Müllerstraße,2026-03-28T10:00:00Z,trips/x,,,true,json,6,,,,",
                        "loop/2,'=1+1,2026-03-28T09:00:00Z,trips/x,,,true,json,1,,noon,007,",
                        "loop/2,'=1+1,2026-03-29T09:00:00Z,trips/x,,,true,text,,,,,broken");
        assertThat(history("messages", "--category=loop", "--format=csv")).isEqualTo(csv);
        assertThat(history("messages", "loop/1", "--fields=speed,cars", "--filter=payload.cars > 0"))
                .containsPattern("speed +cars\n.* 50 +4\n.* - +6\n2 messages");
    }

    @Test
    void shouldWriteAFileThatASpreadsheetReads(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("readings.csv");

        assertThat(history("messages", "--prefix=loop/", "--fields=cars,lane.id", "-o", file.toString()))
                .isEmpty();

        assertThat(Files.readString(file))
                .startsWith("\uFEFFentity,entityName,time (Europe/Berlin),topic,lon,lat,replayed,encoding,cars,lane.id,"
                        + "time (UTC offset)\r\n")
                .contains("loop/2,'=1+1,2026-03-28 10:00:00,trips/x,,,true,json,1,'007,1\r\n", ",2026-03-29 11:00:00,")
                .isEqualTo(text("history/messages?prefix=loop/&field=cars&field=lane.id&format=excel-csv"
                        + "&timeZone=Europe/Berlin&" + RANGE));
        assertThat(directory.toFile().list()).containsExactly("readings.csv");
    }

    @Test
    void shouldGiveASeriesARowForEachEntityAndStep() throws Exception {
        String csv = history(
                "series",
                "--category=loop",
                "--fields=cars,speed",
                "--weight=cars",
                "--by=entity",
                "--step=1h",
                "--format=csv");

        assertThat(csv.lines())
                .containsExactly(
                        "entity,entityName,time,cars.count,cars.mean,cars.min,cars.max,cars.sum,cars.weight,"
                                + "speed.count,speed.mean,speed.min,speed.max,speed.sum,speed.weight",
                        "loop/1,Müllerstraße,2026-03-28T09:00:00Z,2,2.0,0.0,4.0,4.0,2.0,1,50.0,50.0,50.0,50.0,4.0",
                        "loop/1,Müllerstraße,2026-03-28T10:00:00Z,1,6.0,6.0,6.0,6.0,1.0,,,,,,",
                        "loop/2,'=1+1,2026-03-28T09:00:00Z,1,1.0,1.0,1.0,1.0,1.0,,,,,,");
        assertThat(get("history/series?prefix=loop/&field=cars&step=86400&" + RANGE)
                        .findValuesAsText("sum"))
                .containsExactly("11.0");
        assertThat(get("history/series?entity=loop/1&field=cars&field=sped&" + RANGE)
                        .path("warnings")
                        .toString())
                .contains("did you mean 'speed'?");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"kind=sample&field=speed", "kind=level&field=speed", "kind=counter&field=speed", "kind=distance"
            })
    void shouldAgreeWithTheSeriesOfEachEntity(String measure) throws Exception {
        String series = "history/series?step=21600&timeZone=Europe/Berlin&format=csv&" + measure + "&" + RANGE;
        List<String> single = new ArrayList<>();
        for (String lorry : List.of("lorry/1", "lorry/2")) {
            text(series + "&entity=" + lorry).lines().skip(1).forEach(line -> single.add(lorry + ",," + line));
        }

        assertThat(text(series + "&prefix=lorry/&by=entity").lines().skip(1).map(line -> line.replaceFirst(",$", "")))
                .isNotEmpty()
                .containsExactlyElementsOf(single);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            prefix=loop/                          | loop/1 loop/2
            category=loop                         | loop/1 loop/2
            category=loop&prefix=loop/2           | loop/2
            within=CIRCLE+(30+1,100)              | loop/1 lorry/2
            bbox=30.9,0,32,2                      | loop/2
            within=AROUND+(loop/1,100)&prefix=lor | lorry/2
            within=ENTITY+(yard/1)                | lorry/1
            """)
    void shouldSelectTheSameEntitiesInEveryQuery(String selection, String ids) throws Exception {
        List<String> expected = List.of(ids.split(" ", -1));
        List<String> lorries =
                expected.stream().filter(id -> id.startsWith("lorry")).toList();
        String query = selection + "&" + RANGE;

        assertThat(entities("history/messages?" + query)).hasSameElementsAs(expected);
        assertThat(entities("history/series?by=entity&field=cars&field=speed&" + query))
                .hasSameElementsAs(expected);
        assertThat(entities("history/days?" + query)).hasSameElementsAs(lorries);
        for (String list : List.of("history/visits?", "events?rule=yards&")) {
            assertThat(entities(list + query).contains("lorry/1")).isEqualTo(expected.contains("lorry/1"));
        }
    }

    @Test
    void shouldSelectANeighborhoodAndTheFixedSensorsOfAnAreaAsTheStateDoes() throws Exception {
        assertThat(api.expect(200, "POST", "history/messages?" + RANGE, DETECTORS)
                        .findValuesAsText("entity"))
                .hasSameElementsAs(api.expect(200, "POST", "state", DETECTORS).findValuesAsText("id").stream()
                        .filter(id -> id.startsWith("loop"))
                        .toList());
        assertThat(api.expect(200, "POST", "history/visits?" + RANGE, DETECTORS).path("visits"))
                .isEmpty();
        assertThat(entities("history/entities?bbox=0,0,50,2&prefix=lorry/2&" + RANGE))
                .containsExactly("lorry/2");
        for (String kind : List.of("sample", "level")) {
            assertThat(get("history/series?bbox=29,0,30.1,2&field=cars&step=604800&kind=" + kind + "&" + RANGE)
                            .findValuesAsText("max"))
                    .containsExactly("6.0");
        }
        assertThat(text("history/messages?category=lopo&" + RANGE)).contains("'loop'");
        assertThat(text("history/messages?prefix=lopo&" + RANGE)).contains("prefix: no recorded entity");
    }

    @Test
    void shouldNotSelectAVehicleByItsPointInTheWorldModel() throws Exception {
        String feature = "{'type':'Feature','categories':['lorry'],'geometry':{'type':'Point','coordinates':[40,1]}}";
        assertThat(api.send("PUT", "entities/lorry/1", feature).statusCode()).isLessThan(300);
        try {
            for (String list : List.of("history/days?", "history/visits?", "history/messages?")) {
                assertThat(entities(list + "bbox=39,0,41,2&" + RANGE)).isEmpty();
            }
        } finally {
            api.send("DELETE", "entities/lorry%2F1", "");
        }
    }

    @Test
    void shouldGiveEachVehicleARowForEachLocalDay() throws Exception {
        List<String> metres = get(
                        "history/series?entity=lorry/1&kind=distance&step=86400&timeZone=Europe/Berlin&" + RANGE)
                .findValues("distance")
                .stream()
                .map(each -> String.valueOf(Math.round(each.asDouble())))
                .toList();

        assertThat(history("days", "lorry/1", "--format=excel-csv").lines().skip(1))
                .containsExactly(
                        "lorry/1,,2026-03-28," + metres.get(0)
                                + ",2026-03-28 22:00:00,2026-03-28 23:00:00,1,3600,Timber depot,1,1",
                        "lorry/1,,2026-03-29," + metres.get(1)
                                + ",2026-03-29 08:00:00,2026-03-29 23:59:00,1,28800,Timber depot,2,2",
                        "lorry/1,,2026-03-30,0,2026-03-30 00:00:00,2026-03-30 00:01:00,0,0,,2,2");
        assertThat(history("days", "--prefix=lorry/"))
                .contains("FIRST FIX", "8:00:00", "4 days from 2026-03-28T00:00:00+01:00");
    }

    @Test
    void shouldListTheFixesOfTheTrackAndTheReadingsOfTheSeries() throws Exception {
        JsonNode messages = get("history/messages?entity=lorry/1&" + RANGE);

        assertThat(messages.findValuesAsText("speed")).containsExactly("1", "2", "3", "4", "5", "6", "7");
        assertThat(get("history/messages?prefix=lorry/1&located=true&" + RANGE).findValuesAsText("time"))
                .hasSize(7)
                .isEqualTo(get("history/track/lorry%2F1?" + RANGE).findValuesAsText("time"));
        assertThat(history("track", "--prefix=lorry/")).contains("9 messages");
    }

    @ParameterizedTest
    @CsvSource({
        "history/messages?prefix=lo, messages",
        "history/messages?within=CIRCLE+(30+1%2C100), messages",
        "history/series?by=entity&field=cars&field=speed&step=21600, series",
        "history/series?prefix=lorry/&kind=level&field=speed&step=21600&timeZone=Europe/Berlin, series",
        "history/days?timeZone=Europe/Berlin, days"
    })
    void shouldListTheSameRowsInPagesOfAnySize(String query, String member) throws Exception {
        for (int limit : List.of(1, 3)) {
            List<JsonNode> paged = new ArrayList<>();
            for (String next = ""; next != null; ) {
                JsonNode page = get(query + "&" + RANGE + "&limit=" + limit + "&after=" + next);
                assertThat(page.path(member)).hasSizeLessThanOrEqualTo(limit);
                page.path(member).forEach(paged::add);
                next = page.required("next").textValue();
            }
            assertThat(paged)
                    .hasSizeGreaterThan(2)
                    .containsExactlyElementsOf(get(query + "&" + RANGE).path(member));
        }
    }

    @Test
    void shouldWriteTheStateAsCsv() throws Exception {
        String csv = text("state?prefix=lo&format=csv");

        assertThat(csv.lines().toList().getFirst())
                .startsWith("entity,entityName,lon,lat,eventTime,lastHeard,")
                .endsWith(",topics,cars,speed,x,other");
        assertThat(csv).containsPattern("loop/1,Müllerstraße,30,1,2026-03-28T10:00:00Z,.*,loop,,,,trips/x,6,-1,,\r\n");
        assertThat(run(new StateCommand(), "--prefix=lo", "--format=csv")).isEqualTo(csv);
        assertThat(run(new StateCommand(), "loop/1", "--format=excel-csv"))
                .hasLineCount(2)
                .contains(",2026-03-28 11:00:00,");
        assertThat(run(new StateCommand(), "--near=31,1", "--limit=1", "--format=csv"))
                .hasLineCount(2)
                .contains("loop/2,'=1+1,31,1,0,");
    }

    @Test
    void shouldRevealNoCategoryOrFixedPlaceWithReadHistoryAlone() throws Exception {
        ApiClient analyst = api.with("Authorization", HttpAuthenticator.basic("analyst", "secret"));

        for (String list : List.of(
                "history/messages?",
                "history/days?",
                "history/series?by=entity&field=cars&",
                "history/visits?",
                "events?")) {
            analyst.expect(403, "GET", list + "category=loop", "");
            analyst.expect(403, "POST", list, DETECTORS);
            assertThat(analyst.expect(200, "GET", list + RANGE, "").toString()).doesNotContain("Müller", "Timber");
            assertThat(analyst.expect(200, "GET", list + "bbox=29,0,32,2&" + RANGE, "")
                            .toString())
                    .contains("selects no fixed sensor")
                    .doesNotContain("loop/");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "history/messages?after=x, after",
        "history/messages?after=MDp4, after",
        "history/messages?prefix=%00, prefix",
        "history/messages?field=%00, field",
        "history/messages?bbox=1, bbox",
        "history/messages?format=excel-csv&timeZone=Berlin, timeZone",
        "history/series?field=a&by=day, by",
        "history/series?field=a&entity=a&after=x, after",
        "history/days?from=1900-01-01T00:00Z, from",
        "state?format=xml, format"
    })
    void shouldNameTheBadParameter(String path, String parameter) throws Exception {
        assertThat(api.expect(400, "GET", path, "").path("error").asText()).startsWith(parameter + ": ");
    }

    private void place(String id, String name, int lon) throws Exception {
        String feature =
                "{'type':'Feature','categories':['loop'],'properties':{'name':'%s'},'geometry':{'type':'Point','coordinates':[%d,1]}}";
        assertThat(api.send("PUT", "entities/" + id, feature.formatted(name, lon))
                        .statusCode())
                .isLessThan(300);
    }

    private void send(String entity, String time, @Nullable Double lon, String payload) {
        List<String> properties = new ArrayList<>(
                List.of("entity", entity, "event-time", "2026-03-" + time + ":00Z", "replayed", "true"));
        if (lon != null) {
            properties.addAll(List.of("location", "geo:1," + lon));
        }
        publisher.publish("trips/x", AT_LEAST_ONCE, payload.replace('\'', '"'), properties.toArray(String[]::new));
    }

    private List<String> entities(String path) throws Exception {
        return get(path).findValuesAsText("entity");
    }

    private JsonNode get(String path) throws Exception {
        return api.expect(200, "GET", path, "");
    }

    private String text(String path) throws Exception {
        return new String(api.send("GET", path, "").body().readAllBytes(), UTF_8);
    }

    private String history(String... arguments) {
        Stream<String> range = Stream.of(RANGE.split("&", -1)).map(each -> "--" + each);
        return run(
                new HistoryCommand(), Stream.concat(Stream.of(arguments), range).toArray(String[]::new));
    }

    /** Runs a command in Berlin. */
    private String run(Object command, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        TimeZone original = TimeZone.getDefault();
        TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
        try {
            int exitCode = new CommandLine(command)
                    .setOut(new PrintWriter(out, true))
                    .setErr(new PrintWriter(err, true))
                    .execute(Stream.concat(Stream.of(arguments), Stream.of("--console=" + console))
                            .toArray(String[]::new));
            assertThat(exitCode).as("%s", err).isZero();
            return out.toString();
        } finally {
            TimeZone.setDefault(original);
        }
    }
}
