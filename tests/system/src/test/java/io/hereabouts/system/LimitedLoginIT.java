package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Tests the login of {@code alice}, who may read only her own vans, next to the vans of {@code rival}. */
@SuppressWarnings("NullAway.Init")
class LimitedLoginIT {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String OWN = "van/alice/1";

    /** The foreign entity that requests name, and that an error may therefore repeat. */
    private static final String NAMED = "van/rival/named";

    private static final String SECURITY = """
            users:
              admin: {password: '%1$s', roles: [operator]}
              alice: {password: '%1$s', roles: [customer]}
            roles:
              operator:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#', geofences: true}]
                permissions: [read-world, read-state, read-history, administer]
              customer:
                publish: [{topics: 'notes/${username}'}]
                subscribe: [{topics: ['fleet/${username}', warnings], geofences: true}]
                permissions: [read-world, read-state, read-history]
                readable: {entities: ['van/${username}/*']}
            """;

    private static final String RULES = """
            history:
              fleet: {topic: 'fleet/#', keep: 1d}
            collections:
              depots: {geofences: {stages: [{categories: [depot]}]}, max-speed: off}
              convoy: {geofences: {moving: 'van/*'}, distance: 100, max-speed: off}
            alarms:
              fast: {topic: 'fleet/#', raise: payload.speed > 50}
              too-close: {topic: 'fleet/#', collection: convoy, raise: payload.speed > 20}
            """;

    private static final String IN_DEPOT = "{'stages':[{'references':['depot/1'],'moving':true}]}";
    private static final String AT_NAMED =
            "{'stages':[{'references':['" + NAMED + "'],'where':{'relation':'dwithin','distance':900},'moving':true}]}";
    private static final String EXPLAIN = "{'client':'%s','topic':'fleet/rival','entity':'" + NAMED + "'}";

