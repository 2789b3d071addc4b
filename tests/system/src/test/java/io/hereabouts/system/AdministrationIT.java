package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import io.hereabouts.bridge.Edge;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.OpsAddress;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.docs.AsyncApi;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the console's operations API on two edges with a security file. The assertions quote client ids and entities,
 * so these have no prefix. Give each test its own client ids, and its own topic names to publish to.
 */
class AdministrationIT {

    private static final String AREA = """
            {"stages": [{"references": ["zone/1"], "moving": true}]}""";

    private static final String SECURITY = """
            users:
              root: {password: '%1$s', roles: [device, operator]}
              chief: {password: '%1$s', roles: [operator, surveyor]}
              ann: {password: '%1$s', roles: [device]}
              eve: {password: '%1$s', roles: [confined]}
              max: {password: '%1$s', roles: [confined, device]}
              map: {password: '%1$s', roles: [confined, surveyor]}
              guard: {password: '%1$s', roles: [guard]}
            neighborhoods:
              area: AREA
              gates: {stages: [{categories: [gate]}]}
            roles:
              confined: {subscribe: [{topics: 'cars/#', within: {neighborhoods: [area]}, geofences: true}]}
              guard: {publish: [{topics: gates, about: {neighborhoods: [gates]}}]}
              surveyor: {permissions: [read-world, write-world]}
              operator: {permissions: [administer]}
              device:
                relays: true
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#'}, {topics: fenced, geofences: true}]
            """.replace("AREA", AREA);

    /** A stack with a console and the edges a and b, each with its own HTTP server. */
    private static final class TwoServedEdges extends Cluster {

        final ServedStack first;
        final Edge second;
        final int secondHttp;
        final URI console;

        TwoServedEdges(Path directory) throws Exception {
            super(directory, 2);
            try {
                first = startServedStack(List.of(), secure(SECURITY), "edge.id=a");
                OpsEndpoint endpoint =
                        add(OpsEndpoint.open(new OpsAddress("127.0.0.1", 0), new ProcessHealth(List.of())));
                second = add(Edge.launch(
                        first.stack().wiring().edge(EdgeId.of("b")),
                        new CompositeMeterRegistry(Clock.SYSTEM, List.of(endpoint.metrics(), meters))));
                second.serve(endpoint);
                secondHttp = endpoint.port();
                console = first.stack().startConsole(meters).url();
                ApiClient chief = new ApiClient(console, "Authorization", HttpAuthenticator.basic("chief", "secret"));
                await().untilAsserted(() -> assertThat(
                                chief.expect(200, "GET", "edges", "").findValuesAsText("state"))
                        .containsExactly("ready", "ready"));
                chief.expect(
                        200,
                        "PUT",
                        "entities/zone%2F1",
                        "{'type':'Feature','categories':['zone'],'geometry':{'type':'Polygon',"
                                + "'coordinates':[[[0,0],[0.01,0],[0.01,0.01],[0,0.01],[0,0]]]}}");
            } catch (Exception e) {
                close();
                throw e;
            }
        }
    }

    @RegisterExtension
    static final SharedStack<TwoServedEdges> STACK = SharedStack.of(TwoServedEdges::new);

    private final HttpClient http = HttpClient.newHttpClient();
    private TwoServedEdges cluster;
    private int first;
    private int second;
    private int firstHttp;
    private int secondHttp;
    private int console;

    @BeforeEach
    void readPorts() {
        cluster = STACK.get();
        first = cluster.first.stack().mqttPort();
        second = cluster.second.port();
        firstHttp = cluster.first.httpPort();
        secondHttp = cluster.secondHttp;
        console = cluster.console.getPort();
    }

