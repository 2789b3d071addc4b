package io.hereabouts.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.console.Console;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.ChangeSetHeader;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.feed.EntitiesTopic;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Model.OptionSpec;

/** Runs the commands that import, change and query the world model in sequence, as a user would. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class WorldCommandsIT {

    private static final String NO_CONSOLE = "--set=console.port=0";

    private Path directory = Path.of("");
    private EmbeddedStack stack;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        SampleWorld.write(directory);
        Map<String, String> settings = Map.of(
                "data", directory.resolve("data").toString(), "kafka.port", "0", "mqtt.port", "0", "console.port", "0");
        stack = EmbeddedStack.launch(Settings.load(Optional.empty(), settings, Map.of()), new SimpleMeterRegistry());
    }

    @AfterAll
    void stop() {
        stack.close();
    }

    @Test
    @Order(20)
    void shouldImportWhatIsGoodAndReportWhatIsNot() throws Exception {
        CommandResult imported =
                kafka("world", "import", path("world.geojson"), "--category-property", "kind", "--json");

        assertThat(imported.code()).as(imported.err()).isEqualTo(4);
        JsonNode summary = imported.json();
        assertThat(summary.path("entities").asInt()).isEqualTo(3);
        assertThat(summary.path("bad").asInt()).isEqualTo(1);
        assertThat(imported.err()).contains("Self-intersection", "--allow-refused");
        CommandResult allowed =
                kafka("world", "import", path("world.geojson"), "--category-property", "kind", "--allow-refused");
        assertThat(allowed.code()).as(allowed.err()).isZero();
        assertThat(allowed.out()).contains("0 new, 0 changed, 3 unchanged", "1 feature refused");

        assertThat(kafka("world", "list", "--json").json().path("detector").asInt())
                .isEqualTo(2);
        assertThat(kafka("world", "list", "--category", "zone").out()).contains("z1");
        assertThat(kafka("world", "list", "--category", "zones").err())
                .contains("warning: no entity has the category 'zones' (did you mean 'zone'?)");
        assertThat(kafka("world", "import", path("none.geojson"), "--category", "a")
                        .code())
                .isEqualTo(2);
    }

    @Test
    @Order(21)
    void shouldDeleteWhatIsNoLongerInTheSource() throws Exception {
        Path full = poles("pole/", "1", "2", "3");
        Path less = poles("pole/", "2");
        assertThat(kafka("world", "import", full.toString(), "--category", "pole")
                        .code())
                .isZero();
        CommandResult preview = kafka(
                "world",
                "import",
                less.toString(),
                "--category",
                "mast",
                "--id-prefix",
                "pole/",
                "--id",
                "n",
                "--delete-missing",
                "--dry-run",
                "--json");
        assertThat(preview.code()).as(preview.err()).isZero();
        assertThat(preview.err()).contains("2 entities of this source no longer in the input: pole/1, pole/3");
        assertThat(preview.json().path("missing").asInt()).isEqualTo(2);
        assertThat(preview.json().path("deleted").asInt()).isZero();
        assertThat(kafka("world", "list", "--category", "pole").out().lines()).hasSize(3);

        StackSettings settings = Settings.load(Optional.empty(), Map.of(), Map.of());
        try (WorldSource world = WorldSource.open(settings, stack.wiring(), Duration.ofSeconds(60))) {
            long before = world.world().version();
            CommandResult deleted = kafka(
                    "world",
                    "import",
                    less.toString(),
                    "--category",
                    "mast",
                    "--id-prefix",
                    "pole/",
                    "--id",
                    "n",
                    "--replace-other-categories",
                    "--delete-missing",
                    "--yes");
            assertThat(deleted.code()).as(deleted.err()).isZero();
            assertThat(deleted.out()).contains("2 of 2 missing entities deleted");
            assertThat(world.world().awaitChanges(before, Duration.ofSeconds(60)))
                    .as("one version")
                    .extracting(WorldChange::size)
                    .containsExactly(3);
        }
        assertThat(kafka("world", "list", "--category", "pole").out()).isEmpty();
        assertThat(kafka("world", "list", "--category", "mast").out()).contains("pole/2");
        assertThat(kafka("world", "list", "--json").json().path("detector").asInt())
                .isEqualTo(2);

        // Without an id prefix, the categories determine which entities count as missing.
        assertThat(kafka(
                                "world",
                                "import",
                                poles("x", "9").toString(),
                                "--category",
                                "mast",
                                "--delete-missing",
                                "--yes")
                        .out())
                .contains("1 of 1 missing entities deleted");
    }

    @Test
    @Order(21)
    void shouldNeitherImportNorDeleteIfOgr2ogrFailsMidway() throws Exception {
        String utm = """
                {"type": "FeatureCollection", "crs": {"type": "name", "properties": {"name": "EPSG:23033"}},
                 "features": [
                  {"type": "Feature", "geometry": {"type": "Point", "coordinates": [390000, 5820000]}},
                  {"type": "Feature", "geometry": {"type": "Point", "coordinates": [%s, 5820000]}},
                  {"type": "Feature", "geometry": {"type": "Point", "coordinates": [392000, 5820000]}}]}""";
        Path file = Files.writeString(directory.resolve("wells.geojson"), utm.formatted("391000"));
        String[] wells = {"world", "import", file.toString(), "--number-ids", "--id-prefix=well/", "--delete-missing"};
        String servers = "--kafka=" + stack.kafkaServers();
        assertThat(CommandResult.of(wells, "--yes", "--category=well/old", servers)
                        .code())
                .isZero();

        Files.writeString(file, utm.formatted("1e30"));
        assertUsage(CommandResult.of(wells, "--yes", "--category=well/new", servers), "GDAL cannot read it: ");

        assertThat(kafka("world", "list", "--category", "well").out().lines())
                .containsExactly("well/1  well/old  Point", "well/2  well/old  Point", "well/3  well/old  Point");
    }

    @Test
    @Order(21)
    void shouldReplaceEntitiesOfAnotherCategoryOnlyAfterConfirmation() throws Exception {
        String schools = "1,Oak School,5,5\n2,Elm School,6,6\n3,Ash School,7,7\n";
        assertThat(importPlaces("1,Oak Park,1,1\n2,Elm Park,2,2\n", "--category=park")
                        .out())
                .contains("2 new, 0 changed, 0 unchanged");

        CommandResult preview = importPlaces(schools, "--category=school", "--dry-run");
        assertThat(preview.code()).as(preview.err()).isZero();
        assertThat(preview.out())
                .contains("1 new, 2 changed, 0 unchanged", "place/1 \"Oak Park\" (park, becomes school)")
                .contains("--replace-other-categories");
        assertUsage(importPlaces(schools, "--category=school"), "2 entities of another category would be replaced");
        assertUsage(
                importPlaces(schools, "--category=school", "--delete-missing", "--yes"), "--replace-other-categories");
        assertThat(kafka("world", "list").out()).contains("park").doesNotContain("school");

        assertThat(importPlaces(schools, "--category=school", "--replace-other-categories")
                        .code())
                .isZero();
        assertThat(importPlaces(schools.replace("7,7", "8,8"), "--category=school", "--dry-run")
                        .out())
                .contains("0 new, 1 changed, 2 unchanged", "place/3 \"Ash School\"");

        // The refused row keeps its entity, and the deleted entity is new when it returns.
        CommandResult refused = importPlaces(
                "1,Oak School,5,5\n2,Elm School,6,north\n", "--category=school", "--delete-missing", "--yes");
        assertThat(refused.code()).as(refused.err()).isEqualTo(4);
        assertThat(importPlaces(schools, "--category=school").out()).contains("1 new, 0 changed, 2 unchanged");
    }

    @Test
    @Order(21)
    void shouldKeepIdsThatWereStoredAsTheTableSpellsThem() throws Exception {
        // The id of a feature stays as it is written, as that of a row did in version 4.2.0.
        Path stored = Files.writeString(directory.resolve("locks.geojson"), """
                {"type": "Feature", "id": "12.0", "geometry": {"type": "Point", "coordinates": [1, 1]}}
                {"type": "Feature", "id": " L7", "geometry": {"type": "Point", "coordinates": [2, 2]}}
                {"type": "Feature", "id": "9.0", "geometry": {"type": "Point", "coordinates": [3, 3]}}""");
        Path table = Files.writeString(directory.resolve("locks.csv"), "id,lon,lat\n12.0,1,1\n L7,5,5\n9.0,3,north\n");
        String[] locks = {"world", "import", "--id-prefix=lock-", "--category=lock", "--kafka=" + stack.kafkaServers()};
        assertThat(CommandResult.of(locks, stored.toString()).out()).contains("3 new");

        CommandResult again = CommandResult.of(locks, table.toString(), "--id=id", "--delete-missing", "--yes");

        assertThat(again.out()).as(again.err()).contains("0 new, 1 changed, 1 unchanged", "0 of 0 missing");
        assertThat(kafka("world", "list", "--category=lock").out().lines().map(line -> line.split("  ", 2)[0]))
                .containsExactly("lock- L7", "lock-12.0", "lock-9.0");
    }

    @Test
    @Order(21)
    void shouldWriteNothingIfAFileCannotBeReadToItsEnd() throws Exception {
        String feature = Files.readString(poles("cut/", "1"));
        Path file = Files.writeString(
                directory.resolve("cut.geojson"),
                "{\"type\": \"FeatureCollection\", \"features\": [" + (feature + ",").repeat(20_000));

        assertUsage(kafka("world", "import", file.toString(), "--category", "cut"), "cut.geojson");

        assertThat(kafka("world", "list", "--category", "cut").out()).isEmpty();
    }

    @Test
    @Order(21)
    void shouldKeepTheIdsOfTheFoldersOfACorrectedMap() throws Exception {
        String mark = "<Placemark><name>%s</name><Point><coordinates>%d,48</coordinates></Point></Placemark>";
        String east = mark.formatted("East gate", 11);
        String kml = "<kml xmlns='http://www.opengis.net/kml/2.2'><Document><Folder><name>Yards</name>" + east
                + mark.formatted("West gate", 12) + "</Folder><Folder><name>Clients</name>"
                + mark.formatted("Old mill", 13) + "</Folder></Document></kml>";
        Files.writeString(directory.resolve("route.kml"), kml);
        Files.writeString(directory.resolve("route (1).kml"), kml.replace(east, ""));

        assertThat(kafka("world", "import", path("route.kml")).out()).contains("2  yard", "1  client", "3 new");
        CommandResult corrected = kafka("world", "import", path("route (1).kml"), "--delete-missing", "--yes");

        assertThat(corrected.out()).as(corrected.err()).contains("0 new, 0 changed, 2 unchanged");
        assertThat(corrected.err()).contains("no longer in the input: yard/1");
    }

    private CommandResult importPlaces(String rows, String... options) throws Exception {
        Path file = Files.writeString(directory.resolve("places.csv"), "id,name,lon,lat\n" + rows);
        String command = "world import --id=id --id-prefix=place/ --lon=lon --lat=lat --kafka=" + stack.kafkaServers();
        return CommandResult.of((command + " " + file).split(" ", -1), options);
    }

    @Test
    @Order(22)
    void shouldCheckCountAndExportTheWorld() throws Exception {
        CommandResult valid = kafka("world", "validate", "--json");
        assertThat(valid.code()).as(valid.out() + valid.err()).isZero();
        JsonNode stats = kafka("world", "stats", "--json").json();
        assertThat(valid.json().path("good").asLong())
                .isPositive()
                .isEqualTo(stats.path("entities").asLong());
        assertThat(stats.path("byCategory").path("detector").asInt()).isEqualTo(2);
        assertThat(stats.path("byGeometryType").path("Polygon").asInt()).isEqualTo(1);
        assertThat(kafka("world", "stats").out()).contains(" entities, ", " bounding box (west, south, east, north) ");

        assertThat(kafka("world", "list", "--category", "detector", "--json").out())
                .contains("\"properties\":{\"kind\":\"detector\"}");

        Path file = directory.resolve("export.geojson.gz");
        assertThat(kafka("world", "export", "-o", file.toString()).code()).isZero();
        String exported = kafka("world", "export", "--format", "geojson-seq").out();
        assertThat(kafka("world", "export", "--category", "detector").out())
                .containsSubsequence("\"id\":\"d1\"", "\"id\":\"d2\"")
                .doesNotContain("z1");
        CommandResult again = kafka(
                "world", "import", file.toString(), "--category-property", "categories", "--delete-missing", "--yes");
        assertThat(again.code()).as(again.err()).isZero();
        assertThat(again.out()).contains("0 of 0 missing entities deleted");
        assertThat(kafka("world", "export", "--format", "geojson-seq").out())
                .isNotEmpty()
                .isEqualTo(exported);
    }

    @Test
    @Order(23)
    void shouldFailToExportWhereNothingCanBeWritten() {
        PrintWriter closed = new PrintWriter(new StringWriter());
        closed.close();
        StringWriter err = new StringWriter();
        int code = Hereabouts.commandLine()
                .setOut(closed)
                .setErr(new PrintWriter(err, true))
                .execute("world", "export", "--kafka", stack.kafkaServers());
        assertThat(code).isEqualTo(1);
        assertThat(err.toString()).contains("standard output cannot be written").doesNotContain("exported");
    }

    @Test
    @Order(23)
    void shouldDeleteAllThatIsNamedOrNothing() throws Exception {
        kafka("world", "import", poles("mast/", "1", "2", "3").toString(), "--category", "tall");
        String file = Files.writeString(directory.resolve("ids.txt"), "mast/1\nmast/2\n")
                .toString();

        assertUsage(
                kafka("world", "delete", "mast/9", "mast/1", "mast/8"),
                "nothing is deleted, because the world does not have mast/8, mast/9");
        assertThat(kafka("world", "delete", "mast/1", "--dry-run").out()).contains("1 entity would be deleted");
        assertThat(kafka("world", "list", "--category", "tall").out().lines()).hasSize(3);

        CommandResult deleted = kafka("world", "delete", "@" + file, "mast/3", "--json");
        assertThat(deleted.code()).as(deleted.err()).isZero();
        assertThat(deleted.json().path("entities").asInt()).isEqualTo(3);
        assertThat(kafka("world", "list", "--category", "tall").out()).isEmpty();
    }

    @Test
    @Order(70)
    void shouldDeleteACategoryAndThenAllAfterAPreview() throws Exception {
        kafka("world", "import", poles("oak/", "1", "2").toString(), "--category", "tree/oak");
        kafka("world", "import", poles("top/", "1").toString(), "--category", "treetop");

        CommandResult preview = kafka("world", "delete", "--category", "tree", "--dry-run");
        assertThat(preview.err().lines()).containsExactly("        2  tree/oak", "2 entities: oak/1, oak/2");
        assertThat(preview.out()).contains("2 entities would be deleted");
        assertUsage(kafka("world", "delete", "--category", "tree"), "--category needs --yes");
        assertUsage(kafka("world", "delete", "--all"), "--all needs --yes");
        assertUsage(
                kafka("world", "delete", "oak/1", "--all", "--yes"), "give exactly one of: ids, --category or --all");
        assertUsage(kafka("world", "delete", "--yes"), "give exactly one of: ids, --category or --all");
        assertUsage(kafka("world", "delete", "--category", "trees", "--yes"), "no entity has the category trees");

        assertThat(kafka("world", "delete", "--category", "tree", "--yes").out())
                .contains("2 entities deleted");
        assertThat(kafka("world", "list").out()).contains("treetop").doesNotContain("tree/oak");

        assertThat(kafka("world", "delete", "--all", "--yes").code()).isZero();
        assertThat(kafka("world", "stats", "--json").json().path("entities").asInt(-1))
                .isZero();
        assertThat(kafka("world", "delete", "--all", "--yes").out()).startsWith("0 entities deleted");
    }

    private Path poles(String prefix, String... numbers) throws Exception {
        StringBuilder lines = new StringBuilder();
        for (String number : numbers) {
            lines.append("{\"type\": \"Feature\", \"id\": \"" + prefix + number + "\", \"properties\": {\"n\": "
                    + number + "}, \"geometry\": {\"type\": \"Point\", \"coordinates\": [10, " + number + "]}}\n");
        }
        return Files.writeString(directory.resolve("poles" + numbers.length + prefix.length() + ".geojson"), lines);
    }

    @Test
    @Order(30)
    void shouldResolve() throws Exception {
        assertThat(resolve(NO_CONSOLE, "near.json").out()).contains("stage 0: 1 entity, selected", "  d1");
        assertThat(resolve(NO_CONSOLE, "near.json", "--json")
                        .json()
                        .path("selected")
                        .toString())
                .isEqualTo("[\"d1\"]");
        JsonNode geoJson = resolve(NO_CONSOLE, "near.json", "--geojson").json();
        assertThat(geoJson.path("features").path(0).path("id").asText()).isEqualTo("d1");
        assertThat(geoJson.at("/features/0/properties/kind").asText()).isEqualTo("detector");

        CommandResult unknown = resolve(NO_CONSOLE, "unknown.json");
        assertThat(unknown.code()).isEqualTo(2);
        assertThat(unknown.err()).contains("$.stages[0].references", "z9");
    }

    @Test
    @Order(61)
    void shouldPrintTheSameWhenTheConsoleResolves() throws Exception {
        Files.writeString(directory.resolve("typo.json"), "{\"stages\": [{\"categories\": [\"zones\", \"roads\"]}]}");
        Files.writeString(
                directory.resolve("moving.json"),
                Files.readString(directory.resolve("near.json")).replace("\"where\"", "\"moving\": true, \"where\""));
        String town = Path.of("../../docs/examples/neighborhoods/parking-at-through-roads.json")
                .toAbsolutePath()
                .toString();
        EntitiesTopic topic =
                new EntitiesTopic(stack.wiring().kafka(), stack.wiring().topics());
        long version = resolve(NO_CONSOLE, "near.json", "--json")
                .json()
                .path("worldVersion")
                .asLong();
        assertThat(topic.lastVersion()).isEqualTo(version);
        try (Console console = stack.startConsole(new SimpleMeterRegistry())) {
            String address = "--console=http://127.0.0.1:" + console.port();
            String world = topic.id() + ":" + version;
            Awaitility.await().until(() -> statusOfResolve(console, world) == 200);
            assertThat(statusOfResolve(console, topic.id() + ":" + (version + 1)))
                    .isEqualTo(409);
            assertThat(statusOfResolve(console, "other:0")).isEqualTo(409);
            assertThat(statusOfResolve(console, "other")).isEqualTo(400);

            for (List<String> arguments : List.of(
                    List.of(town),
                    List.of(town, "--json"),
                    List.of(town, "--geojson"),
                    List.of("moving.json"),
                    List.of("typo.json"))) {
                String[] options = arguments.stream().skip(1).toArray(String[]::new);
                assertThat(resolve(address, arguments.getFirst(), options))
                        .isEqualTo(resolve(NO_CONSOLE, arguments.getFirst(), options));
            }
            String guessed = "--set=console.port=" + console.port();
            assertThat(resolve(guessed, "unknown.json")).isEqualTo(resolve(NO_CONSOLE, "unknown.json"));
            // The limit applies only where the command resolves by itself, so this result comes from the console.
            String limit = "--set=neighborhood.max-entities=1";
            assertThat(resolve(address, town, limit).out()).contains("parking/1", "parking/2");
            assertThat(resolve(NO_CONSOLE, town, limit).err()).contains("the limit is 1");

            String otherSystem = "--set=topics.prefix=other.";
            assertThat(kafka("topics", "init", otherSystem, "--set=topics.partitions=1")
                            .code())
                    .isZero();
            assertThat(resolve(address, "near.json", otherSystem).err())
                    .contains("the console belongs to another system", "z1");
        }
    }

    @Test
    @Order(62)
    void shouldExportOnlyTheLastVersionOfEachEntity() throws Exception {
        kafka("world", "import", poles("flag/", "1", "2", "3").toString(), "--category", "raised");
        kafka("world", "import", poles("flag/", "2").toString(), "--category", "lowered", "--replace-other-categories");
        kafka("world", "delete", "flag/3", "--yes");

        assertThat(kafka("world", "export", "--category", "raised").json().findValuesAsText("id"))
                .containsExactly("flag/1");
    }

    @Test
    @Order(63)
    void shouldSendCredentialsOfTheEnvironmentOnlyToANamedConsole() throws Exception {
        try (StubConsole stub = new StubConsole(401, "{\"code\": \"unauthorized\", \"error\": \"log in\"}")) {
            String guessed = "--set=console.port=" + stub.port();
            assertThat(resolveWithLoginInEnvironment(guessed)).contains("  d1", "log in; give -u and -P");
            resolveWithLoginInEnvironment(guessed, "-u", "bob");
            resolveWithLoginInEnvironment(guessed, "-P", "token");
            resolveWithLoginInEnvironment("--console=" + stub.url());
            resolveWithLoginInEnvironment("--set=console.url=" + stub.url());

            assertThat(stub.authorizations)
                    .containsExactly(
                            "none",
                            HttpAuthenticator.basic("bob", "secret"),
                            HttpAuthenticator.basic("ann", "token"),
                            HttpAuthenticator.basic("ann", "secret"),
                            HttpAuthenticator.basic("ann", "secret"));
        }
    }

    /** Returns all output. A JVM cannot change its environment, so the login comes from other default values. */
    private String resolveWithLoginInEnvironment(String... options) {
        Map<String, String> defaults = Map.of("--username", "ann", "--pw", "secret");
        String[] args = Stream.concat(
                        Stream.of("resolve", path("near.json"), "--kafka=" + stack.kafkaServers()), Stream.of(options))
                .toArray(String[]::new);
        StringWriter output = new StringWriter();
        int code = Hereabouts.commandLineFor(args)
                .setDefaultValueProvider(
                        arg -> arg instanceof OptionSpec each ? defaults.get(each.longestName()) : null)
                .setOut(new PrintWriter(output, true))
                .setErr(new PrintWriter(output, true))
                .execute(args);
        assertThat(code).as(output.toString()).isZero();
        return output.toString();
    }

    @Test
    @Order(63)
    void shouldResolveWhatExceedsOnlyTheLimitsOfTheConsole() throws Exception {
        String refusal = "{\"code\": \"" + ErrorCode.UNRESOLVABLE + "\", \"error\": \"it takes too long\"}";
        try (StubConsole stub = new StubConsole(422, refusal)) {
            CommandResult result = resolve("--console=" + stub.url(), "near.json");

            assertThat(result.code()).as(result.err()).isZero();
            assertThat(result.out()).contains("  d1");
            assertThat(result.err()).contains("note: ", "it takes too long");
        }
    }

    @Test
    @Order(63)
    void shouldSayWhyANamedConsoleIsNotUsed() throws Exception {
        for (String body : List.of("<html>", "{}")) {
            try (StubConsole stub = new StubConsole(200, body)) {
                for (String option : List.of("--console=", "--set=console.url=")) {
                    CommandResult result = resolve(option + stub.url(), "near.json");
                    assertThat(result.out()).contains("  d1");
                    assertThat(result.err()).contains("note: ", stub.url(), "not from a Hereabouts console");
                }
                assertThat(resolve("--set=console.port=" + stub.port(), "near.json")
                                .err())
                        .isEmpty();
            }
        }
        assertThat(resolve("--console=http://127.0.0.1:" + Ports.free(), "near.json")
                        .err())
                .contains("note: ", "cannot connect to the console");
    }

    @Test
    @Order(63)
    void shouldLetTheConsoleWaitForTheLastVersion(@TempDir Path history) throws Exception {
        Wiring wiring = stack.wiring();
        try (WorldSource source = WorldSource.open(wiring.settings(), wiring, Duration.ofSeconds(60));
                HistoryDatabase database = HistoryDatabase.embedded(history);
                Console console = Console.launch(
                        ConsoleConfig.of(wiring.settings(), wiring.kafka(), wiring.topics(), Map.of()),
                        lagging(source.world()),
                        changes -> {},
                        new HistoryQueries(database),
                        new SimpleMeterRegistry())) {
            assertThat(resolve("--console=http://127.0.0.1:" + console.port(), "near.json"))
                    .isEqualTo(resolve(NO_CONSOLE, "near.json"));
        }
    }

    /** Returns a world model that has the version 0 for each thread until that thread waits for changes. */
    private static WorldModel lagging(WorldModel world) {
        Set<Thread> waited = ConcurrentHashMap.newKeySet();
        return (WorldModel) Proxy.newProxyInstance(
                WorldModel.class.getClassLoader(), new Class<?>[] {WorldModel.class}, (_, method, arguments) -> {
                    if (method.getName().equals("awaitChanges")) {
                        waited.add(Thread.currentThread());
                    }
                    if (method.getName().equals("version") && !waited.contains(Thread.currentThread())) {
                        return 0L;
                    }
                    try {
                        return method.invoke(world, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    /** Runs last, because no command can read the world model afterward. */
    @Test
    @Order(80)
    void shouldNotUseAConsoleThatHasSkippedAnEntity() throws Exception {
        Wiring wiring = stack.wiring();
        byte[] unknownSchema = ByteBuffer.allocate(5)
                .put((byte) 0)
                .putInt(SchemaIds.BASE + 9_137)
                .array();
        var record = new ProducerRecord<>(wiring.topics().entities(), "later/1".getBytes(UTF_8), unknownSchema);
        new ChangeSetHeader(new EntitiesTopic(wiring.kafka(), wiring.topics()).lastVersion() + 1, 1)
                .addTo(record.headers());
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", stack.kafkaServers()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            producer.send(record).get();
        }
        try (Console console = stack.startConsole(new SimpleMeterRegistry())) {
            Files.writeString(directory.resolve("all.json"), "{\"stages\": [{\"categories\": [\"zone\"]}]}");

            CommandResult result = resolve("--console=http://127.0.0.1:" + console.port(), "all.json");

            assertThat(result.err()).contains("loading the world model", "has skipped entities that it cannot read");
        }
    }

    /** A server that gives the same response to each request, and records the logins. */
    private static final class StubConsole implements AutoCloseable {
        final List<String> authorizations = new CopyOnWriteArrayList<>();
        private final HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

        StubConsole(int status, String body) throws IOException {
            server.createContext("/", exchange -> {
                try (exchange) {
                    exchange.getRequestBody().readAllBytes();
                    authorizations.add(
                            Objects.toString(exchange.getRequestHeaders().getFirst("Authorization"), "none"));
                    exchange.sendResponseHeaders(status, 0);
                    exchange.getResponseBody().write(body.getBytes(UTF_8));
                }
            });
            server.start();
        }

        int port() {
            return server.getAddress().getPort();
        }

        String url() {
            return "http://127.0.0.1:" + port();
        }

        @Override
        public void close() {
            server.stop(0);
        }
    }

    private int statusOfResolve(Console console, String world) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + console.port() + "/api/resolve?world=" + world);
        var body = HttpRequest.BodyPublishers.ofFile(directory.resolve("near.json"));
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(HttpRequest.newBuilder(uri).POST(body).build(), HttpResponse.BodyHandlers.discarding())
                    .statusCode();
        }
    }

    private CommandResult resolve(String console, String file, String... options) {
        return kafka(Stream.concat(Stream.of("resolve", path(file), console), Stream.of(options))
                .toArray(String[]::new));
    }

    @Test
    @Order(60)
    void shouldImportTheTownOfTheDocumentation() throws Exception {
        CommandResult imported =
                kafka("world", "import", "--manifest", "../../docs/examples/town.world.json", "--json");
        assertThat(imported.json().path("entities").asInt()).as(imported.err()).isEqualTo(21);
    }

    private static void assertUsage(CommandResult result, String why) {
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains(why);
    }

    private CommandResult kafka(String... args) {
        return CommandResult.of(args, "--kafka", stack.kafkaServers());
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }
}
