package io.hereabouts.cli.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.hereabouts.cli.Hereabouts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Replays a file without a mapping, while the console's history has a row of the same entity and time as the file's
 * second row. The option {@code --tls} stops each replay just after the comparison, so that no Kafka is needed.
 */
class GuessedCorrectionTest {

    private static final String PASSED = "these options need --mqtt";
    private static final String EARLIER = row("march/TE1", true, "cars");

    private final List<String> queries = new CopyOnWriteArrayList<>();
    private String payloads = "";
    private String replays = "{'firstTime':'2024-03-01T00:00:00.000Z','lastTime':'2024-03-31T00:00:00.000Z'}";
    private String kafka = "--set=kafka.port=9092";

    @TempDir
    Path directory;

    @Test
    void shouldRefuseACorrectionThatWasSavedUnderAnotherName() throws IOException {
        assertThat(replay("corrected.csv", "cars", 200, EARLIER))
                .contains("nothing was published", "TE1 at 2024-03-01T09:00:00Z", "march/TE1", "corrected/TE1")
                .doesNotContain(PASSED);
    }

    @ParameterizedTest
    @CsvSource({"cars;remarks", "Cars"})
    void shouldRefuseACorrectionWhoseColumnsHaveChanged(String columns) throws IOException {
        assertThat(replay("march.csv", columns, 200, EARLIER))
                .contains("nothing was published", "the fields time, cars, and this guess")
                .contains("the fields time, " + columns.replace(";", ", ") + ".")
                .doesNotContain(PASSED);
    }

    @Test
    void shouldRefuseACorrectionWithARenamedColumn() throws IOException {
        assertThat(replay("march.csv", "cars;kmh", 200, row("march/TE1", true, "speed':7,'cars")))
                .contains("nothing was published", "the fields time, cars, kmh.")
                .doesNotContain(PASSED);
    }

    @Test
    void shouldAcceptRowsThatReplaceEarlierRows() throws IOException {
        assertThat(replay("march.csv", "cars", 200, row("other/TE1", true, "cars") + "," + EARLIER))
                .contains(PASSED);
        assertThat(queries).hasSize(10);
    }

    @Test
    void shouldAcceptOtherReadingsOfTheSameTime() throws IOException {
        assertThat(replay("weather.csv", "rain", 200, EARLIER)).contains(PASSED);
    }

    @Test
    void shouldAcceptOtherReadingsThatShareAColumn() throws IOException {
        assertThat(replay("rain.csv", "rain;quality", 200, row("temperature/TE1", true, "temp':7,'quality")))
                .contains(PASSED);
    }

    @Test
    void shouldOfferToKeepBothBeforeItAdvisesToReplace() throws IOException {
        assertThat(replay("no2.csv", "value", 200, row("pm10/TE1", true, "value")))
                .containsSubsequence(
                        "If these are other readings", "--mapping FILE", "If this file corrects", "pm10/TE1");
    }

    @Test
    void shouldRefuseACorrectionOfRowsThatOnlyTheStateHas() throws IOException {
        payloads = "{'topic':'march/TE1','time':'2024-03-01T19:00:00.000Z','payload':{'time':'x','cars':3}}";

        assertThat(replay("corrected.csv", "cars", 200, ""))
                .contains("nothing was published", "TE1 at 2024-03-01T19:00:00Z", "march/TE1", "corrected/TE1");
        assertThat(replay("march.csv", "cars;remarks", 200, "")).contains("nothing was published");
        assertThat(replay("march.csv", "cars", 200, "")).contains(PASSED);
        assertThat(replay("weather.csv", "rain", 200, "")).contains(PASSED);
    }

    @Test
    void shouldCompareOnlyTheFieldsOfTheNewestMessageInTheState() throws IOException {
        payloads = "{'topic':'march/TE1','time':'2024-03-01T19:00:00.000Z','payload':{'time':'x','cars':3,'vans':1},"
                + "'fieldTimes':{'vans':'2024-03-01T18:00:00.000Z'}}";

        assertThat(replay("march.csv", "cars", 200, "")).contains(PASSED);
    }

