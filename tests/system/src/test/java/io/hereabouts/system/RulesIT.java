package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.bridge.Edge;
import io.hereabouts.cli.Hereabouts;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.console.Console;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Recorder;
import io.hereabouts.history.RecorderConfig;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.security.Audit;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import io.hereabouts.tracker.Tracker;
import io.hereabouts.tracker.TrackerConfig;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** Tests the stored rules through the command and the HTTP API, with two consoles and a security file. */
class RulesIT {

    private static final String SECURITY = """
            users:
              ann: {password: '%1$s', roles: [operator]}
              bob: {password: '%1$s', roles: [operator]}
            roles:
              operator: {permissions: [administer, read-state, read-history]}
            """;

    private static final String RULES = """
            # Our vans
            publish:
              - {topic: 'gps/{id}', entity: 'van/{id}', location: {lon: /lon, lat: /lat}}
            collections:
              depots: {geofences: {stages: [{categories: [depot]}]}, distance: 50}
            """;

    private record Output(int code, String text) {}

    /** Two consoles without edges. The stored rules outlast a test, so a test that reads them stores its own first. */
    private static final class TwoConsoles extends Cluster {

        final InMemoryWorld world;
        final RulesStore store;
        final StackSettings settings;
        final HistoryDatabase history;
        final URI first;
        final URI second;

        TwoConsoles(Path directory) throws Exception {
            super(directory, 1);
            try {
                world = add(new InMemoryWorld(ResolutionLimits.DEFAULT));
                world.apply(ChangeSet.upsert(List.of(point("depot/1"), point("stop/1"), point("stop/2"))));
                store = add(new RulesStore(kafka, topics));
                settings = settings(secure(SECURITY), "neighborhood.max-entities=2");
                history = add(HistoryDatabase.embedded(settings.data()));
                ConsoleConfig config = ConsoleConfig.of(settings, kafka, Settings.topics(settings), Map.of());
                first = startConsole(config, world, history);
                second = startConsole(config, world, history);
            } catch (Exception e) {
                close();
                throw e;
            }
        }

        private URI startConsole(ConsoleConfig config, InMemoryWorld model, HistoryDatabase database) throws Exception {
            return add(Console.launch(
                            config, model, model::apply, new HistoryQueries(database), new SimpleMeterRegistry()))
                    .url();
        }
    }

    @RegisterExtension
    static final SharedStack<TwoConsoles> STACK = SharedStack.of(TwoConsoles::new);

    private TwoConsoles cluster;
    private RulesStore store;
    private ApiClient ann;
    private ApiClient bob;

    @BeforeEach
    void logIn() throws Exception {
        cluster = STACK.get();
        store = cluster.store;
        ann = client(cluster.first, "ann");
        bob = client(cluster.second, "bob");
    }

    @Test
    @OwnStack("counts the versions from 0")
    void shouldRefuseTheSecondOfTwoEditedCopiesAndUndoAMistake() throws Exception {
        String empty = rules("ann", "get").text();
        Path ofAnn = Files.writeString(cluster.directory.resolve("ann.yaml"), empty + RULES);
        Path ofBob = Files.writeString(cluster.directory.resolve("bob.yaml"), empty + "silence: {all: {after: 5}}");

        assertThat(rules("ann", "apply", ofAnn)).isEqualTo(new Output(0, "stored version 1\n"));
        Output refused = rules("bob", "apply", ofBob);
        assertThat(refused.code()).isOne();
        assertThat(refused.text()).contains("is based on version 0", "now at version 1, which ann has stored");

        Files.writeString(ofAnn, Files.readString(ofAnn).replace("50", "60"));
        assertThat(rules("ann", "apply", ofAnn).text()).startsWith("stored version 2");
        assertThat(rules("bob", "apply", "--force", ofBob).text())
                .isEqualTo("stored version 3, which replaces version 2 by ann\n");
        assertThat(rules("ann", "versions").text()).containsPattern("3 +\\S+Z +bob\n2 +\\S+Z +ann\n");

        Files.writeString(ofAnn, rules("ann", "get", "--at", 1).text());
        assertThat(rules("ann", "apply", ofAnn).code()).isZero();
        assertThat(store.newest().text()).isEqualTo(RULES);
    }