    @Test
    void shouldSearchAndPageAcrossEdges() throws Exception {
        for (int i = 0; i < 4; i++) {
            client(i < 2 ? first : second, "bus/" + i, "ann")
                    .connect()
                    .subscribe("bus", AT_LEAST_ONCE, "content-filter", "payload > " + i);
        }
        client(second, "$field/ferry", "ann").connect();

        JsonNode page = get("clients?q=BUS&limit=2&after=" + next("clients?q=BUS&limit=1"));
        assertThat(page.path("total").asInt()).isEqualTo(4);
        assertThat(page.findValuesAsText("id")).containsExactly("bus/1", "bus/2");
        JsonNode last = get("clients?q=BUS&limit=2&after=" + next("clients?q=BUS&limit=2"));
        assertThat(last.findValuesAsText("id")).containsExactly("bus/2", "bus/3");
        assertThat(last.required("next").textValue()).isNull();
        assertThat(get("edges?after=" + next("edges?limit=1")).at("/edges/0/id").asText())
                .isEqualTo("b");
        assertThat(get("clients/bus%2F3").path("edge").asText()).isEqualTo("b");
        assertThat(get("subscriptions?client=bus/3").findValuesAsText("content-filter"))
                .containsExactly("payload > 3");
        assertThat(get("subscriptions").findValuesAsText("client")).containsSubsequence("bus/0", "bus/3");
        assertThat(get("edges").at("/fieldEdges/0/id").asText()).isEqualTo("ferry");
        assertThat(get("routers").at("/routers/0/partitions").asInt()).isEqualTo(2);
        assertThat(get("routers").at("/routers/0/id").asText())
                .as("the process id of Kafka Streams, without the name of a thread")
                .matches(".*router-[0-9a-f-]{36}");
        assertThat(status(console, "GET /api/clients?limit=-1", "root")).isEqualTo(400);
        assertThat(new Http(secondHttp).metrics())
                .containsKeys("hereabouts_edge_connections{edge=\"b\"}", "hereabouts_edge_sessions{edge=\"b\"}");
    }

    @Test
    void shouldEndAPageByItsSizeWithoutSkippingToTheNextEdge() throws Exception {
        String id = "aaa";
        String name = "n".repeat(60_000);
        var large = client(first, id, "ann").connect();
        for (int i = 0; i < 75; i++) {
            large.subscribe("large/" + i, AT_LEAST_ONCE, "content-filter", "true", "geofence-id", name);
        }
        client(second, "later", "ann").connect().subscribe("later", AT_LEAST_ONCE);

        JsonNode page = get("subscriptions?limit=1000");
        int size = page.path("subscriptions").size();

        assertThat(page.toString().length()).isLessThan(4_400_000);
        assertThat(page.findValuesAsText("topicFilter")).doesNotContain("later");
        assertThat(get("subscriptions?limit=1000&after=" + page.path("next").asText())
                        .findValuesAsText("topicFilter"))
                .hasSize(page.path("total").asInt() - size)
                .contains("later");
        large.close();
        await().untilAsserted(() ->
                assertThat(get("clients?q=aaa").path("total").asInt()).isZero());
    }

    @Test
    @OwnStack("changes the rules")
    void shouldGuessRulesForTheDevicesOfAllEdges() throws Exception {
        String fix = "{\"lat\":49.4,\"lon\":8.6}";
        MqttTestClient van = client(first, "van7", "ann").connect();
        van.publish("gps/van7", AT_LEAST_ONCE, fix);
        van.publish("gps/van1", AT_LEAST_ONCE, fix, "entity", "van/1");
        van.publish("gps/van2", AT_LEAST_ONCE, fix, "geofence", "CIRCLE (0 0, 10)");
        client(second, "van8", "ann").connect().publish("gps/van8", AT_LEAST_ONCE, "\0");
        MqttTestClient guard = client(second, "new-gate", "guard").connect();
        for (String refused : List.of("gps/van3", "gates")) {
            assertThatThrownBy(() -> guard.publish(refused, AT_LEAST_ONCE, fix))
                    .isInstanceOf(Mqtt5PubAckException.class);
        }

        JsonNode guess = guess("gps/{device}").orElseThrow();

        assertThat(guess.path("samples").findValuesAsText("entity")).containsExactly("gps/van7", "gps/van8");
        assertThat(guess.path("samples").findValuesAsText("payload")).containsExactly(fix, "AA==");
        assertThat(guess("gates")).as("refused only for want of an entity").isPresent();
        ObjectNode trial = JsonNodeFactory.instance.objectNode();
        trial.set("message", guess.at("/samples/0/message"));
        trial.set("rule", guess.path("rule"));
        assertThat(as("root").expect(200, "POST", "devices/preview", trial.toString()))
                .isEqualTo(guess.at("/samples/0/preview"));
        trial.put("rule", "{topic: gps/+, location: {lon: /lat, lat: /lon}}");
        assertThat(as("root")
                        .expect(200, "POST", "devices/preview", trial.toString())
                        .path("position")
                        .asText())
                .isEqualTo("8.6° N, 49.4° E");
        trial.put("rule", "{topic: gps/+, entiti: x}");
        assertThat(as("root")
                        .expect(400, "POST", "devices/preview", trial.toString())
                        .toString())
                .contains("entiti: unknown key");

        as("root")
                .expect(
                        200,
                        "PUT",
                        "rules/publish/gps%2F%7Bdevice%7D",
                        guess.path("rule").toString());
        await().atMost(Duration.ofSeconds(30)).until(() -> guess("gps/{device}").isEmpty());
    }