    /**
     * The requests for each operation that alice may use: a path below {@code /api/}, and a body after a space. The
     * text {@code DAY} stands for a time range, and {@code PAST} for the time of the request as a past time.
     */
    private final String allRequests = """
            getSession session
            logIn session {'user':'alice','password':'secret'}
            logOut session
            getWorld world
            listEntitiesAt world/at?lon=13.4&lat=52.5&radius=900
            listWorldClusters world/clusters
            getTile tiles/0/0/0
            getBackgroundTile background/0/0/0
            listEntities entities?q=depot
            getEntity entities/depot%2F1
            getRulesSchema rules/schema
            listStates state
            listStates state?limit=1
            listStates state?prefix=van/
            listStates state?prefix=van/rival
            listStates state?alarmed=true
            listStates state?near=13.41,52.5&limit=1
            listStates state?near=13.41,52.5&within=AROUND%20(5000)
            listStates state?bbox=13,52,14,53
            listStates state?inside=depot/1
            listStates state?category=van
            listStates state?within=ENTITY%20(depot/1)
            listStates state?within=AROUND%20(van/alice/1,5000)
            listStates state?within=AROUND%20(van/rival/named,5000)
            listStates state?filter=payload.rivalLoad%3E0
            listStates state?PAST
            listStates state?PAST&limit=1
            listStates state?PAST&prefix=van/rival
            listStates state?PAST&alarmed=true&inside=depot/1
            listStates state?PAST&within=AROUND%20(van/alice/1,5000)
            listStates state?PAST&within=AROUND%20(van/rival/named,5000)
            listStatesInNeighborhood state?PAST AT_NAMED
            getState state/van%2Falice%2F1?PAST
            getState state/van%2Frival%2Fnamed?PAST
            getOverview overview?PAST&bbox=13,52,14,53
            listStatesInNeighborhood state IN_DEPOT
            listStatesInNeighborhood state {'stages':[{'categories':['van']}]}
            listStatesInNeighborhood state AT_NAMED
            getState state/van%2Falice%2F1
            getState state/van%2Frival%2Fnamed
            getOverview overview
            getOverview overview?limit=1
            getOverview overview?bbox=13,52,14,53&field=speed
            getOverview overview?q=Load
            getOverview overview?alarmed=true
            listEvents events
            listEvents events?limit=1
            listEvents events?q=van
            listEvents events?perRule=1
            listEvents events?rule=depots
            listEvents events?entity=depot/1
            listEvents events?entity=van/rival/named&DAY
            listEvents events?format=csv&DAY
            getTrack history/track/van%2Falice%2F1?DAY
            getTrack history/track/van%2Frival%2Fnamed?DAY
            getTrack history/track/van%2Frival%2Fnamed?format=csv&DAY
            getTrack history/track/van%2Frival%2Fnamed?format=gpx&DAY
            listReplays history/replays
            listVisits history/visits?DAY
            listVisits history/visits?limit=1&DAY
            listVisits history/visits?geofence=depot/1&DAY
            listVisits history/visits?entity=van/rival/named&DAY
            listVisits history/visits?geofence=van/rival/named&DAY
            listVisits history/visits?format=csv&DAY
            listEntitiesInArea history/entities?within=ENTITY%20(depot/1)&DAY
            listEntitiesInArea history/entities?within=CIRCLE%20(13.4%2052.5,5000)&format=csv&DAY
            getSeries history/series?entity=van/alice/1&field=speed&DAY
            getSeries history/series?entity=van/rival/named&field=speed&DAY
            getNeighborhoodSeries history/series?field=speed&DAY IN_DEPOT
            getNeighborhoodSeries history/series?field=speed&format=csv&DAY {'stages':[{'categories':['van']}]}
            getNeighborhoodSeries history/series?kind=distance&DAY IN_DEPOT
            getNeighborhoodSeries history/series?field=speed&kind=counter&DAY IN_DEPOT
            getNeighborhoodSeries history/series?field=speed&kind=counter&DAY {'stages':[{'categories':['van']}]}
            getNeighborhoodSeries history/series?field=rivalLoa&DAY {'stages':[{'categories':['van']}]}
            resolveNeighborhood resolve IN_DEPOT
            resolveNeighborhood resolve AT_NAMED
            checkConstraint constraint {'properties':{'geofence':'AROUND (van/rival/named, 100)'}}
            subscribe live {'topicFilter':'fleet/#'}
            subscribe live {'topicFilter':'warnings','properties':{'geofence':'AROUND (van/rival/named, 100)'}}
            subscribeWithEventSource live?topicFilter=fleet/%23
            subscribeWithEventSource live?topicFilter=warnings&geofence=AROUND%20(van/rival/named,100)
            publish publish {'topic':'fleet/rival','entity':'van/rival/named'}
            publishPayload publish/fleet%2Frival {'id':'named'}
            explain explain EXPLAIN_OTHER
            getLandingPage ../ogc
            getConformance ../ogc/conformance
            getApi ../ogc/api
            getCollections ../ogc/collections
            getCollection ../ogc/collections/state
            getSchema ../ogc/collections/state/schema
            getFeatures ../ogc/collections/state/items
            getFeatures ../ogc/collections/state/items?limit=1
            getFeatures ../ogc/collections/state/items?bbox=13,52,14,53
            getFeature ../ogc/collections/state/items/van%2Frival%2Fnamed
            listStates state?format=csv
            listStates state?format=excel-csv&category=van&PAST
            listStatesInNeighborhood state?format=csv IN_DEPOT
            """.concat(selectionsOfTheHistory())
            .replace("IN_DEPOT", IN_DEPOT)
            .replace("AT_NAMED", AT_NAMED)
            .replace("EXPLAIN_OTHER", EXPLAIN.formatted("gateway"))
            .replace(
                    "DAY",
                    "from=%s&to=%s"
                            .formatted(
                                    Instant.now().minusSeconds(3_600),
                                    Instant.now().plusSeconds(3_600)));

    @TempDir
    Path directory;

    private Cluster cluster;
    private Cluster.FullStack stack;
    private URI console;
    private MqttTestClient gateway;
    private ApiClient admin;
    private ApiClient alice;

    /** Returns each query of the history with each kind of selection, as a file and as a page with a cursor. */
    private static String selectionsOfTheHistory() {
        // At midnight, an open visit would add a row to the daily sheet.
        ZoneOffset atNoon =
                ZoneOffset.ofHours(12 - Instant.now().atOffset(ZoneOffset.UTC).getHour());
        StringBuilder requests = new StringBuilder();
        for (String query : List.of(
                "listMessages listMessagesOfNeighborhood history/messages?",
                "listDays listDaysOfNeighborhood history/days?timeZone="
                        + atNoon.getId().replace("+", "%2B") + "&",
                "getSeries getNeighborhoodSeries history/series?by=entity&field=speed&field=rivalLoad&step=86400&",
                "getSeries getNeighborhoodSeries history/series?field=speed&step=86400&bbox=13,52,14,53&",
                "listVisits listVisitsOfNeighborhood history/visits?",
                "listEvents listEventsOfNeighborhood events?",
                "listEntitiesInArea listEntitiesInAreaOfNeighborhood history/entities?bbox=13,52,14,53&")) {
            String[] parts = query.split(" ", -1);
            for (String form : List.of("format=csv&DAY", "limit=1&DAY")) {
                for (String selection : List.of(
                        "",
                        "prefix=van/&",
                        "prefix=van/rival&",
                        "entity=van/rival/named&",
                        "category=van&",
                        "within=ENTITY%20(depot/1)&")) {
                    requests.append(parts[0] + " " + parts[2] + selection + form + "\n");
                }
                for (String neighborhood : List.of("IN_DEPOT", "{'stages':[{'categories':['van']}]}")) {
                    requests.append(parts[1] + " " + parts[2] + form + " " + neighborhood + "\n");
                }
            }
        }
        return requests.toString();
    }