    @Test
    void shouldRemoveRulesOnlyWhenAsked() throws Exception {
        store.set(RULES, "");
        String warm = "alarms: {warm: {raise: 'payload.temp > 8', collection: depots}}\n";
        Path file = Files.writeString(cluster.directory.resolve("own.yaml"), "silence: {all: {after: 5}}\n");

        for (String option : List.of("--json", "--force", "--yes", "--dry-run")) {
            Output refused = rules("ann", "apply", option, file);
            assertThat(refused.code()).isOne();
            assertThat(refused.text()).contains("publish.gps/{id}", "collections.depots", "--add", "--replace");
        }
        JsonNode refusal = ann.with("If-Match", "*").expect(409, "PUT", "rules", "{}");
        assertThat(refusal.path("code").asText()).isEqualTo("removes-rules");
        assertThat(refusal.findValuesAsText("path")).containsExactly("publish.gps/{id}", "collections.depots");
        assertThat(store.newest().text()).isEqualTo(RULES);

        assertThat(rules("ann", "apply", "--add", Files.writeString(file, warm)).code())
                .isZero();
        assertThat(store.newest().text()).startsWith(RULES).contains("warm:");
        assertThat(rules("ann", "apply", "--add", file).text()).startsWith("the rules are the same");

        Files.writeString(file, "# Ours\npublish:\n  - {topic: a, entty: b}\n");
        assertThat(rules("ann", "apply", "--add", file).text()).contains("line 3: publish[0].entty: unknown key");
        assertThat(rules("ann", "apply", "--add", "--replace", file).code()).isEqualTo(2);
        ann.expect(400, "PUT", "rules?mode=merge", "{}");

        assertThat(rules("ann", "apply", "--replace", Files.writeString(file, "{}"))
                        .code())
                .isZero();
        assertThat(store.newest().text()).isEqualTo("{}");
    }

    @Test
    void shouldNotLetAnAddedCopyPassForAllRules() throws Exception {
        store.set(RULES, "");
        String firstLine = rules("ann", "get").text().lines().findFirst().orElseThrow();
        Path file = Files.writeString(cluster.directory.resolve("part.yaml"), firstLine + "\nsilence: {a: {after: 5}}");

        assertThat(rules("ann", "apply", "--add", file).code()).isZero();

        assertThat(rules("ann", "apply", file).code()).isOne();
        assertThat(store.newest().text()).startsWith(RULES);
    }

    @Test
    void shouldDiscardDataOnlyWhenConfirmed() throws Exception {
        String rules = "history: {all: {keep: 30d}}\nwebhooks: {chat: {events: '#', url-file: chat}}\n";
        store.set(rules, "");
        Path file = Files.writeString(
                cluster.directory.resolve("shorter.yaml"),
                rules("ann", "get").text().replace("30d", "7d"));

        Output refused = rules("ann", "apply", "--replace", file);
        assertThat(refused.code()).isOne();
        assertThat(refused.text()).contains("history.all", "older than 7 days", "--yes");
        assertThat(ann.expect(409, "PUT", "rules/history/all", "{'keep': '1d'}")
                        .path("code")
                        .asText())
                .isEqualTo("discards-data");
        ann.expect(409, "DELETE", "rules/webhooks/chat", "");
        ann.expect(409, "PATCH", "rules", "{'webhooks': {'chat': null}}");
        assertThat(store.newest().text()).isEqualTo(rules);

        Output confirmed = rules("ann", "apply", "--yes", file);
        assertThat(confirmed.code()).isZero();
        assertThat(confirmed.text()).contains("stored version", "older than 7 days");
        assertThat(ann.expect(200, "DELETE", "rules/webhooks/chat?discard=true", "")
                        .path("discarded"))
                .hasSize(1);
    }