    private Optional<JsonNode> guess(String pattern) throws Exception {
        return get("devices/unrecognized")
                .path("guesses")
                .valueStream()
                .filter(guess -> guess.path("topic").asText().equals(pattern))
                .findFirst();
    }

    @Test
    void shouldServeTheSchemaRegistryWithoutCredentials() throws Exception {
        String topicPrefix = cluster.topics.prefix();

        assertThat(new Http(firstHttp).get("/registry/subjects").body())
                .contains(topicPrefix + "publications-value", topicPrefix + "deliveries.b-value");
    }

    @Test
    void shouldKeepTheSessionOfADisconnectedClientUntilItIsEnded() throws Exception {
        MqttTestClient tram = client(second, "tram", "ann").startSession(600);
        tram.subscribe("tram", AT_LEAST_ONCE);

        assertThat(status(console, "POST /api/clients/tram/disconnect", "root")).isEqualTo(204);
        assertThat(tram.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x98);
        await().until(() -> !get("clients/tram").path("connected").asBoolean());
        client(first, "depot", "ann").connect().publish("tram", AT_LEAST_ONCE, "x", "entity", "e/1");
        await().until(() -> get("clients/tram").path("queued").asInt() == 1);

        assertThat(status(console, "DELETE /api/clients/tram", "root")).isEqualTo(204);
        assertThat(status(console, "GET /api/clients/tram", "root")).isEqualTo(404);
        MqttTestClient again = client(first, "tram", "ann");
        assertThat(again.resumeSession(600)).isFalse();

        assertThat(status(console, "DELETE /api/clients/tram", "root")).isEqualTo(204);
        assertThat(again.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x98);
        MqttTestClient last = client(first, "tram", "ann");
        assertThat(last.resumeSession(600)).isFalse();
        last.endSession();
    }

    @Test
    void shouldNameASharedClientIdAndAContentFilterThatAlwaysFails() throws Exception {
        MqttTestClient twin = client(first, "twin", "ann").connect();
        for (int i = 0; i < 10; i++) {
            MqttTestClient earlier = twin;
            twin = client(first, "twin", "ann").connect();
            assertThat(earlier.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x8E);
        }
        twin.subscribe("twin", AT_LEAST_ONCE, "content-filter", "payload.sped > 5");
        for (int i = 0; i < 5; i++) {
            twin.publish("twin", AT_LEAST_ONCE, "{\"speed\": 7}");
        }

        String[] problems = {"taken over 10 times", "payload.sped > 5 failed on all 5 messages of twin"};
        await().untilAsserted(() -> {
            assertThat(get("clients/twin").path("problems").toString()).contains(problems);
            assertThat(get("edges").findValues("refusals").toString()).contains(problems);
        });
    }

