package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.data.SavedText;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.Ports;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class HereaboutsTest {

    /** The pattern of the version line. The version number is known only if the classes come from the jar. */
    private static final String VERSION = "(?m)^hereabouts (development build|\\d+\\.\\d+)";

    /** A free port, so that a dry run finds no world model to compare with. */
    private static final String NO_KAFKA = "--kafka=127.0.0.1:" + Ports.free();

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... args) {
        CommandLine command = Hereabouts.commandLineFor(args);
        command.setOut(new PrintWriter(out, true));
        command.setErr(new PrintWriter(err, true));
        return command.execute(args);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "nonsense|nonsense",
                "sub|--topic",
                "sub -t a/#/b|'#' at index 2",
                "sub -t a -q 3|-q is 3, expected 0, 1 or 2",
                "sub -t a --neighborhood no-such-file|--neighborhood no-such-file: cannot be read",
                "sub -t a --for soon|'soon' is not a duration",
                "pub -t a/+ -m x|'+' at index 2",
                "pub -t a|-m=TEXT",
                "pub -t a -m x --expiry 0s|--expiry is 0s, expected 1s to",
                "pub -t a -m x --expiry soon|--expiry: 'soon' is not a duration",
                "pub -t a -m x -p 99999|-p is 99999, expected 1 to 65535",
                "pub -t a -m x -k 70000|-k is 70000, expected 0 to 65535",
                "pub -t a -m x --user-property y|--user-property y: expected NAME=VALUE",
                "up --set router.threads=0|router.threads is 0",
                "world list --set world.postgis.url=x|jdbc:postgresql",
                "resolve - --set neighborhood.max-stages=0|0",
                "sink -t # --to hereabouts.publications|the sink would write to its own input",
                "sink -t # --to a/b|--to is 'a/b', expected 1 to 249 of",
                "sink -t # --to a --registry http://r|--registry needs --format avro",
                "sink -t # --to a --format avro --registry r:8081|--registry: expected a URL",
                "sink -t # --to a --format avro --registry http://u:p@ss#x@r|in a password percent-encoded",
                "sink -t # --to __consumer_offsets|is an internal topic of Kafka",
                "source --from a --mapping ../../docs/examples/kafka-readings.json --since 2999-01-01T00:00Z|in the past",
                "source|give the URL of a feed, or the URL of a broker and -t, or --from and --mapping",
                "source mqtt://a|give at least one topic filter",
                "source mqtt://a -t a/#/b|-t: ",
                "source ftp://a -t a|the URL is 'ftp://a', expected mqtt://host:port",
                "source mqtt://u:p@a -t a|the URL must not contain credentials",
                "source mqtt://a -t a --source-cafile f|need mqtts:// or wss://",
                "source https://a --source-cafile f|--source-cafile f: cannot be read",
                "source mqtt://a -t a --header-file f|--header-file is only for a feed",
                "source --id a --remove|--remove needs the URL of the feed",
                "source mqtt://a -t a --rate 1|--rate is only for a Kafka topic",
                "source --from hereabouts.dead-letters --mapping m|the source would read its own output",
                "source --from a --mapping ../../docs/examples/kafka-readings.json --since 2024-03-01|01T00:00Z",
                "replay --mapping m.json|FILE",
                "replay a.csv|a.csv: cannot be read",
                "replay a.gpx b.csv|--mapping: cannot be guessed",
                "replay a.csv --mapping no-such-file|--mapping no-such-file: cannot be read",
                "world import|give exactly one of: files, --manifest or --sql",
                "world import no-such-file|no such file",
                "world import x --osm --category a|expected one of --category, --category-property, --osm and",
                "world import x --osm-mapping no-such-file|--osm-mapping no-such-file: cannot be read",
                "world import x --category a --lon x|--lon and --lat must be given together",
                "world import x --category a --lon x --lat y --wkt z|give either --wkt, or --lon"
                        + " and --lat, or --lat-lon, or --lon-lat, but only one of them",
                "world import --manifest m --id-prefix p/|--id-prefix has no effect with --manifest",
                "world validate --manifest m --wkt w|--wkt has no effect with --manifest",
                "world import --manifest no-such-file --dry-run|cannot be read",
                "world import --sql SELECT|--sql and --from-url must be given together",
                "world import x --sql SELECT --from-url y|give exactly one of: files, --manifest or --sql",
                "world import --sql SELECT --from-url mysql://x|--from-url is 'mysql://x', expected jdbc:postgresql://",
                "world import --sql ; --from-url jdbc:postgresql://x/y|--sql: the query is empty",
                "world import x --category a --delete-missing|--delete-missing needs --yes without a terminal",
                "world delete|give exactly one of: ids, --category or --all",
                "`world delete `|entity id is empty",
                "world export --format shape|--format is 'shape', expected geojson or geojson-seq",
                "world export --category /|--category: ",
                "world validate x --manifest y|give exactly one of: files, --manifest or --sql",
                "world validate no-such-file|no such file",
                "demo --rate 0|--rate is 0",
                "up --set http.port=70000|http.port is 70000, expected 0 to 65535",
                "router --set router.threads=0|router.threads is 0",
                "edge --set mqtt.port=-1|mqtt.port is '-1'",
                "resolver --set nonsense=1|nonsense",
                "explain --client c --entity e --topic a/#|topic",
                "explain --client c --entity e --edge-http nowhere|--edge-http is 'nowhere', expected HOST:PORT",
                "doctor -p 99999|-p is 99999, expected 1 to 65535",
                "topics check --set topics.partitions=0|topics.partitions is 0",
                "topics check --set topics.partitions=many --set mqtt.prot=1|topics.partitions is 'many': ",
                "topics init --set topics.prefix=spatial/|topics.prefix is 'spatial/', expected only",
                "topics plan --edge a/b|--edge: edge id 'a/b' is not",
                "topics plan --principal alice|--principal is 'alice', expected",
                "topics check --config no-such-file|no-such-file: cannot be read",
                "overlay certificates no/name|edge id 'no/name'",
                "edge --set field.uplink=mqtt://a|need edge.mode=field",
            })
    void shouldAnswerWrongUseWithOneLineAndExitCode2(String args, String expected) {
        int code = run(args.isEmpty() ? new String[0] : args.split(" ", -1));

        assertThat(code).isEqualTo(2);
        assertThat(err.toString().strip().lines())
                .singleElement()
                .asString()
                .startsWith("hereabouts: ")
                .contains(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sensor_id,time,speed\n1,03/04/2024 08:00,50\n",
                "sensor_id,time,speed\n1,2024-03-04 08:00,50\n1,2024-03-04 08:00,70\n"
            })
    void shouldNotReplayWithAnAmbiguousGuess(String rows, @TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("readings.csv"), rows);

        assertThat(run("replay", file.toString(), "--mqtt=127.0.0.1:1")).isEqualTo(2);
        assertThat(err.toString()).contains("sensor/{/sensor_id}", "nothing was published");
    }

    @Test
    void shouldSayThatAGuessIsNotComparedOverMqtt(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("corrected.csv"), "id,time,cars\nTE1,2024-03-04T08:00Z,281\n");

        assertThat(run("replay", file.toString(), "--entity={/id}", "--mqtt=no-port"))
                .isEqualTo(2);
        assertThat(err.toString()).containsSubsequence("cannot compare the guess", "is not an address");
    }

    @Test
    void shouldNotReplayTheOwnTimeOfAFixOverMqtt(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("van.csv"), "sent,fixed,x\n1709280060,1709280000,13\n");
        Path mapping = Files.writeString(
                directory.resolve("van.yaml"),
                "{entity: van/1, to: fleet/1, time: /sent, location: {lon: /x, lat: /x, time: /fixed}}");

        assertThat(run("replay", file.toString(), "--mapping=" + mapping, "--mqtt=127.0.0.1:1"))
                .isEqualTo(2);
        assertThat(err.toString()).contains("has both time and location.time");
    }

    @Test
    void shouldPrintTheMessagesOfADryRunAndExitWith4IfARowIsRefused(@TempDir Path directory) throws Exception {
        String file = Files.writeString(directory.resolve("vans.csv"), """
                        vehicle,time,lat,lon,speed
                        7,03/04/2024 08:01,52.6,13.5,60
                        7,03/04/2024 08:00,52.5,13.4,50
                        7,never,52.5,13.4,50
                        """).toString();
        String choices = " --mqtt=127.0.0.1:1 --time-format=month-first --time-zone=Europe/Berlin";

        assertThat(run(("replay " + file + " --dry-run" + choices).split(" ", -1)))
                .isEqualTo(4);
        assertThat(out.toString().lines())
                .hasSize(3)
                .startsWith("vehicle/7 entity=vehicle/7 time=2024-03-04T07:00:00Z location=13.4,52.5"
                        + " {\"time\":\"2024-03-04T07:00:00Z\",\"speed\":50}")
                .last()
                .asString()
                .contains("nothing was published: messages 2, entities 1, bad 1");
        assertThat(run(("replay " + file + " --dry-run --allow-refused" + choices).split(" ", -1)))
                .isZero();
    }

    @Test
    void shouldExitWith1WhereNobodyListens() {
        assertThat(run("pub", "-p", "1", "-t", "a", "-m", "x")).isEqualTo(1);
        assertThat(err.toString().strip().lines()).singleElement().asString().contains("cannot connect to 127.0.0.1:1");
    }

    @Test
    void shouldNotWaitForABrokerThatIsNotThere() {
        assertThat(run("sub", "-p", "1", "-t", "a")).isEqualTo(1);
        assertThat(err.toString()).contains("cannot connect to 127.0.0.1:1");
    }

    @Test
    void shouldReadWithoutWritingAndWithoutKafka(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("world.geojson"), """
                {"type": "FeatureCollection", "features": [
                  {"type": "Feature", "id": "a", "geometry": {"type": "Point", "coordinates": [1, 2]}},
                  {"type": "Feature", "id": "b", "geometry": {"type": "Point", "coordinates": [1, 92]}}]}
                """);
        assertThat(run("world", "import", "--dry-run", NO_KAFKA, file.toString(), "--category", "k/l"))
                .isEqualTo(4);
        assertThat(out.toString().lines().map(String::strip))
                .containsExactly(
                        "1  k/l",
                        "1 entity would be imported, with the id a",
                        "at latitude 2.00, longitude 1.00",
                        "1 feature refused");
        assertThat(err.toString())
                .contains("world.geojson, feature 2 (line 3, column 3), b: coordinate 1.0 92.0 is outside")
                .contains("warning: it is unknown what the import would replace: cannot connect to Kafka");

        assertThat(run("world", "validate", file.toString())).isEqualTo(1);
        assertThat(out.toString().lines()).last().isEqualTo("1 good, 1 bad");
        assertThat(run("world", "validate", file.toString(), "--id", "none")).isEqualTo(1);
        assertThat(out.toString().lines()).last().isEqualTo("0 good, 2 bad");
    }

    @Test
    void shouldNumberFeaturesWithoutIds(@TempDir Path directory) throws Exception {
        String file = Files.writeString(directory.resolve("poles.csv"), "lon,lat\n1,2\n1,92\n3,4\n")
                .toString();
        String[] validate = {"world", "validate", "--lon=lon", "--lat=lat", file};

        assertThat(CommandResult.of(validate).err())
                .contains(
                        "poles.csv: guessed --separator , --encoding UTF-8 --number-ids --keep-ids --id-prefix pole/");
        CommandResult numbered = CommandResult.of(validate, "--number-ids", "--id-prefix=pole/");
        assertThat(numbered.out()).as(numbered.err()).contains("2 good, 1 bad");
        assertThat(numbered.err()).contains("line 3, pole/2: ");
        assertThat(CommandResult.of(validate, "--number-ids", "--id-prefix=").err())
                .contains("need a prefix");
        assertThat(CommandResult.of(validate, "--number-ids", "--id-prefix=p/", "--id=lon")
                        .err())
                .contains("not both");
        assertThat(CommandResult.of(validate, file, "--number-ids", "--id-prefix=p/")
                        .err())
                .contains("--number-ids takes one file");
    }

    @Test
    void shouldAdviseMovingForAFileWithOnlyIdsAndNames() {
        String csv = "../../docs/examples/vans.csv";

        assertThat(run("world", "import", "--dry-run", NO_KAFKA, csv)).isEqualTo(2);
        assertThat(err.toString()).contains("add --moving");
        assertThat(run("world", "import", "--dry-run", NO_KAFKA, csv, "--moving", "--id-prefix=van/", "--category=van"))
                .isZero();
    }

    @Test
    void shouldSayWhichOptionsAFormatTakes(@TempDir Path directory) throws Exception {
        String csv = Files.writeString(directory.resolve("a.csv"), "a,b\n1,2\n").toString();
        String json = Files.writeString(directory.resolve("a.json"), "{\"features\": []}")
                .toString();

        assertThat(run("world", "validate", csv)).isEqualTo(2);
        assertThat(run("world", "validate", json, "--layer=a")).isEqualTo(2);
        assertThat(err.toString())
                .contains("The columns are: a, b. Name the columns of the geometry with --lon", "a.json has no layers");
    }

    @Test
    void shouldReportWhatWasRepaired(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(
                directory.resolve("bow.csv"),
                "id;shape\nbow;POLYGON ((0 0, 1 1, 1 0, 0 1, 0 0))\nline;LINESTRING (1 1, 1 1)\n");
        String[] dryRun = {
            "world",
            "import",
            "--dry-run",
            NO_KAFKA,
            "--id",
            "id",
            "--wkt",
            "shape",
            "--separator",
            ";",
            "--category",
            "k",
            file.toString()
        };
        assertThat(run(dryRun)).isEqualTo(1);
        assertThat(out.toString()).contains("--repair may fix the geometry of 2 refused features");
        String[] repairing = Arrays.copyOf(dryRun, dryRun.length + 1);
        repairing[dryRun.length] = "--repair";
        assertThat(run(repairing)).isEqualTo(4);
        assertThat(out.toString())
                .contains("1 entity would be imported (1 repaired)", "1 feature refused")
                .containsOnlyOnce("--repair");
        assertThat(err.toString())
                .contains(
                        "bow.csv, line 2, bow: Self-intersection at 0.5 0.5",
                        "bow.csv, line 2, bow: repaired: Self-intersection at 0.5 0.5",
                        "line: ");
    }

    @Test
    void shouldWarnIfTheColumnNamesContradictLonAndLat(@TempDir Path directory) throws Exception {
        String file = Files.writeString(directory.resolve("sites.csv"), "id,lon,Latitude\na,13,52\n")
                .toString();

        assertThat(run("world", "import", "--dry-run", NO_KAFKA, file, "--lon", "lon", "--lat", "Latitude"))
                .isZero();
        assertThat(err.toString()).doesNotContain("swapped");
        assertThat(run("world", "import", "--dry-run", NO_KAFKA, file, "--lon", "Latitude", "--lat", "lon"))
                .isZero();
        assertThat(err.toString()).contains("warning: --lon Latitude and --lat lon seem to be swapped");
    }

    @Test
    void shouldReportADuplicateId(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(
                directory.resolve("poles.csv"), "id,lon,lat,is\na,1,2,old\nb,1,2,k\na,3,4,new\na,3,4,new\n");
        assertThat(run(
                        "world",
                        "import",
                        "--dry-run",
                        NO_KAFKA,
                        "--id",
                        "id",
                        "--lon",
                        "lon",
                        "--lat",
                        "lat",
                        "--category-property",
                        "is",
                        file.toString()))
                .isZero();
        assertThat(out.toString().lines().map(String::strip))
                .containsExactly(
                        "1  k",
                        "1  new",
                        "2 entities would be imported, with ids such as a",
                        "at latitude 2.00 to 4.00, longitude 1.00 to 3.00",
                        "2 features with a duplicate id; the last feature of each id is used");
        assertThat(err.toString())
                .containsOnlyOnce("duplicate id")
                .contains("poles.csv, line 4, a: duplicate id; this feature replaces the earlier one");
    }

    @Test
    void shouldSummarizeAnImportOnOneScreenAndCountEachIdOnce(@TempDir Path directory) throws Exception {
        StringBuilder rows = new StringBuilder("id,lon,lat,is\n");
        for (int i = 0; i < 3_000; i++) {
            rows.append("%d,1,%d,top%d/sub%d\n".formatted(i, i < 100 ? 99 : 2, Math.min(i % 50, 20), i % 100));
        }
        String file = Files.writeString(directory.resolve("many.csv"), rows).toString();
        String options = " --id id --lon lon --lat lat --category-property is " + file;

        assertThat(run(("world import --dry-run " + NO_KAFKA + options + " " + file).split(" ", -1)))
                .isEqualTo(4);

        assertThat((err.toString() + out).lines()).hasSizeLessThanOrEqualTo(24);
        assertThat(out.toString().lines().map(String::strip))
                .startsWith("1740  top20", "58  top0")
                .contains(
                        "...  --json lists all 100 categories",
                        "2900 entities would be imported, with ids such as 100");

        assertThat(run(("world validate" + options).split(" ", -1))).isEqualTo(1);
        assertThat(err.toString()).contains("many.csv, line 101, 99: ");
    }

    @Test
    void shouldShowHelpAndVersion() {
        assertThat(run("--help")).isZero();
        assertThat(run("sub", "--help")).isZero();
        assertThat(run("--version")).isZero();
        assertThat(out.toString())
                .contains("Usage: hereabouts", "--neighborhood")
                .containsPattern(VERSION);
    }

    @Test
    void shouldShowTheVersionAfterASubcommand() {
        assertThat(run("world", "list", "--version")).isZero();
        assertThat(out.toString()).containsPattern(VERSION);
    }

    @Test
    void shouldHaveHelpForEveryCommand() {
        List<CommandLine> commands = new ArrayList<>(List.of(Hereabouts.commandLine()));
        for (int i = 0; i < commands.size(); i++) {
            CommandLine command = commands.get(i);
            assertThat(command.getCommandSpec().optionsMap())
                    .as(command.getCommandSpec().qualifiedName())
                    .containsKey("--help");
            commands.addAll(command.getSubcommands().values());
        }
    }

    @Test
    void shouldGenerateSecretsAndReplaceThemOnlyOnRequest(@TempDir Path parent) throws Exception {
        Path file = parent.resolve("devices.passwd");
        assertThat(runWithInput("car\nbus\n", "password", "--generate=" + file)).isZero();
        assertThat(out.toString()).matches("car:[0-9a-f]{32}\nbus:[0-9a-f]{32}\n");
        List<String> first = Files.readAllLines(file);
        String[] fields = first.get(0).split("\\$", -1);
        MessageDigest sha512 = MessageDigest.getInstance("SHA-512");
        sha512.update(out.toString().substring(4, 36).getBytes(StandardCharsets.UTF_8));
        assertThat(sha512.digest(Base64.getDecoder().decode(fields[2])))
                .asBase64Encoded()
                .isEqualTo(fields[3]);

        for (String invalid : List.of("van\nbus", "van\nvan", "a:b", "")) {
            assertThat(runWithInput(invalid, "password", "--generate=" + file)).isEqualTo(2);
            assertThat(Files.readAllLines(file)).isEqualTo(first);
        }

        assertThat(runWithInput("van\nbus", "password", "--generate=" + file, "--replace"))
                .isZero();
        assertThat(Files.readAllLines(file)).hasSize(3).contains(first.get(0)).doesNotContain(first.get(1));
    }

    @ParameterizedTest
    @EnumSource(names = "WINDOWS_1252", mode = EnumSource.Mode.EXCLUDE)
    void shouldReadNamesAndAPasswordFileHoweverTheyWereSaved(SavedText saved, @TempDir Path directory)
            throws Exception {
        Path file = saved.write(directory.resolve("devices.passwd"), "jürgen:old\n");

        assertThat(runWithInput(saved.bytes("jürgen\nbus\n"), "password", "--generate=" + file, "--replace"))
                .isZero();

        assertThat(Files.readAllLines(file).stream().map(line -> line.split(":", 2)[0]))
                .containsExactly("jürgen", "bus");
    }

    @Test
    void shouldNotGuessTheEncodingOfAPassword() {
        assertThat(runWithInput(SavedText.WINDOWS_1252.bytes("£5\n"), "password"))
                .isEqualTo(2);
        assertThat(err.toString()).contains("line 1 is not UTF-8");
    }

    private int runWithInput(String input, String... arguments) {
        return runWithInput(input.getBytes(StandardCharsets.UTF_8), arguments);
    }

    private int runWithInput(byte[] input, String... arguments) {
        InputStream before = System.in;
        try {
            System.setIn(new ByteArrayInputStream(input));
            return run(arguments);
        } finally {
            System.setIn(before);
        }
    }

    @Test
    void shouldHashAPasswordThatIsNotAnArgument() {
        InputStream before = System.in;
        try {
            System.setIn(new ByteArrayInputStream("secret\nmore\n".getBytes(StandardCharsets.UTF_8)));
            assertThat(run("password")).isZero();
            assertThat(out.toString()).startsWith("$argon2id$v=19$").doesNotContain("secret");
            System.setIn(new ByteArrayInputStream(new byte[0]));
            assertThat(run("password")).isEqualTo(2);
            assertThat(err.toString()).contains("the password is empty");
            assertThat(run("password", "secret")).isEqualTo(2);
        } finally {
            System.setIn(before);
        }
    }

    @Test
    @Tag("extended")
    void shouldFailIfSubEndsBeforeItsSuback() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<Integer> code = Background.supply(
                    () -> run("sub", "-t", "a", "-p", String.valueOf(server.getLocalPort()), "--for", "2s"));
            try (Socket client = server.accept()) {
                assertThat(client.getInputStream().read()).as("CONNECT").isEqualTo(0x10);
                client.getOutputStream().write(new byte[] {0x20, 3, 0, 0, 0}); // CONNACK

                assertThat(code.get()).isEqualTo(1);
            }
        }
        assertThat(err.toString()).contains("not subscribed", "no SUBACK");
    }

    @ParameterizedTest
    @ValueSource(strings = {"edge", "up"})
    void shouldCheckTheMqttPortBeforeKafka(String command, @TempDir Path data) throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int port = taken.getLocalPort();

            assertThat(run(
                            command,
                            "--kafka",
                            "127.0.0.1:1",
                            "--set",
                            "kafka.start-timeout=1s",
                            "--set",
                            "data=" + data,
                            "--set",
                            "http.port=0",
                            "--set",
                            "mqtt.port=" + port))
                    .isEqualTo(1);
            assertThat(err.toString()).contains("cannot listen on 127.0.0.1:" + port, "set mqtt.port");
        }
    }

    @ParameterizedTest
    @CsvSource({"up,security.file", "up,rules.file", "edge,security.file"})
    void shouldListTheProblemsOfAFileByLineBeforeKafka(String command, String setting, @TempDir Path data)
            throws Exception {
        String known = setting.equals("security.file") ? "users" : "publish";
        Path file = Files.writeString(data.resolve("file.yaml"), "typo: 1\n" + known + ": 2\n");

        assertThat(run(
                        command,
                        "--kafka=127.0.0.1:1",
                        "--set=kafka.start-timeout=1s",
                        "--set=data=" + data,
                        "--set=http.port=0",
                        "--set=mqtt.port=0",
                        "--set=" + setting + "=" + file))
                .isEqualTo(1);
        assertThat(err.toString().lines())
                .satisfiesExactly(
                        line -> assertThat(line).endsWith(setting + " " + file + ": 2 problems:"),
                        line -> assertThat(line).startsWith("  line 1: typo: unknown key"),
                        line -> assertThat(line).startsWith("  line 2: " + known + ": expected a"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pub -p 1 -t a -m x",
                "sub -p 1 -t a",
                "world list --kafka 127.0.0.1:1",
                "state a --console http://127.0.0.1:1"
            })
    void shouldSuggestUpIfALocalAddressRefusesTheConnection(String command) {
        assertThat(run(command.split(" ", -1))).isEqualTo(1);
        assertThat(err.toString()).contains("'hereabouts up'");
    }

    @Test
    void shouldNameTheFailedCheckForEachCheckThatDoctorSkips() {
        assertThat(run("doctor", "--kafka", "127.0.0.1:1", "-p", "1")).isEqualTo(1);
        assertThat(out.toString().lines().filter(line -> line.startsWith("skipped")))
                .hasSizeGreaterThan(7)
                .allMatch(line -> line.endsWith("the check 'kafka' has failed"));
    }

    @Test
    void shouldSayWhatUpIsStarting(@TempDir Path data) throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(run(
                            "up",
                            "--set",
                            "data=" + data,
                            "--set",
                            "http.port=0",
                            "--set",
                            "mqtt.port=0",
                            "--set",
                            "kafka.port=" + taken.getLocalPort()))
                    .isEqualTo(1);
        }
        assertThat(err.toString()).startsWith("starting Kafka");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "world list --set world.kind=postgis"
                        + " --set world.postgis.url=jdbc:postgresql://127.0.0.1:1/a?password=hunter2",
                "world import --category a --sql x --from-url postgres://ann:hunter2@db/a",
                "world list --form-url jdbc:postgresql://db/a?password=hunter2",
                "world list world.postgis.password=hunter2",
                "world list --pasword hunter2",
                "world list --set kafka.bootstrap-servers=ann:hunter2@kafka:9092",
                "edge --set edge.mode=field --set edge.id=a --set field.uplink=tcp://edge?password=hunter2"
            })
    void shouldNotPrintSecretsInErrors(String line) {
        assertThat(run(line.split(" ", -1))).isNotZero();
        assertThat(err.toString()).startsWith("hereabouts: ").doesNotContain("hunter2");
    }
}