    @Test
    void shouldReportAPublishRuleThatAnEarlierOneCovers() throws Exception {
        store.set("publish: [{topic: 'gps/#'}]", "");
        Path file = Files.writeString(
                cluster.directory.resolve("covered.yaml"), "publish: [{topic: 'gps/#'}, {topic: 'gps/{id}'}]");

        for (Output output : List.of(run("rules", "check", file), rules("ann", "apply", file))) {
            assertThat(output.code()).isZero();
            assertThat(output.text()).contains("warning: publish.gps/{id} never applies");
        }
        assertThat(status().path("problems").toString()).contains("gps/{id}", "never applies", "gps/#");
    }

    @Test
    @OwnStack("adds an edge")
    void shouldReportAPublishRuleThatFindsNoEntityOrNoPosition() throws Exception {
        store.set("""
                publish:
                  - {topic: good, entity: '{/id}', location: {lon: /lon, lat: /lat}}
                  - {topic: unnamed, entity: '{/name}'}
                  - {topic: named, entity: '{/name}'}
                  - {topic: lost, entity: '{/id}', location: {lon: /x, lat: /y}}
                  - {topic: derived, to: other, entity: '{/id}', location: {lon: /x, lat: /y}}
                """, "");
        int port = cluster.startServedStack(List.of()).stack().mqttPort();
        MqttTestClient van = cluster.add(MqttTestClient.connected(port, "van"));

        for (String topic : List.of("good", "unnamed", "lost", "derived")) {
            van.publish(topic, AT_LEAST_ONCE, "{\"id\": 7, \"lon\": 1, \"lat\": 1}");
        }
        van.publish("named", AT_LEAST_ONCE, "{}", "entity", "van/7");

        await().untilAsserted(() -> assertThat(
                        ann.expect(200, "GET", "devices/unrecognized", "").path("problems"))
                .map(each ->
                        each.path("name").asText() + " " + each.path("text").asText())
                .map(text -> text.substring(0, text.indexOf(" in ")))
                .containsExactlyInAnyOrder(
                        "unnamed finds no entity", "lost finds no position", "derived finds no position"));
    }

    @Test
    void shouldLoseNoneOfConcurrentChangesOnTwoConsoles() throws Exception {
        store.set(RULES, "");
        ExecutorService threads = Executors.newCachedThreadPool();
        cluster.add(threads::shutdownNow);

        for (Future<JsonNode> answer : threads.invokeAll(IntStream.range(0, 4)
                .<Callable<JsonNode>>mapToObj(
                        i -> () -> (i % 2 == 0 ? ann : bob).expect(200, "PUT", "rules/silence/s" + i, "{'after': 9}"))
                .toList())) {
            assertThat(answer.get().path("changed").asBoolean()).isTrue();
        }

        assertThat(ann.expect(200, "GET", "rules", "").path("silence")).hasSize(4);
        assertThat(store.newest().text()).startsWith(RULES);
    }

    @Test
    void shouldChangeARuleOnlyIfThePreconditionHoldsAndLogTheUser() throws Exception {
        store.set(RULES, "");
        String path = "rules/publish/%2Fhfp%2F%2B%2F%7Bid%7D%2F%23";
        String tag = ann.send("GET", "rules", "").headers().firstValue("ETag").orElseThrow();
        ListAppender<ILoggingEvent> audit = captureAudit();

        ann.with("If-Match", tag).expect(200, "PUT", path, "{'entity': 'bus/{id}'}");

        assertThat(bob.expect(200, "GET", "rules", "").at("/publish/1/topic").asText())
                .isEqualTo("/hfp/+/{id}/#");
        assertThat(audit.list.toString()).contains("changed rules", "user=\"ann\"", "set publish./hfp/");
        bob.with("If-Match", tag).expect(412, "PUT", path, "{}");
        bob.with("If-Match", tag).expect(412, "DELETE", path, "");
        bob.with("If-None-Match", "*").expect(412, "PUT", path, "{}");
        bob.expect(200, "DELETE", path, "");
        bob.expect(404, "DELETE", path, "");
        assertThat(store.newest().text()).isEqualTo(RULES);
    }

    private ListAppender<ILoggingEvent> captureAudit() {
        ListAppender<ILoggingEvent> audit = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger(Audit.LOGGER);
        audit.start();
        logger.addAppender(audit);
        cluster.add(() -> logger.detachAppender(audit));
        return audit;
    }