    @BeforeEach
    void start() throws Exception {
        cluster = new Cluster(directory, 2);
        cluster.applyRules(RULES);
        stack = cluster.startFullStack(
                List.of(
                        entity("depot/1", "depot", "POLYGON ((13.3 52.4, 13.5 52.4, 13.5 52.6, 13.3 52.6, 13.3 52.4))"),
                        entity(OWN, "van", "GEOMETRYCOLLECTION EMPTY"),
                        entity(NAMED, "van", "GEOMETRYCOLLECTION EMPTY")),
                cluster.secure(SECURITY));
        console = stack.console().url();
        gateway = client("gateway", "admin").connect();
        admin = new ApiClient(console, "Authorization", HttpAuthenticator.basic("admin", "secret"));
        alice = new ApiClient(console, "Authorization", HttpAuthenticator.basic("alice", "secret"));
        report(OWN, 13.4, "{'speed': 10}");
        report("van/alice/2", 13.39, "{'speed': 60}");
        awaitRecorded(2, 3);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldFindNoForeignEntityInAnyOperation() throws Exception {
        Map<String, String> alone = walkAllOperations();

        report(NAMED, 13.41, "{'speed': 70, 'rivalLoad': 1}");
        report("van/rival/2", 13.42, "{'speed': 80, 'rivalLoad': 2}");
        report("van/alice-rival/3", 13.43, "{'speed': 9, 'rivalLoad': 3}");
        awaitRecorded(5, 8);

        assertThat(walkAllOperations()).containsExactlyEntriesOf(alone);
        assertThat(alice.expect(200, "GET", "state", "").findValuesAsText("id")).containsExactly(OWN, "van/alice/2");
        assertThat(alice.expect(200, "GET", "state?at=" + Instant.now(), "").findValuesAsText("id"))
                .containsExactly(OWN, "van/alice/2");
        assertThat(alice.expect(200, "GET", "history/visits", "").findValuesAsText("entity"))
                .containsExactlyInAnyOrder(OWN, "van/alice/2");
        for (String table : List.of("messages?", "days?", "series?by=entity&field=speed&")) {
            assertThat(admin.expect(200, "GET", "history/" + table + "prefix=van/", "")
                            .findValuesAsText("entity"))
                    .contains(NAMED);
            assertThat(alice.expect(200, "GET", "history/" + table + "prefix=van/", "")
                            .findValuesAsText("entity"))
                    .containsOnly(OWN, "van/alice/2");
        }
        String both = "{'entities': ['" + OWN + "', '" + NAMED + "']}";
        assertThat(alice.expect(200, "POST", "history/messages", both).findValuesAsText("entity"))
                .containsOnly(OWN);
        assertThat(alice.expect(200, "POST", "state", both)
                        .path("features")
                        .valueStream()
                        .map(each -> each.path("id").asText()))
                .containsOnly(OWN);
        String forged = new Paging.Cursor("0_0 " + NAMED, 0).toString();
        assertThat(alice.expect(200, "GET", "history/messages?after=" + forged, "")
                        .path("messages"))
                .isEmpty();
        assertThat(alice.expect(403, "GET", "state/van%2Frival%2F2", "").toString())
                .contains("user 'alice' lacks the permission read-state for entity 'van/rival/2'");
    }

    @Test
    void shouldNotCountTheTrafficOfOthers() throws Exception {
        client("app", "alice")
                .connect()
                .subscribeAsync("warnings", 1, "{\"stages\":[{\"categories\":[\"depot\"]}]}", "depots")
                .join();
        String question = "{'client':'app','topic':'warnings','entity':'depot/1'}";

        assertThat(admin.expect(200, "POST", "explain", question).toString()).contains("lag", "offset");
        assertThat(alice.expect(200, "POST", "explain", question).toString()).doesNotContain("lag", "offset");
        assertThat(admin.expect(200, "GET", "state", "").at("/behind/records").isNumber())
                .isTrue();
        assertThat(alice.expect(200, "GET", "state", "").at("/behind/records").isNull())
                .isTrue();
    }

    @Test
    void shouldShowEncountersOnlyWithOwnVehicles() throws Exception {
        report("van/rival/2", 13.3901, "{'speed': 1}");
        awaitRecorded(3, 5);
        report(OWN, 13.3902, "{'speed': 30}");
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(geofences(admin, "state/van%2Falice%2F1")).contains("van/rival/2");
            assertThat(geofences(admin, "events?rule=too-close")).contains("van/rival/2", "van/alice/2");
        });