    @Test
    void shouldNeedThePermissionAtTheEdgeToo() throws Exception {
        client(second, "boss", "root").connect();
        for (String request : List.of(
                "GET /edge",
                "GET /clients",
                "GET /clients?id=boss",
                "GET /clients?id=none",
                "GET /devices/unrecognized",
                "GET /subscriptions",
                "GET /subscriptions?client=boss",
                "POST /clients/disconnect?id=boss",
                "POST /clients/prune?prefix=boss",
                "DELETE /clients?id=boss")) {
            assertThat(status(secondHttp, request, "")).as(request).isEqualTo(401);
            assertThat(status(secondHttp, request, "ann")).as(request).isEqualTo(403);
        }
        assertThat(status(secondHttp, "GET /clients", "mallory")).isEqualTo(401);
        assertThat(status(secondHttp, "DELETE /clients?id=boss&edge=a", "root")).isEqualTo(421);
        assertThat(status(console, "GET /api/routers", "ann")).isEqualTo(403);
        assertThat(get("clients/boss").path("connected").asBoolean()).isTrue();
    }

    @Test
    void shouldExplainOnlyTheirOwnClientsToOtherUsers() throws Exception {
        client(second, "own", "ann").connect().subscribe("t", AT_LEAST_ONCE, "content-filter", "payload > 2");
        client(second, "foreign", "root").connect();

        await().untilAsserted(() ->
                assertThat(explain(200, "own").toString()).contains("payload > 2 is false, because payload is 1"));
        explain(403, "foreign");
        explain(403, "nobody");
        as("ann").expect(403, "POST", "explain", "{'client':'own','topic':'t','publisher':'foreign'}");
        as("map").expect(403, "POST", "explain", "{'client':'own','topic':'t','geofence':'CIRCLE (0 0, 1)'}");
    }

    @Test
    void shouldRevealNeitherLastFixesNorTheWorldByInventedLocations() throws Exception {
        for (String user : List.of("eve", "map")) {
            client(first, user, user)
                    .connect()
                    .subscribe(
                            "cars/#",
                            AT_LEAST_ONCE,
                            "neighborhood",
                            AREA,
                            "neighborhood-id",
                            "area",
                            "detect",
                            "cross");
        }
        client(first, "car", "ann")
                .connect()
                .publish("cars/1", AT_LEAST_ONCE, "x", "entity", "car/1", "location", "POINT (-0.04 0.005)");
        String beyond = "0.05+0.005";
        String beside = "-0.05+0.005";
        String inside = "0.005+0.005";

        await().untilAsserted(() -> assertThat(probe("chief", "eve", beyond)).contains("causes the event cross"));
        assertThat(probe("root", "eve", beyond)).isEqualTo(probe("root", "eve", beside));
        assertThat(probe("map", "map", beyond)).isEqualTo(probe("map", "map", beside));
        assertThat(probe("map", "map", inside)).contains("is inside");
        assertThat(probe("eve", "eve", beyond))
                .isEqualTo(probe("eve", "eve", beside))
                .isEqualTo(probe("eve", "eve", inside));
    }

    @Test
    void shouldRefuseEventsThatTestFixesOutsideTheGrantedArea() {
        MqttTestClient spy = client(first, "spy", "eve").connect();

        Map.of("hysteresis", "4000", "content-filter", "payload.lon > 0.04")
                .forEach((name, value) -> assertThatThrownBy(() -> spy.subscribe(
                                "cars/#", AT_LEAST_ONCE, "neighborhood", AREA, "detect", "exit", name, value))
                        .satisfies(refusal -> assertThat(Ack.of(refusal).code()).isEqualTo(0x87)));
        spy.subscribe("cars/#", AT_LEAST_ONCE, "neighborhood", AREA, "detect", "exit", "geofence", "CIRCLE (0 0, 99)");
    }