    @Test
    void shouldLogTheUserWhoErasesHistory() throws Exception {
        ListAppender<ILoggingEvent> audit = captureAudit();

        ann.send("DELETE", "state/van/gone?history=true", "");

        assertThat(audit.list.toString()).contains("forgetting entities=\"1 [van/gone]\" history=true user=\"ann\"");
    }

    @Test
    void shouldChangeSeveralRulesInOneVersionOrNone() throws Exception {
        long version = store.set(RULES, "").number();
        ApiClient editor = ann.with("If-Match", "\"" + version + "\"");
        String patch = "{'silence': {'vans': {'after': %d}}, 'collections': {'depots': null}}";

        assertThat(editor.expect(400, "PATCH", "rules", patch.formatted(0)).toString())
                .contains("silence.vans.after");
        editor.expect(400, "PATCH", "rules", "{'silence': {'vans': 9}}");
        editor.expect(400, "PATCH", "rules", "[]");
        ListAppender<ILoggingEvent> audit = captureAudit();
        editor.expect(200, "PATCH", "rules", patch.formatted(9));
        editor.expect(412, "PATCH", "rules", patch.formatted(10));

        assertThat(audit.list.toString())
                .contains("change=\"set silence.vans\"", "change=\"delete collections.depots\"");
        assertThat(store.newest().number()).isEqualTo(version + 1);
        assertThat(store.newest().text())
                .contains("# Our vans", "vans: {after: 9}")
                .doesNotContain("depots");
    }

    @Test
    void shouldRefuseInvalidAndCostlyRulesWithTheirLines() throws Exception {
        long version = store.set(RULES, "").number();
        String copy = rules("ann", "get").text();
        Path invalid =
                Files.writeString(cluster.directory.resolve("invalid.yaml"), copy.replace("50", "-1") + "reports: {}");
        String stops = "{geofences: {stages: [{categories: [stop]}]}}";
        Path costly = Files.writeString(cluster.directory.resolve("costly.yaml"), copy + "  stops: " + stops);

        for (Output output : List.of(rules("ann", "apply", invalid), run("rules", "check", invalid))) {
            assertThat(output.code()).isEqualTo(2);
            assertThat(output.text()).contains("\n  line 6: collections.depots.distance", "\n  line 7: reports");
        }
        assertThat(run("rules", "check", costly).code()).isZero();
        assertThat(rules("ann", "apply", costly).text()).contains("line 7: collections.stops is too costly");
        assertThat(ann.expect(422, "PUT", "rules/collections/stops", stops).at("/problems/0/line"))
                .hasToString("null");
        assertThat(ann.expect(400, "PUT", "rules", "{'alarms':{'full':{}}}")
                        .at("/problems/0/path")
                        .asText())
                .startsWith("alarms.full.");
        ann.expect(400, "PUT", "rules", "");
        ann.expect(200, "PUT", "rules?dryRun=true&mode=replace", "{}");
        assertThat(ann.expect(200, "GET", "rules/versions", "")
                        .at("/versions/0/version")
                        .asLong())
                .isEqualTo(version);
        String next = ann.expect(200, "GET", "rules/versions?limit=0", "")
                .path("next")
                .asText();
        assertThat(ann.expect(200, "GET", "rules/versions?after=" + next, ""))
                .isEqualTo(ann.expect(200, "GET", "rules/versions", ""));
    }

    @Test
    void shouldLetOnlyUpAndFieldEdgesHaveAFile() {
        assertThatThrownBy(() -> Component.start(
                        Component.Kind.TRACKER,
                        cluster.settings("rules.file=../../docs/examples/tracker.yaml"),
                        line -> {}))
                .hasMessageContaining("hereabouts rules apply");
    }