        assertThat(geofences(alice, "state/van%2Falice%2F1")).containsOnly("depot/1", "van/alice/2");
        assertThat(geofences(alice, "history/visits?entity=" + OWN)).containsOnly("depot/1", "van/alice/2");
        assertThat(geofences(admin, "state/van%2Falice%2F1?at=" + Instant.now()))
                .contains("van/rival/2");
        assertThat(geofences(alice, "state/van%2Falice%2F1?at=" + Instant.now()))
                .containsOnly("van/alice/2");
        assertThat(alice.expect(200, "GET", "state?inside=van/rival/2&at=" + Instant.now(), "")
                        .path("features"))
                .isEmpty();
        assertThat(geofences(alice, "events?rule=too-close")).containsOnly("van/alice/2");
        assertThat(alice.expect(200, "GET", "state?inside=van/rival/2", "").path("features"))
                .isEmpty();

        cluster.applyRules(RULES.replace("{moving: 'van/*'}", "{stages: [{categories: [depot]}]}"));
        assertThat(walkAllOperations())
                .allSatisfy((request, answer) -> assertThat(answer).as(request).doesNotContain("van/rival/2"));
    }

    @Test
    void shouldFollowOnlyOwnEntitiesAndDropWhatWasQueuedAroundAnEntityThatIsTakenAway() throws Exception {
        MqttTestClient app = client("app", "alice").startSession(600);
        assertThat(around(app, NAMED).reason()).contains("needs read-state for that entity");
        assertThat(app.subscribeAsync("warnings", 1, AT_NAMED.replace('\'', '"'), "near")
                        .join()
                        .reason())
                .contains("needs read-state for all entities");
        assertThat(around(app, OWN).refused()).isFalse();
        assertThat(around(app, "van/alice/2").refused()).isFalse();
        app.disconnect();
        gateway.publish("warnings", AT_LEAST_ONCE, "at 1", "location", "POINT (13.4 52.5)");
        gateway.publish("warnings", AT_LEAST_ONCE, "at 2", "location", "POINT (13.39 52.5)");
        await().untilAsserted(() -> assertThat(admin.expect(200, "GET", "clients/app", "")
                        .path("queued")
                        .asInt())
                .isEqualTo(2));

        cluster.secure(SECURITY.replace("van/${username}/*", "van/alice/2"));
        await().atMost(TIMEOUT).untilAsserted(() -> alice.expect(403, "GET", "state/van%2Falice%2F1", ""));
        MqttTestClient probe = client("probe", "alice").connect();
        await().until(() -> !probe.isConnected() || around(probe, OWN).refused());
        app.resumeSession(600);

        await().until(() -> !app.received().isEmpty());
        assertThat(app.payloads()).containsExactly("at 2");
    }

    @Test
    @Tag("slow")
    void shouldShowOnlyOwnEntitiesOnThePageWithoutTheWorldModel() throws Exception {
        cluster.secure(SECURITY.replace("[read-world, read-state, read-history]", "[read-state, read-history]"));
        await().untilAsserted(() -> alice.expect(403, "GET", "world", ""));
        report("van/rival/2", 13.42, "{'speed': 80}");
        awaitRecorded(3, 5);
        try (Browser browser = new Browser()) {
            browser.open(console);
            browser.type("[name=user]", "alice", Keys.TAB, "secret", Keys.ENTER);
            browser.sees("#now-list", OWN, "van/alice/2");
            browser.sees("#now-events", "depot/1");
            browser.press("#now-list", OWN);
            browser.sees("#inspector", "speed", "Recent events");

            browser.seesOnMap(Browser.VEHICLE);
            assertThat(browser.text("body")).doesNotContain("rival", "NOT_AUTHORIZED", "lacks");
            assertThat(browser.errors()).isEmpty();

            browser.press("#inspector", "depot/1");
            browser.sees("#inspector .visits", OWN, "van/alice/2");
            assertThat(browser.text("body")).doesNotContain("rival", "lacks", "no latest state");

            browser.press("nav", "Subscribe");
            browser.press("#subscription", "Subscribe");
            browser.sees("#live-status", "Subscribed");
            browser.sees("#logout", "Log out");
        }
    }

    @Test
    void shouldShowThePastOnlyWithReadHistory() throws Exception {
        cluster.secure(SECURITY.replace("[read-world, read-state, read-history]", "[read-state]"));
        await().untilAsserted(() -> alice.expect(403, "GET", "world", ""));

        for (String path : List.of("state", "overview", "state/van%2Falice%2F1")) {
            alice.expect(200, "GET", path, "");
            assertThat(alice.expect(403, "GET", path + "?at=" + Instant.now(), "")
                            .toString())
                    .contains("read-history");
        }
    }

    private static PhysicalEntity entity(String id, String category, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id),
                wkt.endsWith("EMPTY") ? PhysicalEntity.NO_GEOMETRY : GeometryCodec.readWkt(wkt),
                new TreeSet<>(Set.of(Category.of(category))));
    }

    private MqttTestClient client(String id, String user) {
        return cluster.add(MqttTestClient.builder(stack.mqttPort(), id)
                .credentials(user, "secret")
                .build());
    }

    private static Ack around(MqttTestClient client, String entity) {
        return client.async()
                .subscribe(
                        MqttPackets.subscription("warnings", AT_LEAST_ONCE, "geofence", "AROUND (" + entity + ", 100)"))
                .handle((suback, failure) -> failure == null ? Ack.SUCCESS : Ack.of(failure))
                .join();
    }

    private void report(String van, double lon, String payload) {
        gateway.publish(
                "fleet/" + van.split("/", -1)[1],
                AT_LEAST_ONCE,
                payload.replace('\'', '"'),
                "entity",
                van,
                "location",
                "POINT (" + lon + " 52.5)");
    }

    private void awaitRecorded(int entities, int events) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(admin.expect(200, "GET", "state", "").path("features")).hasSize(entities);
            assertThat(admin.expect(200, "GET", "events", "").path("events")).hasSize(events);
            assertThat(admin.expect(200, "GET", "history/entities?within=ENTITY%20(depot/1)", "")
                            .path("entities"))
                    .hasSize(entities);
        });
    }

    private static List<String> geofences(ApiClient reader, String path) throws Exception {
        return reader.expect(200, "GET", path, "").findValuesAsText("geofence");
    }

    /** Returns alice's answers by request. An operation without {@link #allRequests} must refuse her. */
    private Map<String, String> walkAllOperations() throws Exception {
        Map<String, String> answers = new LinkedHashMap<>();
        for (String document : List.of("openapi.json", "../ogc/api")) {
            JsonNode paths =
                    JSON.readTree(alice.send("GET", document, "").body()).path("paths");
            for (Map.Entry<String, JsonNode> path : paths.properties()) {
                for (Map.Entry<String, JsonNode> operation : path.getValue().properties()) {
                    if (operation.getValue().has("operationId")) {
                        String method = operation.getKey().toUpperCase(Locale.ROOT);
                        walk(operation.getValue().path("operationId").asText(), method, path.getKey(), answers);
                    }
                }
            }
        }
        assertThat(answers).hasSize((int) allRequests.lines().distinct().count());
        return answers;
    }

    private void walk(String operation, String method, String template, Map<String, String> answers) throws Exception {
        List<String> requests = allRequests
                .lines()
                .filter(line -> line.startsWith(operation + " "))
                .toList();
        if (requests.isEmpty()) {
            String path = ".." + template.replaceAll("\\{\\w+}", "x");
            assertThat(answer(method, path, "")).as(operation).startsWith("403 ");
        }
        for (String request : requests) {
            String[] words = request.split(" ", 3);
            String answer = answer(method, words[1], words.length > 2 ? words[2] : "");
            assertThat(answer).as(request).matches("(?s)(200|204|403|404) .*");
            answers.put(request, answer);
        }
    }

    /** Returns the status and the body of an answer, without the members that depend on the time. */
    private String answer(String method, String path, String body) throws Exception {
        HttpResponse<InputStream> response = alice.send(method, path.replace("PAST", "at=" + Instant.now()), body);
        String text = new String(response.body().readAllBytes(), UTF_8);
        if (text.startsWith("{") && JSON.readTree(text) instanceof ObjectNode json) {
            text = json.remove(List.of("recording", "timeStamp", "at", "since"))
                    .toString()
                    .replaceAll("from \\S+Z to \\S+Z", "");
        }
        if (path.startsWith("history/days")) {
            text = text.replaceAll("(\"visitSeconds\":|Z,\\d+,)\\d+", "$1");
        }
        return response.statusCode() + " " + text;
    }
}
