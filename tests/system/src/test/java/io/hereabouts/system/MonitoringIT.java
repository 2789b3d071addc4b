package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.connectors.source.feed.FeedSourceConfig;
import io.hereabouts.runtime.fetch.HttpResource;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Ports;
import java.io.File;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the dashboard and the alert rules of deploy/docker/monitoring in a real Prometheus that scrapes a real stack.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MonitoringIT {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Matches a metric name with its label matchers. */
    private static final Pattern SELECTOR = Pattern.compile("\\b(up|(hereabouts|jvm|process)_\\w+)\\b(\\{[^}]*})?");

    private static final String CONFIG = """
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: ['%s']
            scrape_configs: [{job_name: hereabouts, static_configs: [{targets: ['127.0.0.1:%d']}]}]
            """;

    private static final String RULES = """
            collections: {zones: {geofences: {stages: [{categories: [zone]}]}, topic: t, detect: enter}}
            webhooks: {dispatch: {events: 'zones/enter/zone/none', url: 'http://127.0.0.1:9/'}}
            """;

    private final ProcessHealth health = EmbeddedStack.health();
    private Cluster cluster;
    private Http prometheus;
    private MqttTestClient client;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory, 2);
        StackSettings settings =
                cluster.settings("rules.file=" + Files.writeString(directory.resolve("rules.yaml"), RULES));
        OpsEndpoint endpoint = cluster.add(OpsEndpoint.open(Settings.opsAddress(settings), health));
        prometheus = startPrometheus(directory, endpoint.port());
        EmbeddedStack stack = cluster.add(
                EmbeddedStack.launch(settings, endpoint.metrics(), TwoEdges.CITY.entities(), health, line -> {}));
        stack.startTracker(endpoint.metrics());
        stack.startConsole(endpoint.metrics());
        String url = cluster.add(new OneStationFeed()).url(OneStationFeed.KEY);
        HttpResource feed = HttpResource.of(url, List.of("X-Key: " + OneStationFeed.KEY), System::getenv);
        cluster.add(new FeedSourceConfig("bikes", feed, null, Duration.ofSeconds(30), line -> {})
                .launch(settings, Settings.topics(settings), endpoint.metrics()));
        client = cluster.add(MqttTestClient.connected(stack.mqttPort(), "client"));
        client.subscribe("t", MqttQos.AT_LEAST_ONCE, "neighborhood", TwoEdges.neighborhood());
        await().until(() -> prometheus.status("/-/ready") == 200);
        await().untilAsserted(() -> assertData("hereabouts_ready == 1"));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void shouldHaveDataForEveryQueryOfTheDashboard() throws Exception {
        JsonNode dashboard =
                JSON.readTree(new File("../../deploy/docker/monitoring/grafana/dashboards/hereabouts.json"));
        List<String> panels = dashboard.findValuesAsText("expr");
        List<String> variables = dashboard.path("templating").findValuesAsText("query").stream()
                .filter(query -> query.startsWith("label_values"))
                .map(query -> query.replaceFirst("label_values\\((.*), (\\w+)\\)", "count by ($2) ($1)"))
                .toList();
        // This publication is refused and dropped, because the error panels show only reasons that have occurred.
        client.publish("t", MqttQos.AT_MOST_ONCE, "x", "entity", TwoEdges.neighbor(), "location", "nowhere");

        assertThat(panels).isNotEmpty();
        assertThat(variables).isNotEmpty().allSatisfy(query -> assertData(interpolate(query)));
        await().pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            client.publish("t", MqttQos.AT_LEAST_ONCE, "x", "entity", TwoEdges.neighbor());
            for (String query : panels) {
                assertData(interpolate(query));
            }
        });
    }

    @Test
    void shouldHaveDataForEverySelectorOfTheAlerts() {
        await().untilAsserted(() -> assertThat(api("rules").findValuesAsText("query"))
                .isNotEmpty()
                .allSatisfy(rule -> assertThat(SELECTOR.matcher(rule).results().map(MatchResult::group))
                        .isNotEmpty()
                        .allSatisfy(this::assertData)));
    }

    @Test
    void shouldAlertOnlyWhenAComponentIsNotReady() {
        await().untilAsserted(() -> {
            assertThat(api("rules").findValuesAsText("health")).containsOnly("ok");
            assertThat(criticalAlerts()).isEmpty();
        });

        health.stopping();

        await().untilAsserted(() -> assertThat(criticalAlerts()).containsExactly("HereaboutsNotReady"));
    }

    private Http startPrometheus(Path directory, int target) throws Exception {
        Path config = Files.writeString(
                directory.resolve("prometheus.yml"),
                CONFIG.formatted(AlertRulesIT.DIRECTORY.resolve("alerts.yml"), target));
        int port = Ports.free();
        Process process = new ProcessBuilder(
                        "prometheus",
                        "--config.file=" + config,
                        "--storage.tsdb.path=" + directory.resolve("tsdb"),
                        "--web.listen-address=127.0.0.1:" + port,
                        "--log.level=warn")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        cluster.<AutoCloseable>add(() -> process.destroyForcibly().waitFor());
        return new Http(port);
    }

    /** Replaces the variables as Grafana does. */
    private static String interpolate(String query) {
        return query.replace("$job", "hereabouts").replace("$instance", ".+").replace("$__rate_interval", "1m");
    }

    /**
     * Returns the names of the critical alerts that are pending or firing. Warnings, such as about latency, are ignored
     * because they depend on this machine's load.
     */
    private List<String> criticalAlerts() throws Exception {
        return query("ALERTS{severity='critical'}").findValuesAsText("alertname");
    }

    private void assertData(String query) throws Exception {
        assertThat(query(query))
                .as(query)
                .map(series -> series.at("/value/1").asText())
                .isNotEmpty()
                .doesNotContain("NaN");
    }

    private JsonNode query(String query) throws Exception {
        return api("query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8))
                .path("result");
    }

    private JsonNode api(String path) throws Exception {
        HttpResponse<String> response = prometheus.get("/api/v1/" + path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JSON.readTree(response.body()).path("data");
    }
}
