package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.console.http.Gzip;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.security.PasswordHash;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code POST /api/publish/<topic>} on a stack with a security file and the ready rules. */
@SuppressWarnings("NullAway.Init")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PostingIT {

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String SECRET = PasswordHash.newSecret();
    private static final String HASH = PasswordHash.ofSecret(SECRET);
    private static final String FORM = "application/x-www-form-urlencoded";
    private static final int USERS = 1_100;

    private Path directory;
    private Cluster cluster;
    private EmbeddedStack stack;
    private URI console;
    private ApiClient admin;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        Files.write(
                directory.resolve("passwords"),
                IntStream.range(0, USERS).mapToObj(i -> "u" + i + ":" + HASH).toList());
        cluster = new Cluster(directory, 1);
        cluster.applyRules(Files.readString(Path.of("../../docs/examples/devices.yaml")));
        stack = cluster.startStack(List.of(), "security.file=" + secure(SECRET), "security.reload=100ms");
        stack.serve(cluster.add(OpsEndpoint.open(Settings.opsAddress(cluster.settings()), EmbeddedStack.health())));
        stack.startTracker(cluster.meters);
        console = stack.startConsole(cluster.meters).url();
        admin = new ApiClient(console, "Authorization", basic("admin"));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void shouldLocateAPhoneWithOwnTracks() throws Exception {
        String location = """
                {"_type":"location","_id":"3f1c9a20","acc":12,"alt":41,"batt":80,"bs":1,"conn":"w","created_at":%1$d,\
                "lat":52.5,"lon":13.4,"m":1,"tid":"ph","topic":"owntracks/anna/phone","tst":%1$d,"vac":3,"vel":4}""".formatted(Instant.now().getEpochSecond());
        ApiClient app = new ApiClient(console, "Authorization", basic("anna"))
                .with("Content-Type", "application/json; charset=utf-8");

        assertThat(app.expect(200, "POST", "publish/owntracks%2Fanna%2Fphone", location))
                .hasToString("[]");

        awaitState("phone/anna", "[13.4,52.5]", "\"battery\":80");
        // The app posts an empty body when its user deletes a friend.
        assertThat(post("anna", "owntracks/anna/phone", "").join().body()).isEqualTo("[]");
    }

    @Test
    void shouldRefuseAMessageIfNothingThatItsRuleDerivesIsGranted() {
        CompletableFuture<HttpResponse<String>> answer = post("u5", "teltonika/5/data", """
                {"state": {"reported": {"ts": 1709288100000, "latlng": "52.5,13.4", "sat": 9}}}""");

        assertStatus(403, answer);
        assertThat(answer.join().body()).contains("not authorized to publish to readings/", "derives");
    }

    @Test
    void shouldLocateAPhoneWithEachVersionOfTraccarClient() {
        String url = "osmand/u1?auth=u1:" + SECRET;
        long now = Instant.now().getEpochSecond();
        String fields = "id=48241179&timestamp=%d&lat=52.5&lon=%s&speed=4.5&bearing=90.0&altitude=41.0&accuracy=12.0";
        String json = """
                {"location":{"timestamp":"%1$s","coords":{"latitude":52.5,"longitude":13.42,"accuracy":12,"speed":2,\
                "heading":-1,"altitude":41},"is_moving":false,"odometer":0,"event":"motionchange","battery":\
                {"level":0.5,"is_charging":false},"activity":{"type":"still"},"extras":{"alarm":"sos"},\
                "_":"&id=48241179&lat=52.5&lon=13.42&timestamp=%1$s&"},"device_id":"48241179"}""".formatted(Instant.ofEpochSecond(now - 1));

        assertStatus(200, send(request(url + "&" + fields.formatted(now - 2, "13.41") + "&batt=80.0", new byte[0])));
        awaitState("phone/u1", "[13.41,52.5]", "\"knots\":4.5", "\"battery\":80");

        assertStatus(200, send(request(url, json.getBytes(UTF_8)).setHeader("Content-Type", "application/json")));
        awaitState("phone/u1", "[13.42,52.5]", "\"knots\":3.88", "\"battery\":50", "\"alarm\":\"sos\"");

        assertStatus(
                200, send(request(url, (fields.formatted(now, "13.43") + "&batt=49&charge=false").getBytes(UTF_8))));
        awaitState("phone/u1", "[13.43,52.5]", "\"battery\":49", "\"alarm\":\"\"");
    }

    @Test
    void shouldLocateTheDevicesOfAWebhookOfTheThingsStack() {
        String uplink = """
                {"end_device_ids":{"device_id":"cow-%1$d","application_ids":{"application_id":"farm"},\
                "dev_eui":"70B3D5000000A00%1$d"},"correlation_ids":["gs:uplink:01"],"received_at":"%2$s",\
                "uplink_message":{"f_port":2,"f_cnt":17,"frm_payload":"AQI=","decoded_payload":{"battery":41,\
                "latitude":53.5,"longitude":10.%1$d},"rx_metadata":[{"gateway_ids":{"gateway_id":"barn"},"rssi":-91}],\
                "received_at":"%2$s"}}""";
        for (int cow = 1; cow <= 2; cow++) {
            byte[] body = uplink.formatted(cow, Instant.now()).getBytes(UTF_8);
            assertStatus(
                    200,
                    send(request("v3/farm/devices/cow-" + cow + "/up", body)
                            .header("Authorization", basic("admin"))
                            .setHeader("Content-Type", "application/json")));
            awaitState("lora/cow-" + cow, "[10." + cow + ",53.5]", "\"battery\":41");
        }
    }

    @Test
    void shouldGuessARuleFromAPostedQuery() {
        String fix = "id=7&lat=49.4&lon=8.6&timestamp=" + Instant.now().getEpochSecond();
        assertStatus(200, send(request("gps/van7?" + fix + "&auth=admin:" + SECRET, new byte[0])));

        await().untilAsserted(() -> assertThat(
                        admin.expect(200, "GET", "devices/unrecognized", "").toString())
                .contains("gps/van7", "49.4° N, 8.6° E")
                .doesNotContain(SECRET));
    }

    @Test
    void shouldDeliverTheTopicNameAndTheBodyAsTheyAre() throws Exception {
        byte[] binary = {'a', '=', 0, (byte) 0xFF, '%'};
        try (MqttTestClient subscriber = subscribe("+/raw/#")) {
            for (String topic : List.of("/raw/a", "a/raw//b/", "a/raw/a;b=c", "a/raw/K%C3%B6ln%20%25")) {
                assertStatus(200, send(request(topic, binary).header("Authorization", basic("admin"))));

                Mqtt5Publish received =
                        Objects.requireNonNull(subscriber.received().poll(1, TimeUnit.MINUTES));
                assertThat("/" + received.getTopic())
                        .isEqualTo(URI.create("http://h/" + topic).getPath());
                assertThat(received.getPayloadAsBytes()).isEqualTo(binary);
            }
        }
    }

    @Test
    void shouldDecompressABodyAndRefuseWhatWouldHaveNoEffect() throws Exception {
        byte[] open = "open".getBytes(UTF_8);
        byte[] empty = Gzip.compress(new byte[0]);
        byte[] endless = new String(empty, ISO_8859_1).repeat(100_000).getBytes(ISO_8859_1);
        try (MqttTestClient subscriber = subscribe("own/u6")) {
            assertStatus(400, post("u6", "own/u6?retain=true&entity=door/1", "open"));
            assertStatus(415, postEncoded("br", open));
            assertStatus(415, postEncoded("gzip, gzip", Gzip.compress(Gzip.compress(open))));
            assertStatus(400, postEncoded("gzip", open));
            assertStatus(400, postEncoded("gzip", Arrays.copyOf(Gzip.compress(open), 15)));
            assertStatus(413, postEncoded("gzip", Gzip.compress(new byte[50 << 20])));
            assertThat(postEncoded("gzip", endless).join().statusCode()).isNotEqualTo(500);

            assertStatus(200, postEncoded("GZIP", Gzip.compress(open)));
            assertStatus(200, postEncoded("gzip", Gzip.compress("n=1".getBytes(UTF_8))));
            assertStatus(200, postEncoded("identity", open));
            assertStatus(200, post("u6", "own/u6?event=up", "uplink"));

            await().untilAsserted(() -> assertThat(subscriber.payloads())
                    .filteredOn(payload -> !payload.isEmpty())
                    .containsExactly("open", "{\"n\":\"1\"}", "open", "uplink"));
        }
    }

    @Test
    void shouldAnswerEachOfConcurrentRequestsForItselfOnOneConnection() throws Exception {
        record Case(String topic, String body, int status) {}
        String tooLarge = "x".repeat(1_900_000);
        List<Case> cases = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            cases.addAll(List.of(
                    new Case("own/u2/" + i, tooLarge, 413),
                    new Case("own/u2/" + i, "{\"n\":" + i + "}", 200),
                    new Case("own/u3", "x", 403),
                    new Case("$SYS/x", "x", 400),
                    new Case("own/u2/+", "x", 400),
                    new Case("own/u2/%01", "x", 400),
                    new Case("own/u2/%FF", "x", 400),
                    new Case("own/u2" + "/a".repeat(1_000), "x", 400)));
        }
        try (MqttTestClient subscriber = subscribe("own/u2/#")) {
            assertStatus(413, post("u2", "own/u2/0", tooLarge));
            List<String> connections = clientsOf("u2");

            List<CompletableFuture<HttpResponse<String>>> answers = cases.stream()
                    .map(each -> post("u2", each.topic(), each.body()))
                    .toList();

            for (int i = 0; i < cases.size(); i++) {
                assertStatus(cases.get(i).status(), answers.get(i));
            }
            await().until(() -> subscriber.payloads().size() == 6);
            assertThat(clientsOf("u2")).hasSize(1).isEqualTo(connections);
        }
    }

    @Test
    void shouldNotLocateAMessageByAnEarlierRequest() throws Exception {
        admin.expect(204, "POST", "publish", "{'topic':'probe','location':'POINT (13.4 52.5)'}");
        assertStatus(200, post("admin", "zigbee2mqtt/lamp", "{\"state\":\"ON\"}"));

        awaitState("zigbee/lamp", "", "ON");
    }

    @Test
    void shouldPublishOnlyByPostAndNotForAnotherWebsite() throws Exception {
        String cookie = admin.send("POST", "session", "{'user':'u4','password':'" + SECRET + "'}")
                .headers()
                .firstValue("Set-Cookie")
                .orElseThrow()
                .split(";", 2)[0];
        try (MqttTestClient subscriber = subscribe("own/u4")) {
            HttpRequest.Builder forged = request("own/u4?n=1", new byte[0]).header("Cookie", cookie);
            for (String origin : List.of("https://evil.example", "http://localhost:81", "null")) {
                assertStatus(403, send(forged.copy().header("Origin", origin)));
            }
            for (String method : List.of("GET", "HEAD", "PUT")) {
                assertStatus(404, send(forged.copy().method(method, HttpRequest.BodyPublishers.noBody())));
            }
            assertThat(send(request("own/u4", new byte[0])).join().headers().firstValue("WWW-Authenticate"))
                    .hasValueSatisfying(challenge -> assertThat(challenge).startsWith("Basic "));

            assertStatus(200, send(request("own/u4?n=2", new byte[0]).header("Cookie", cookie)));

            await().untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("{\"n\":\"2\"}"));
        }
    }

    @Test
    void shouldRefuseARevokedPasswordAndCloseItsConnection() throws Exception {
        String changed = PasswordHash.newSecret();
        assertStatus(200, post("leaver", "own/leaver", "1"));
        assertThat(clientsOf("leaver")).hasSize(1);

        secure(changed);

        await().untilAsserted(() -> assertStatus(401, post("leaver", "own/leaver", "2")));
        await().until(() -> clientsOf("leaver").isEmpty());
        assertStatus(200, send(request("own/leaver?auth=leaver:" + changed, new byte[0])));
        secure(SECRET);
        await().untilAsserted(() -> assertStatus(200, post("leaver", "own/leaver", "3")));
    }

    @Test
    void shouldDelayAndThenRefuseAUserAboveItsRateLimit() {
        assertStatus(200, post("slow", "own/slow", "1"));
        CompletableFuture<HttpResponse<String>> delayed = post("slow", "own/slow", "2");
        List<CompletableFuture<HttpResponse<String>>> further = new ArrayList<>();

        await().pollInterval(Duration.ofSeconds(1))
                .atMost(Duration.ofSeconds(30))
                .until(() -> {
                    further.add(post("slow", "own/slow", "3"));
                    return further.stream()
                            .anyMatch(each -> each.isDone() && each.join().statusCode() == 429);
                });
        assertStatus(200, delayed);
    }

    @Test
    void shouldKeepAtMostAThousandConnections() {
        for (int first = 50; first < USERS; first += 50) {
            IntStream.range(first, first + 50)
                    .mapToObj(i -> post("u" + i, "own/u" + i, "1"))
                    .toList()
                    .forEach(answer -> assertStatus(200, answer));
        }
        // The connection of the user with the rate limit may be replaced, but still in use.
        await().untilAsserted(() ->
                assertThat(admin.allPages("clients?q=console-", "clients")).hasSizeBetween(1, 1_001));
    }

    private Path secure(String passwordOfLeaver) throws IOException {
        Path next = Files.writeString(directory.resolve("next.yaml"), """
                users:
                  admin: {password: '%1$s', roles: [admin]}
                  anna: {password: '%1$s', roles: [device]}
                  slow: {password: '%1$s', roles: [device, slow]}
                  leaver: {password: '%2$s', roles: [device]}
                password-files: [{path: passwords, roles: [device]}]
                roles:
                  admin:
                    permissions: [read-state, administer]
                    publish: [{topics: '#', about: anything}]
                    subscribe: [{topics: '#'}]
                  device:
                    client-ids: ['${username}']
                    publish:
                      - {topics: ['own/${username}/#', 'owntracks/${username}/#', 'osmand/${username}']}
                      - {topics: 'teltonika/#'}
                      - {topics: 'readings/phone/${username}/#', about: {entities: ['phone/${username}']}}
                  slow: {messages-per-second: 0.06}
                """.formatted(
                        HASH, passwordOfLeaver.equals(SECRET) ? HASH : PasswordHash.ofSecret(passwordOfLeaver)));
        return Files.move(next, directory.resolve("security.yaml"), StandardCopyOption.ATOMIC_MOVE);
    }

    private List<String> clientsOf(String user) throws Exception {
        return admin.allPages("clients?q=console-", "clients").stream()
                .filter(client -> client.path("user").asText().equals(user))
                .map(client -> client.path("id").asText())
                .toList();
    }

    private MqttTestClient subscribe(String topicFilter) {
        MqttTestClient client = MqttTestClient.builder(stack.mqttPort(), "")
                .credentials("admin", SECRET)
                .build()
                .connect();
        client.subscribe(topicFilter, AT_LEAST_ONCE);
        return client;
    }

    private void awaitState(String entity, String coordinates, String... values) {
        await().atMost(Duration.ofMinutes(2)).untilAsserted(() -> {
            JsonNode state = admin.expect(200, "GET", "state/" + entity.replace("/", "%2F"), "");
            assertThat(state.at("/geometry/coordinates")).hasToString(coordinates);
            assertThat(state.path("properties").toString()).contains(values);
        });
    }

    private CompletableFuture<HttpResponse<String>> post(String user, String topic, String body) {
        return send(request(topic, body.getBytes(UTF_8)).header("Authorization", basic(user)));
    }

    private CompletableFuture<HttpResponse<String>> postEncoded(String encoding, byte[] body) {
        return send(request("own/u6", body).header("Authorization", basic("u6")).header("Content-Encoding", encoding));
    }

    /** Returns a request with the content type that curl sends by default. */
    private HttpRequest.Builder request(String topicAndQuery, byte[] body) {
        return HttpRequest.newBuilder(URI.create(console + "api/publish/" + topicAndQuery))
                .header("Content-Type", FORM)
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
    }

    private static CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder request) {
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static void assertStatus(int status, CompletableFuture<HttpResponse<String>> answer) {
        HttpResponse<String> response = answer.join();
        assertThat(response.statusCode())
                .as("%.80s: %s", response.uri(), response.body())
                .isEqualTo(status);
    }

    private static String basic(String user) {
        return HttpAuthenticator.basic(user, SECRET);
    }
}