    @ParameterizedTest
    @CsvSource({"2024-03-01T07:00:00.000Z", "2024-03-30T00:00:00.000Z"})
    void shouldAcceptAnotherPeriodUnderAnotherName(String newest) throws IOException {
        payloads = "{'topic':'other/TE1','time':'" + newest + "','payload':{'time':'x','cars':3}}";

        assertThat(replay("march.csv", "cars", 200, "")).contains(PASSED);
    }

    @Test
    void shouldAcceptSomeOfTheFieldsThatTheStateMayHaveMergedFromSeveralReplays() throws IOException {
        payloads = "{'topic':'march/TE1','time':'2024-03-01T19:00:00.000Z','payload':{'time':'x','cars':3,'rain':1}}";
        assertThat(replay("march.csv", "cars", 200, "")).contains("nothing was published");

        replays += "," + replays;

        assertThat(replay("march.csv", "cars", 200, "")).contains(PASSED);
    }

    @Test
    void shouldAcceptRowsBesideLiveValuesInTheState() throws IOException {
        payloads = "{'topic':'live/TE1','time':'2024-03-01T19:00:00.000Z','payload':{'time':'x','cars':3}}";
        replays = "{'firstTime':'2024-02-01T00:00:00.000Z','lastTime':'2024-02-28T00:00:00.000Z'}";

        assertThat(replay("march.csv", "cars", 200, "")).contains(PASSED);
    }

    @Test
    void shouldAcceptRowsBesideLiveMessages() throws IOException {
        assertThat(replay("march.csv", "cars", 200, row("live/TE1", false, "cars")))
                .contains(PASSED);
    }

    @Test
    void shouldGoOnWithANoteIfTheHistoryMayNotBeRead() throws IOException {
        assertThat(replay("corrected.csv", "cars", 403, EARLIER))
                .contains("note: the rows were not compared with earlier replays", PASSED);
        assertThat(queries).hasSize(1);
    }

    @Test
    void shouldNotAskTheDefaultConsoleAboutAnotherKafka() throws IOException {
        kafka = "--set=kafka.bootstrap-servers=other.invalid:9092";

        assertThat(replay("corrected.csv", "cars", 200, EARLIER)).contains(PASSED);
        assertThat(queries).isEmpty();
    }

    private static String row(String topic, boolean isReplayed, String field) {
        return "{'topic':'%s','replayed':%s,'payload':{'time':'x','%s':381}}"
                .formatted(topic, isReplayed, field)
                .replace('\'', '"');
    }

    /** Returns the standard error of the command. */
    private String replay(String name, String columns, int status, String rows) throws IOException {
        String cells = columns.replaceAll("\\w+", "281");
        List<String> lines = new ArrayList<>(List.of("id;time;" + columns));
        IntStream.rangeClosed(8, 19).forEach(hour -> lines.add("TE1;2024-03-01T%02d:00Z;%s".formatted(hour, cells)));
        Path file = Files.write(directory.resolve(name), lines);
        HttpServer console =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", exchange -> {
                    String query = String.valueOf(exchange.getRequestURI().getQuery());
                    queries.add(query);
                    boolean isSecond = query.contains("entity=TE1") && query.contains("from=2024-03-01T09:00:00Z");
                    String json = switch (exchange.getRequestURI().getPath()) {
                        case "/api/state/TE1" -> "{'properties':{'payloads':[" + payloads + "]}}";
                        case "/api/history/replays" -> "{'replays':[" + replays + "]}";
                        default -> "{'messages':[" + (isSecond ? rows : "") + "]}";
                    };
                    byte[] body = json.replace('\'', '"').getBytes(UTF_8);
                    exchange.sendResponseHeaders(status, body.length);
                    try (exchange) {
                        exchange.getResponseBody().write(body);
                    }
                });
        console.start();
        StringWriter err = new StringWriter();
        try {
            String port = "--set=console.port=" + console.getAddress().getPort();
            int code = Hereabouts.commandLine()
                    .setErr(new PrintWriter(err))
                    .execute("replay", file.toString(), "--entity={/id}", port, kafka, "--tls");
            assertThat(code).as(err.toString()).isEqualTo(2);
        } finally {
            console.stop(0);
        }
        return err.toString();
    }
}
