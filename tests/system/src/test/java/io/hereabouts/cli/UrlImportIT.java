package io.hereabouts.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Imports from a real HTTP server. Each URL has a key in its path and in its query. GDAL must be installed. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UrlImportIT {

    private static final String KEY = "s3cr3t";
    private static final String MILL = """
            {"type": "FeatureCollection", "features": [{"type": "Feature", "properties": {"nom": "Mill", "insee": "m1"},
             "geometry": {"type": "Point", "coordinates": [13.4, 52.5]}}]}""";

    private Path directory = Path.of("");
    private EmbeddedStack stack;
    private HttpServer server;
    private int urls;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        Map<String, String> settings =
                Map.of("data", directory.resolve("data").toString(), "kafka.port", "0", "mqtt.port", "0");
        stack = EmbeddedStack.launch(Settings.load(Optional.empty(), settings, Map.of()), new SimpleMeterRegistry());
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
    }

    @AfterAll
    void stop() {
        server.stop(0);
        stack.close();
    }

    @Test
    void shouldImportTheStationsOfGbfsWithoutOptions() throws Exception {
        String version2 = serve("station_information.json", """
                {"data": {"stations": [{"station_id": "2351", "name": "Sogn", "lat": 59.9, "lon": 10.7}]}}""");
        String version3 = serve(KEY, """
                {"data": {"stations": [
                  {"station_id": "a-1", "name": [{"text": "Gare", "language": "fr"}], "lat": 48.8, "lon": 2.3,
                   "station_area": {"type": "Polygon", "coordinates": [[[2, 48], [3, 48], [3, 49], [2, 48]]]}},
                  {"station_id": "b-2", "name": [{"text": "Pont", "language": "fr"}], "lat": 48.9, "lon": 2.4}]}}""");

        CommandResult imported = world("import", version2, version3);

        assertThat(imported.code()).as(imported.err()).isZero();
        assertThat(world("list", "--category", "station").out().lines())
                .map(line -> line.replaceAll(" +", " "))
                .containsExactly(
                        "station/2351 station Point Sogn",
                        "station/a-1 station Point Gare",
                        "station/b-2 station Point Pont");
    }

    @Test
    void shouldReadATableInTheCharacterSetThatTheServerDeclares() throws IOException {
        byte[] table = "id,lon,lat\nь,1,2\n".getBytes(Charset.forName("KOI8-R"));
        String url = serve("mills.csv", exchange -> {
            exchange.getResponseHeaders().set("Content-Type", "text/csv; charset=KOI8-R");
            exchange.sendResponseHeaders(200, table.length);
            try (OutputStream out = exchange.getResponseBody()) {
                out.write(table);
            }
        });
        Path manifest = Files.writeString(directory.resolve("declared.json"), """
                {"files": [{"file": "%s", "csv": {"lon": "lon", "lat": "lat"},
                  "id": {"property": "id"}, "category": {"constant": "mill"}}]}""".formatted(url));

        assertThat(world("import", url, "--dry-run").out()).contains("with the id ь");
        assertThat(world("import", "--manifest=" + manifest, "--dry-run").out()).contains("with the id ь");
        assertThat(world("import", url, "--encoding=ISO-8859-1", "--dry-run").out())
                .contains("with the id Ø");
    }

    @Test
    void shouldKeepTheEntitiesOfFilesAndLayersThatAreNumberedAlike() throws IOException {
        for (String name : List.of("parks.geojson", "schools.geojson", "two-layers.kml")) {
            CommandResult imported = world("import", serve(name, Files.readString(Path.of("../files", name))));
            assertThat(imported.code()).as(imported.err()).isZero();
        }

        assertThat(List.of("park", "school", "yard", "client"))
                .map(category ->
                        world("list", "--category", category).out().lines().count())
                .containsExactly(2L, 2L, 2L, 1L);
    }

    @Test
    void shouldGuessACategoryOnlyFromAPlainFileNameAndListTheColumnsIfIdsAreMissing() {
        CommandResult named = world("import", serve("mills.geojson", MILL), "--dry-run");
        CommandResult secret = world("import", serve(KEY + ".geojson", MILL), "--dry-run");
        CommandResult wrong = world("import", serve("mills", MILL), "--id", "code", "--dry-run");

        assertThat(named.out()).contains("with the id mill/1");
        assertThat(named.err()).contains("choose one with --id. The columns are: insee, nom.");
        assertThat(secret.err()).contains("give --category");
        assertThat(wrong.err()).contains("its properties are: insee, nom");
    }

    @ParameterizedTest
    @ValueSource(strings = {"csv", "geojson", "geojsonl", "gpkg", "fgb", "kml", "shp.zip"})
    @Tag("slow")
    void shouldRecognizeAGzippedFormatWithoutAnExtension(String extension) throws Exception {
        Path source = Files.writeString(directory.resolve("source.json"), MILL);
        Path file = directory.resolve("mill." + extension);
        Process ogr2ogr =
                new ProcessBuilder("ogr2ogr", "-lco", "GEOMETRY=AS_XY", file.toString(), source.toString()).start();
        assertThat(ogr2ogr.waitFor()).isZero();
        byte[] body = gzip(Files.readAllBytes(file));

        CommandResult imported = world("import", serve(KEY, 200, body, 0), "--id", "insee", "--dry-run");

        assertThat(imported.out()).as(imported.err()).contains("1 entity would be imported, with the id m1");
    }

    @ParameterizedTest
    @CsvSource({
        "csv, 200, 100, incomplete",
        "cut json, 200, 0, malformed JSON",
        "cut geojson, 200, 0, malformed",
        "html, 200, 0, HTML page",
        "vrt, 200, 0, unknown XML",
        "pdf, 200, 0, is a PDF document",
        "text, 200, 0, no format",
        "csv, 403, 0, status 403"
    })
    void shouldChangeNothingAfterABadAnswer(String content, int status, int missingBytes, String error) {
        String body = switch (content) {
            case "csv" -> "id,lon,lat\n" + repeat("%d,13.4,52.5\n");
            case "cut json" -> "{\"data\": [" + repeat("{\"id\": %d, \"lon\": 13.4, \"lat\": 52.5},");
            case "cut geojson" -> MILL.substring(0, MILL.length() - 2) + ",";
            case "html" -> "<!DOCTYPE html>\n<p>Sorry, " + KEY + " has expired,\nlog in";
            case "pdf" -> "%PDF-1.7,";
            case "vrt" -> "<OGRVRTDataSource><!-- <kml> --></OGRVRTDataSource>";
            default -> "Invalid key " + KEY + "\nTry again";
        };
        String good = serve("good.csv", "id,lon,lat\ngood,13.4,52.5\n");
        String before = world("list", "--json").out();

        CommandResult imported =
                world("import", good, serve(KEY, status, body.getBytes(UTF_8), missingBytes), "--category", "good");

        assertThat(imported.code()).isNotZero();
        assertThat(imported.err()).contains("127.0.0.1", error);
        assertThat(world("list", "--json").out()).isEqualTo(before);
    }

    @Test
    void shouldNotDeleteMissingEntitiesIfTheDownloadMayBeTruncated() throws Exception {
        String both = serve("wells.csv", "id,lon,lat\nwell/1,13.4,52.5\nwell/2,13.5,52.5\n");
        String first = "id,lon,lat\nwell/1,13.4,52.5\n";
        assertThat(world("import", both, "--id", "id", "--category", "well").code())
                .isZero();

        CommandResult refused = deleteMissingWells(serveWithoutLength(first.getBytes(UTF_8)));

        assertThat(refused.code()).isNotZero();
        assertThat(refused.err()).contains("127.0.0.1", "does not say how long its answer is");
        assertThat(world("list", "--category", "well").out()).contains("well/1", "well/2");
        assertThat(world("import", serveWithoutLength(first.getBytes(UTF_8)), "--id", "id", "--category", "well")
                        .code())
                .isZero();
        assertThat(deleteMissingWells(serveWithoutLength(gzip(first.getBytes(UTF_8))))
                        .out())
                .contains("1 of 1 missing entities deleted");
        assertThat(deleteMissingWells(serve("wells.csv", first)).out()).contains("0 of 0 missing entities deleted");
    }

    @ParameterizedTest
    @ValueSource(strings = {"geojson", "array", "csv"})
    @Tag("slow")
    void shouldImportAllPagesAsOneFile(String format) {
        String url = serve("pumps", exchange -> {
            String query = exchange.getRequestURI().getQuery();
            int page = query.startsWith("page=") ? query.charAt(5) - '0' : 0;
            if (page < 3) {
                exchange.getResponseHeaders().add("Link", "<?page=" + (page + 1) + ">; rel=next");
            }
            String item = page == 3
                    ? ""
                    : switch (format) {
                        case "geojson" -> MILL.substring(MILL.indexOf('[') + 1, MILL.lastIndexOf(']'));
                        case "array" -> "{\"lon\": 13.4, \"lat\": 52.5}";
                        default -> "13.4,52.5";
                    };
            send(
                    exchange,
                    switch (format) {
                        case "geojson" ->
                            "{\"bbox\": [1], \"features\": [" + item + "], \"type\": \"FeatureCollection\"}";
                        case "array" -> "{\"data\": {\"tags\": [], \"pumps\": [" + item + "]}}";
                        default -> "lon,lat\r\n" + item;
                    });
        });

        CommandResult imported = world("import", url, "--number-ids", "--category", "pump", "--dry-run", "--json");

        assertThat(imported.out().replace(" ", "")).as(imported.err()).contains("\"entities\":3,", "\"bad\":0,");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    "numberMatched": 2                                        | has 1 of 2 items
                    "exceededTransferLimit": true                             | exceededTransferLimit
                    "links": [{"rel": "next", "href": "?page=2"}]             | a loop
                    "links": [{"rel": "next", "href": "//localhost/s3cr3t"}]  | another host
                    "links": [{"rel": "next", "href": "?page=error"}]         | page 2 lacks the list
                    """)
    void shouldDeleteNothingUnlessTheAnswerIsWhole(String member, String error) {
        String first = MILL.replaceFirst("\\{", "{" + member + ", ");
        String url = serve(
                KEY,
                exchange -> send(exchange, exchange.getRequestURI().getQuery().contains("error") ? "{}" : first));
        world("import", serve("dams.csv", "id,lon,lat\ndam/2,13.4,52.5\n"), "--id", "id", "--category", "dam");

        CommandResult refused = world("import", url, "--id", "insee", "--category", "dam", "--delete-missing", "--yes");

        assertThat(refused.code()).isNotZero();
        assertThat(refused.err()).contains("127.0.0.1", error);
        assertThat(world("list", "--category", "dam").out()).contains("dam/2");
    }

    @ParameterizedTest
    @CsvSource({
        "resource/ab12-cd34.csv, $, 1000",
        "resource/ab12-cd34.json, $, 1000",
        "action/datastore_search, '', 100"
    })
    void shouldDeleteNoEntityBeyondTheFirstPageOfAPortal(String path, String prefix, int defaultLimit) {
        String url = serve(path, exchange -> {
            String query = exchange.getRequestURI().getQuery();
            int offset = number(query, "offset", 0);
            int limit = Math.min(1_000, number(query, "limit", defaultLimit));
            boolean isCsv = path.endsWith(".csv");
            String rows = IntStream.range(offset, Math.min(2_500, offset + limit))
                    .mapToObj(id -> isCsv
                            ? "elm/" + id + ",13.4,52.5"
                            : "{\"id\": \"elm/" + id + "\", \"lon\": 13.4, \"lat\": 52.5}")
                    .collect(Collectors.joining(isCsv ? "\n" : ","));
            String ckan = "{\"result\": {\"total\": 2500, \"limit\": " + limit + ", \"records\": [" + rows + "]}}";
            send(exchange, isCsv ? "id,lon,lat\n" + rows : prefix.isEmpty() ? ckan : "[" + rows + "]");
        });
        world("import", serve("elms.csv", "id,lon,lat\nelm/2499,13.4,52.5\n"), "--id", "id", "--category", "elm");

        CommandResult limited = world(
                "import", url + "&" + prefix + "limit=5", "--id=id", "--category=elm", "--delete-missing", "--yes");
        CommandResult whole = world("import", url, "--id=id", "--category=elm", "--delete-missing", "--yes", "--json");

        assertThat(limited.code()).isNotZero();
        assertThat(limited.err()).contains("limit of 5", "--delete-missing");
        assertThat(whole.out().replace(" ", "")).as(whole.err()).contains("\"entities\":2500,", "\"deleted\":0");
    }

    @Test
    void shouldReadATableBelowATitleInTheDeclaredCharacterSetAndPrintNoControlCharacter() {
        String url = serve("sites", exchange -> {
            exchange.getResponseHeaders().add("Content-Type", "text/csv; charset=ISO-8859-2");
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                String table = "Lista\nnazwa\u001b;lon;lat;id\na;19,4;51,7;Śródmieście\nb;19,5;51,8;Bałuty\n";
                exchange.getResponseBody().write(table.getBytes(Charset.forName("ISO-8859-2")));
            }
        });

        CommandResult imported = world("import", url, "--id", "id", "--category", "site", "--dry-run");
        CommandResult wrong = world("import", url, "--id", "code", "--category", "site", "--dry-run");

        assertThat(imported.out()).as(imported.err()).contains("Śródmieście");
        assertThat(wrong.err()).contains("nazwa").doesNotContain("\u001b");
    }

    private static int number(String query, String name, int absent) {
        return query.contains(name + "=")
                ? Integer.parseInt(query.replaceFirst(".*" + name + "=(\\d+).*", "$1"))
                : absent;
    }

    @Test
    void shouldWarnOfAnIncompleteAnswerAndImportIt() {
        String url = serve("mills.json", MILL.replaceFirst("\\{", "{\"numberMatched\": 2, "));

        CommandResult imported = world("import", url, "--dry-run");

        assertThat(imported.out()).contains("1 entity would be imported");
        assertThat(imported.err()).containsPattern("warning: .* incomplete: it has 1 of 2 items");
    }

    private static void send(HttpExchange exchange, String body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    private CommandResult deleteMissingWells(String url) {
        return world("import", url, "--id", "id", "--category", "well", "--delete-missing", "--yes");
    }

    @Test
    @Tag("slow")
    void shouldDeleteTheDownloadOfAKilledCommandWithTheNextDownload(@TempDir Path temporary) throws Exception {
        List<String> options = List.of("-Djava.io.tmpdir=" + temporary);
        String endless = serve("mills", exchange -> exchange.sendResponseHeaders(200, 0));
        try (ChildProcess killed =
                Launcher.command("world", "validate", endless).options(options).start()) {
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(temporary).isDirectoryRecursivelyContaining("glob:**/part0"));
            killed.kill();
        }

        try (ChildProcess next = Launcher.command("world", "validate", serve("mills", MILL), "--category", "mill")
                .options(options)
                .start()) {
            assertThat(next.awaitExit(Duration.ofMinutes(1))).isZero();
        }

        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    void shouldImportTheUrlsOfAManifest() throws Exception {
        String manifest = "{\"files\": [{\"file\": \"%s\", \"id\": {\"property\": \"insee\"},"
                + " \"category\": {\"constant\": \"mill\"}}]}";
        Path good = Files.writeString(directory.resolve("good.json"), manifest.replace("%s", serve(KEY, MILL)));
        Path bad = Files.writeString(directory.resolve("bad.json"), manifest.replace("%s", serve(KEY, "<html>")));

        assertThat(world("import", "--manifest", good.toString(), "--dry-run").out())
                .contains("with the id m1");
        assertThat(world("import", "--manifest", bad.toString()).err()).contains("files[0].file", "HTML page");
        assertThat(world("import", "--manifest", serve(KEY, "{}")).err()).contains("takes a file");
    }

    @Test
    void shouldSendHeaderFieldsAndShowTheProgressOfASlowDownload() throws Exception {
        Path headers = Files.writeString(directory.resolve("key.txt"), "X-Key: " + KEY + "\n");
        StringWriter err = new StringWriter();
        String url = serve(KEY, exchange -> {
            exchange.sendResponseHeaders(KEY.equals(exchange.getRequestHeaders().getFirst("X-Key")) ? 200 : 401, 0);
            try (OutputStream body = exchange.getResponseBody()) {
                body.write(" ".repeat(100).getBytes(UTF_8));
                body.flush();
                await().atMost(Duration.ofSeconds(25))
                        .until(() -> err.toString().contains("download: 0 MiB"));
                body.write(MILL.getBytes(UTF_8));
            }
        });

        CommandResult checked = CommandResult.of(
                new StringWriter(),
                err,
                "world",
                "validate",
                url,
                "--category",
                "mill",
                "--header-file",
                headers.toString());

        assertThat(checked.out()).as(checked.err()).contains("1 good, 0 bad");
    }

    private static String repeat(String format) {
        return IntStream.range(0, 1_000).mapToObj(format::formatted).collect(Collectors.joining());
    }

    private static byte[] gzip(byte[] content) throws IOException {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream gzip = new GZIPOutputStream(compressed)) {
            gzip.write(content);
        }
        return compressed.toByteArray();
    }

    /** Answers one request, and marks the end of the body by closing the connection, which the JDK's server cannot. */
    private static String serveWithoutLength(byte[] body) throws IOException {
        ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        new Thread(() -> {
                    try (listener;
                            Socket socket = listener.accept()) {
                        BufferedReader request =
                                new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
                        while (!request.readLine().isEmpty()) {
                            // Closing a socket with unread bytes would reset the connection.
                        }
                        socket.getOutputStream().write("HTTP/1.0 200 OK\r\n\r\n".getBytes(UTF_8));
                        socket.getOutputStream().write(body);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                })
                .start();
        return "http://127.0.0.1:" + listener.getLocalPort() + "/wells.csv";
    }

    private String serve(String name, String body) {
        return serve(name, 200, body.getBytes(UTF_8), 0);
    }

    private String serve(String name, int status, byte[] body, int missingBytes) {
        return serve(name, exchange -> {
            exchange.sendResponseHeaders(status, body.length + missingBytes);
            try (OutputStream out = exchange.getResponseBody()) {
                out.write(body);
                out.flush();
            }
        });
    }

    private String serve(String name, HttpHandler handler) {
        urls++;
        String path = "/" + urls + "/" + KEY + "/" + name;
        server.createContext(path, handler);
        return "http://127.0.0.1:" + server.getAddress().getPort() + path + "?key=" + KEY;
    }

    /** Runs a command, and checks that it shows no key. Errors name the temporary file, which GDAL gets too. */
    private CommandResult world(String command, String... arguments) {
        String[] first = {"world", command, "--kafka", stack.kafkaServers()};
        CommandResult result = CommandResult.of(first, arguments);
        assertThat(result.out() + result.err()).doesNotContain(KEY);
        return result;
    }
}