    @Test
    void shouldGrantPublishingAboutTheCurrentMembersOfANeighborhood() throws Exception {
        MqttTestClient guard = client(first, "guard", "guard").connect();
        Callable<Integer> publish =
                () -> guard.publishAsync("gates", 1, "", "gate/1").join().code();
        assertThat(publish.call()).isEqualTo(0x87);

        as("map").expect(200, "PUT", "entities/gate%2F1", "{'type':'Feature','categories':['gate'],'geometry':null}");
        await().until(publish, code -> code == 0);

        as("map").expect(204, "DELETE", "entities/gate%2F1", "");
        await().until(publish, code -> code == 0x87);
    }

    @Test
    void shouldDeliverAnExitWholeOnlyIfAPlainSubscriptionCouldGetIt() {
        String[] exits = {"neighborhood", AREA, "neighborhood-id", "area", "detect", "exit"};
        MqttTestClient confined = client(first, "confined", "eve").connect();
        confined.subscribe("cars/2", AT_LEAST_ONCE, exits);
        MqttTestClient office = client(first, "office", "max").connect();
        office.subscribe("cars/2", AT_LEAST_ONCE, exits);
        MqttTestClient car = client(first, "leaving", "ann").connect();
        String time = "2024-03-01T12:00:00Z";

        for (String at : List.of("POINT (0.005 0.005)", "POINT (1 1)")) {
            car.publish("cars/2", AT_LEAST_ONCE, at, "entity", "car/2", "location", at, "event-time", time);
        }

        await().untilAsserted(() -> assertThat(office.payloads()).containsExactly("POINT (1 1)"));
        await().untilAsserted(() -> assertThat(confined.payloads())
                .containsExactly("{\"event\":\"exit\",\"entity\":\"car/2\",\"time\":\"" + time + "\"}"));
        AsyncApi.verifyPayload("RedactedEvent", confined.payloads().get(0));
        assertThat(confined.received().element().getUserProperties().asList())
                .map(property -> property.getName().toString())
                .containsExactlyInAnyOrder("entity", "detect", "event-time", "publication-id");

        for (String at : List.of("POINT (0.005 0.005)", "POINT (1 1)")) {
            car.publish("cars/2", AT_LEAST_ONCE, at, "entity", "car/2", "location", at, "replayed", "true");
        }

        await().until(() -> confined.payloads().size() == 2);
        assertThat(confined.payloads().get(1)).endsWith(",\"replayed\":true}");
        assertThat(List.copyOf(confined.received()).get(1).getUserProperties().asList())
                .map(property -> property.getName().toString())
                .contains("replayed");
    }

    @Test
    void shouldExplainMembershipOnlyToThoseWhoMayReadTheWorld() throws Exception {
        String post = "{'type':'Feature','categories':['post'],'geometry':{'type':'Point','coordinates':[0.005,%s]}}";
        put("near", post.formatted(0.0101));
        put("far", post.formatted(0.01057));
        MqttTestClient surveying = client(first, "surveying", "ann").connect();
        surveying.subscribe("t", AT_LEAST_ONCE, "neighborhood", """
                {"stages": [{"references": ["zone/1"], "categories": ["post"],
                             "where": {"relation": "dwithin", "distance": 40}}]}""");
        surveying.subscribe("fenced", AT_LEAST_ONCE, "geofence", "ENTITY (zone/1)");
        String about = "{'client':'surveying','topic':'t','entity':'%s'}";
        String at = "{'client':'surveying','topic':'fenced','location':'POINT (0.005 %s)'}";

        assertThat(verdict("chief", about.formatted("far")))
                .isEqualTo("not-delivered: far is 63 m from the reference of stage 0 (zone/1); the limit is 40 m");
        assertThat(verdict("chief", about.formatted("near"))).startsWith("delivered");
        assertThat(verdict("chief", at.formatted(0.011)))
                .endsWith("the message's location is 111 m outside the geofence, the area of zone/1");
        for (String user : List.of("ann", "root")) {
            assertThat(verdict(user, about.formatted("far")))
                    .isEqualTo("unknown: checking the neighborhood needs the permission read-world");
            assertThat(checks(user, about.formatted("far")))
                    .isEqualTo(checks(user, about.formatted("near")))
                    .isEqualTo(checks(user, about.formatted("absent")));
            assertThat(checks(user, at.formatted(0.011))).isEqualTo(checks(user, at.formatted(0.005)));
        }
    }