    @Test
    @OwnStack("adds an edge, a tracker and a recorder")
    void shouldStartWithInvalidAndSlowRulesAndLoseNoEvent() throws Exception {
        long valid = store.set(RULES, "").number();
        store.set("[".repeat(100_000), "");
        store.set(RULES + "reports: {}", "");
        Edge edge = cluster.startEdge("one");
        MqttTestClient van = cluster.add(MqttTestClient.connected(edge.port(), "van"));
        van.publish("gps/7", AT_LEAST_ONCE, "{\"lon\": 1, \"lat\": 1}");
        van.publish("gps/7", AT_LEAST_ONCE, "{\"lon\": 1.002, \"lat\": 1}");

        CountDownLatch mayResolve = new CountDownLatch(1);
        Tracker tracker = cluster.add(Tracker.launch(
                TrackerConfig.of(cluster.settings, cluster.kafka, Settings.topics(cluster.settings)),
                resolvingAfter(mayResolve),
                new SimpleMeterRegistry()));
        await().untilAsserted(() -> assertThat(status().findValuesAsText("refusal"))
                .hasSize(2)
                .allMatch(why -> why.contains("reports: unknown key")));
        assertThat(status().at("/processes/0/version").asLong()).isEqualTo(valid);
        assertThat(tracker.notReady()).containsExactly("is resolving the geofences of its collections");
        mayResolve.countDown();
        cluster.add(Recorder.launch(
                RecorderConfig.of(cluster.settings, cluster.kafka, Settings.topics(cluster.settings)),
                cluster.history,
                new SimpleMeterRegistry()));

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(
                        () -> assertThat(ann.expect(200, "GET", "events", "").findValuesAsText("event"))
                                .containsExactlyInAnyOrder("enter", "exit"));
        JsonNode applied = ann.expect(200, "PUT", "rules", RULES.replace("[depot]", "[hangar]"));
        await().untilAsserted(() -> {
            JsonNode status = status();
            assertThat(status.findValues("version")).containsOnly(applied.path("version"));
            assertThat(status.at("/problems/0").toString()).contains("collections", "depots", "has no geofences yet");
        });

        cluster.add(MqttTestClient.create(edge.port(), "meter").startSession(60));
        edge.close();
        assertThat(status().findValuesAsText("kind"))
                .as("an edge that keeps its lease for a session is not waited for")
                .containsExactly("tracker");
    }

    @Test
    @OwnStack("adds an edge")
    void shouldNameAnEdgeThatDoesNotUseTheNewRules() throws Exception {
        cluster.startStack(List.of(), "edge.id=narrow", "neighborhood.max-stages=1");
        Path file = Files.writeString(
                cluster.directory.resolve("two-stages.yaml"),
                RULES.replace("[depot]}", "[depot]}, {categories: [gate]}"));

        Output output = rules("ann", "apply", file);

        assertThat(output.code()).isOne();
        assertThat(output.text())
                .containsPattern("not in use yet: edge narrow uses .*, because version \\d+ is invalid");
    }

    /** Returns the world model, in which each resolution waits for the latch. */
    private WorldModel resolvingAfter(CountDownLatch latch) {
        return (WorldModel) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WorldModel.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("resolve")) {
                        latch.await();
                    }
                    try {
                        return method.invoke(cluster.world, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private JsonNode status() throws Exception {
        return ann.expect(200, "GET", "rules/status", "");
    }

    private static ApiClient client(URI console, String user) throws Exception {
        return new ApiClient(
                console, "Authorization", HttpAuthenticator.basic(user, "secret"), "Accept", "application/json");
    }

    private Output rules(String user, Object... arguments) {
        return run(Stream.of(
                        Stream.of("rules"),
                        Stream.of(arguments),
                        Stream.of("--console=" + cluster.first, "-u", user, "-P", "secret"))
                .flatMap(words -> words)
                .toArray());
    }

    private static Output run(Object... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int code = Hereabouts.commandLine()
                .setOut(out)
                .setErr(out)
                .execute(Stream.of(arguments).map(Object::toString).toArray(String[]::new));
        return new Output(code, text.toString());
    }

    private static PhysicalEntity point(String id) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt("POINT (1 1)"),
                new TreeSet<>(Set.of(Category.of(id.substring(0, id.indexOf('/'))))),
                EntityProperties.NONE);
    }
}