    @Test
    void shouldExplainByTheAclsOfSubscriberAndPublisher() throws Exception {
        client(first, "limited", "eve").connect();
        client(second, "listener", "ann").connect().subscribe("news", AT_LEAST_ONCE);

        assertThat(verdict("eve", "{'client':'limited','topic':'news'}"))
                .startsWith("not-delivered: the client's ACL does not allow subscribing to news");
        assertThat(verdict("eve", "{'client':'limited','topic':'cars/1'}")).contains("has no subscription");
        assertThat(verdict("root", "{'client':'listener','topic':'news','publisher':'limited'}"))
                .isEqualTo("not-delivered: the ACL of the publisher limited does not allow publishing to news");
        assertThat(verdict("root", "{'client':'listener','topic':'news','publisher':'listener'}"))
                .startsWith("delivered");
    }

    @Test
    void shouldExplainWhatAnOfflineSessionQueues() throws Exception {
        MqttTestClient away = client(second, "away", "ann").startSession(600);
        away.subscribe("kept", AT_LEAST_ONCE);
        away.subscribe("lost", MqttQos.AT_MOST_ONCE);
        away.disconnect();
        await().until(() -> !get("clients/away").path("connected").asBoolean());

        assertThat(verdict("ann", "{'client':'away','topic':'kept'}")).startsWith("queued: the client is offline");
        assertThat(verdict("ann", "{'client':'away','topic':'lost'}")).matches("not-delivered: .* with QoS 0");
        as("root").expect(204, "DELETE", "clients/away", "");
    }

    @Test
    void shouldNameTheMemberOfAGroupThatGetsAMessageOnlyToAdministrators() throws Exception {
        MqttTestClient own = client(first, "worker-a", "ann").connect();
        MqttTestClient other = client(first, "worker-b", "root").connect();
        own.subscribe("$share/g/jobs", AT_LEAST_ONCE);
        other.subscribe("$share/g/jobs", AT_LEAST_ONCE);
        List<String> jobs = List.of("job/1", "job/2", "job/3", "job/4");
        jobs.forEach(job -> own.publish("jobs", AT_LEAST_ONCE, job, "entity", job));
        await().until(() -> own.payloads().size() + other.payloads().size() == jobs.size());
        String about = "{'client':'worker-a','topic':'jobs','entity':'%s'}";
        String mine = about.formatted(own.payloads().get(0));
        String theirs = about.formatted(other.payloads().get(0));

        assertThat(verdict("ann", mine)).startsWith("delivered");
        assertThat(verdict("root", theirs)).matches("not-delivered: .* go to client worker-b");
        assertThat(checks("ann", theirs)).contains("go to another member").doesNotContain("worker-b");
        assertThat(verdict("ann", "{'client':'worker-a','topic':'jobs','geofence':'CIRCLE (0 0, 9)'}"))
                .isEqualTo("not-delivered: the message has a geofence, but the client has no current location");
    }

    @Test
    void shouldExplainByThePointOfAnEntityOnlyToThoseWhoMayReadTheWorld() throws Exception {
        put("lamp", "{'type':'Feature','categories':['lamp'],'geometry':{'type':'Point','coordinates':[3,4]}}");
        client(first, "at-lamp", "eve")
                .connect()
                .subscribe("cars/#", AT_LEAST_ONCE, "neighborhood", AREA, "geofence", "CIRCLE (3 4, 10)");
        String question = "{'client':'at-lamp','topic':'cars/1','entity':'lamp'}";

        await().untilAsserted(() -> assertThat(checks("chief", question)).contains("lamp is inside the geofence"));
        for (String user : List.of("eve", "root")) {
            assertThat(checks(user, question))
                    .contains("whether the world model gives it one")
                    .doesNotContain("inside", "POINT");
        }
    }

    @Test
    @OwnStack("uses up the failed logins of its address")
    void shouldServeWhoIsLoggedInWhileOthersAtTheAddressFailToLogIn() throws Exception {
        String cookie = as("root")
                .send("POST", "session", "{'user':'root','password':'secret'}")
                .headers()
                .firstValue("Set-Cookie")
                .orElseThrow()
                .split(";", 2)[0];
        ApiClient browser = new ApiClient(cluster.console, "Cookie", cookie);
        ApiClient script = as("root");
        for (int i = 0; i < 5; i++) {
            failUntilLimited(console, "GET /api/edges");
            browser.expect(200, "GET", "edges", "");
            script.expect(200, "GET", "edges", "");
            failUntilLimited(secondHttp, "GET /edge");
            browser.expect(200, "GET", "edges", "");
        }
        browser.expect(204, "POST", "publish", "{'topic':'t'}");
    }

    private void failUntilLimited(int port, String request) {
        // A limited login is refused only if many others wait for their turn, so no guess waits for its answer.
        var isRefused = new AtomicBoolean();
        await().pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofSeconds(60))
                .until(() -> {
                    var _ = http.sendAsync(
                                    request(port, request, "mallory", "guess " + UUID.randomUUID()),
                                    HttpResponse.BodyHandlers.discarding())
                            .thenAccept(answer -> isRefused.compareAndSet(false, answer.statusCode() == 429));
                    return isRefused.get();
                });
    }

    /**
     * Asks the first edge to explain a fix of the car for a client. Returns the edge's checks, with all points removed
     * from the text.
     */
    private String probe(String user, String client, String lonLat) throws Exception {
        URI url = URI.create("http://127.0.0.1:%s/clients?id=%s&topic=cars/1&entity=car/1&location=POINT+(%s)"
                .formatted(firstHttp, client, lonLat));
        String answer = http.send(
                        HttpRequest.newBuilder(url)
                                .header("Authorization", HttpAuthenticator.basic(user, "secret"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
        return answer.substring(answer.indexOf("checks")).replaceAll("POINT \\(.*?\\)", "");
    }

    private String verdict(String user, String question) throws Exception {
        JsonNode verdict = as(user).expect(200, "POST", "explain", question).path("verdict");
        return verdict.path("outcome").asText() + ": " + verdict.path("reason").asText();
    }

    /** Returns the answer of the endpoint {@code explain}, without the numbers that change over time. */
    private String checks(String user, String question) throws Exception {
        return as(user).expect(200, "POST", "explain", question)
                .toString()
                .replaceAll("heartbeat \\d+|partition is -?\\d+", "");
    }

    private JsonNode explain(int status, String client) throws Exception {
        String question = "{'client':'%s','topic':'t','entity':'e/1','payload':'1'}".formatted(client);
        return as("ann").expect(status, "POST", "explain", question);
    }

    /** Adds an entity to the world model until the end of the test. */
    private void put(String id, String feature) throws Exception {
        as("map").expect(200, "PUT", "entities/" + id, feature);
        cluster.add(() -> as("map").expect(204, "DELETE", "entities/" + id, ""));
    }

    private MqttTestClient client(int port, String id, String user) {
        return cluster.add(
                MqttTestClient.builder(port, id).credentials(user, "secret").build());
    }

    private String next(String path) throws Exception {
        return get(path).required("next").asText();
    }

    private JsonNode get(String path) throws Exception {
        return as("root").expect(200, "GET", path, "");
    }

    private ApiClient as(String user) throws IOException {
        return new ApiClient(cluster.console, "Authorization", HttpAuthenticator.basic(user, "secret"));
    }

    private int status(int port, String line, String user) throws Exception {
        return status(port, line, user, "secret");
    }

    private int status(int port, String line, String user, String password) throws Exception {
        return http.send(request(port, line, user, password), HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private static HttpRequest request(int port, String line, String user, String password) {
        String[] parts = line.split(" ", 2);
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + parts[1]))
                .method(parts[0], HttpRequest.BodyPublishers.noBody());
        if (!user.isEmpty()) {
            request.header("Authorization", HttpAuthenticator.basic(user, password));
        }
        return request.build();
    }
}
