package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.AppInfoParser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

class ComposeFilesTest {

    static final String BASE = "../../docker-compose.yml";
    static final String SECURE = "../../deploy/docker/secure.yml";
    private static final String CLUSTER = "../../deploy/docker/cluster.yml";

    /** The YAML tag with which a file removes a value of an earlier file. {@link #read} returns it as text. */
    private static final String RESET = "!reset";

    @ParameterizedTest
    @ValueSource(strings = {BASE, CLUSTER})
    void shouldPublishOnlyMqttBeyondLoopback(String file) throws IOException {
        assertThat(services(file)
                        .propertyStream()
                        .flatMap(service -> service.getValue().path("ports").valueStream())
                        .map(JsonNode::asText))
                .isNotEmpty()
                .allMatch(port -> port.matches(
                        "127\\.0\\.0\\.1:.*|\\$\\{UNAUTHENTICATED_MQTT_ADDRESS:-127.0.0.1}:.*:(1883|8000)"));
    }

    @Test
    void shouldLetTheEdgeAndTheConsoleStartWithoutASecurityFile() throws IOException {
        assertThat(services(BASE).properties())
                .filteredOn(service -> service.getValue()
                        .at("/environment/HEREABOUTS_SECURITY_ALLOW_UNAUTHENTICATED")
                        .asBoolean())
                .extracting(Map.Entry::getKey)
                .containsExactly("edge", "console");
    }

    @Test
    void shouldPublishOnlyTlsPortsOfTheSecuredServers() throws IOException {
        JsonNode secure = services(SECURE);

        assertThat(services(BASE).properties())
                .filteredOn(service -> service.getValue().has("ports"))
                .extracting(Map.Entry::getKey)
                .filteredOn(name -> !secure.path(name).path("ports").asText().equals(RESET))
                .containsOnly("haproxy", "grafana");
        assertThat(secure.at("/haproxy/deploy/replicas").asText()).isEqualTo("0");
        assertThat(secure.findValues("ports").stream().flatMap(JsonNode::valueStream))
                .map(port -> port.asText().replaceFirst(".*:", ""))
                .hasSize(3)
                .allSatisfy(port -> assertThat(Path.of("../../deploy/docker/haproxy.cfg"))
                        .content()
                        .contains("bind :" + port + " ssl "));
    }

    @Test
    void shouldGiveTheSecuredGrafanaALoginWithoutADefaultPassword() throws IOException {
        JsonNode grafana = services(SECURE).at("/grafana/environment");

        assertThat(grafana.path("GF_AUTH_ANONYMOUS_ENABLED").asText()).isEqualTo("false");
        assertThat(grafana.path("GF_AUTH_DISABLE_LOGIN_FORM").asText()).isEqualTo("false");
        assertThat(grafana.path("GF_SECURITY_ADMIN_PASSWORD").asText()).startsWith("${GRAFANA_PASSWORD:?");
    }

    @ParameterizedTest
    @ValueSource(strings = {"edge", "console"})
    void shouldLetTheTlsProxyFindOnlyServersThatHaveTheSecurityFile(String server) throws IOException {
        String prefix =
                services(SECURE).at("/haproxy-tls/environment/ALIAS_PREFIX").asText();

        assertThat(prefix).isNotEmpty();
        assertThat(texts(services(SECURE).at("/" + server + "/networks/default/aliases")))
                .contains(prefix + server);
        assertThat(Path.of("../../deploy/docker/haproxy.cfg")).content().contains("${ALIAS_PREFIX}" + server);
    }

    @ParameterizedTest
    @ValueSource(strings = {"edge", "console"})
    void shouldMountTheDirectoryOfTheSecurityFile(String server) throws IOException {
        JsonNode service = services(SECURE).path(server);
        Path file = Path.of(service.at("/environment/HEREABOUTS_SECURITY_FILE").asText());

        assertThat(texts(service.path("volumes"))).containsExactly("./security:" + file.getParent() + ":ro,z");
        assertThat(service.path("group_add")).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {BASE, SECURE, CLUSTER})
    void shouldMountNoFileOfTheCheckoutAndSatisfySelinux(String file) throws IOException {
        for (JsonNode service : services(file)) {
            boolean isUnconfined = texts(service.path("security_opt")).contains("label=disable");
            assertThat(texts(service.path("volumes")))
                    .filteredOn(volume -> volume.matches("[./$].*"))
                    .noneMatch(mount -> mount.contains("deploy/"))
                    .allMatch(mount -> isUnconfined || mount.endsWith(",z"));
        }
    }

    @Test
    void shouldShareTheSecretsOfWebhooksAndLetOnlyTheConsoleWriteThem() throws IOException {
        JsonNode services = services(BASE);
        String setting = "/environment/HEREABOUTS_WEBHOOKS_SECRETS_DIRECTORY";
        String directory = services.at("/console" + setting).asText();

        assertThat(services.at("/tracker" + setting).asText()).isEqualTo(directory);
        assertThat(texts(services.at("/console/volumes"))).contains("webhook-secrets:" + directory);
        assertThat(texts(services.at("/tracker/volumes"))).contains("webhook-secrets:" + directory + ":ro");
        assertThat(Path.of("../../deploy/docker/Dockerfile")).content().contains("10001 -m 700 " + directory);
    }

    @Test
    void shouldTellTheClientsWhereTheServersAreAndPassTheirLogins() throws IOException {
        JsonNode cli = services(BASE).at("/cli/environment");

        assertThat(cli.path("HEREABOUTS_MQTT_HOST").asText()).isEqualTo("haproxy");
        assertThat(texts(services(SECURE).at("/haproxy-tls/networks/default/aliases")))
                .contains("haproxy");
        assertThat(cli.path("HEREABOUTS_CONSOLE_URL").asText()).isEqualTo("http://console:8080");
        for (JsonNode client : List.of(
                cli,
                services(SECURE).at("/source/environment"),
                services(SECURE).at("/sink/environment"))) {
            assertThat(client.fieldNames())
                    .toIterable()
                    .contains("HEREABOUTS_MQTT_USERNAME", "HEREABOUTS_MQTT_PASSWORD");
        }
    }

    @Test
    void shouldLetPrometheusFindEveryFeedByOneName() throws IOException {
        JsonNode feed = services(BASE).path("feed");
        JsonNode discovery = read("../../deploy/docker/monitoring/prometheus/prometheus.yml")
                .at("/scrape_configs/0/dns_sd_configs/0");

        assertThat(texts(feed.at("/networks/default/aliases"))).isNotEmpty().isSubsetOf(texts(discovery.path("names")));
        assertThat(feed.at("/environment/HEREABOUTS_HTTP_PORT")).isEqualTo(discovery.path("port"));
    }

    @ParameterizedTest
    @ValueSource(strings = {BASE, CLUSTER})
    void shouldBackUpEveryVolumeThatCannotBeMadeAgain(String file) throws IOException {
        List<String> saved = new ArrayList<>(List.of("prometheus-data", "kafka-keys", "kafka-client"));
        texts(services(file).at("/tar/volumes")).forEach(mount -> saved.add(mount.replaceFirst(":/volumes/.*", "")));

        assertThat(read(file).path("volumes").fieldNames()).toIterable().isSubsetOf(saved);
    }

    @Test
    void shouldKeepTheMajorVersionsAndPinTheDistributions() {
        assertThat(Path.of("../../deploy/docker/postgis.Dockerfile"))
                .content()
                .containsPattern("(?m)^FROM postgres:16-[a-z]+$");
        assertThat(Path.of("../../deploy/docker/Dockerfile"))
                .content()
                .doesNotContainPattern("temurin[:-](?!25-jre-[a-z]+ |25-(?!jre)[a-z]+ )");
    }

    @ParameterizedTest
    @ValueSource(strings = {BASE, CLUSTER})
    void shouldRunTheTestedVersionOfKafka(String file) throws IOException {
        assertThat(services(file))
                .filteredOn(service -> service.path("environment").has("KAFKA_NODE_ID"))
                .isNotEmpty()
                .extracting(broker -> broker.path("image").asText())
                .containsOnly("apache/kafka:" + AppInfoParser.getVersion());
    }

    @ParameterizedTest
    @ValueSource(strings = {"resolver", "router", "tracker", "edge", "console", "feed", "sink", "kafka-source"})
    void shouldDependOnEveryBrokerSoThatKafkaStopsLast(String server) throws IOException {
        String dependencies = "/" + server + "/depends_on";

        assertThat(services(BASE).at(dependencies).fieldNames()).toIterable().contains("kafka");
        assertThat(services(CLUSTER).at(dependencies).fieldNames()).toIterable().contains("kafka-2", "kafka-3");
    }

    @ParameterizedTest
    @ValueSource(strings = {BASE, SECURE, CLUSTER})
    void shouldPullNoImageButKafka(String file) throws IOException {
        assertThat(servicesWithImage(file)).isNotEmpty().allSatisfy((name, service) -> {
            boolean isKafka = service.path("image").asText().startsWith("apache/kafka:");
            assertThat(service.path("pull_policy").asText()).as(name).isEqualTo(isKafka ? "" : "never");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {BASE, SECURE, CLUSTER})
    void shouldBoundTheLogOfEveryContainer(String file) throws IOException {
        assertThat(servicesWithImage(file))
                .isNotEmpty()
                .allSatisfy(
                        (name, service) -> assertThat(service.path("logging").toString())
                                .as(name)
                                .isIn(
                                        "{\"driver\":\"none\"}",
                                        "{\"driver\":\"json-file\",\"options\":{\"max-size\":\"10m\",\"max-file\":\"5\"}}"));
    }

    @Test
    void shouldTakeEveryImageOfHereaboutsFromOneVariableAndNeverBuildAPublishedImage() throws IOException {
        String image = "${HEREABOUTS_IMAGE:-hereabouts}";
        JsonNode services = services(BASE);

        assertThat(services)
                .filteredOn(service -> !service.at("/build/context").asText().equals("deploy/docker"))
                .extracting(service -> service.path("image").asText())
                .containsOnly(image, "hereabouts-postgis", "apache/kafka:" + AppInfoParser.getVersion());
        assertThat(services)
                .filteredOn(service -> service.at("/build/context").asText().equals("."))
                .extracting(service -> service.at("/build/args/PUBLISHED_IMAGE").asText())
                .containsOnly("${HEREABOUTS_IMAGE:-}");
        assertThat(Path.of("../../deploy/docker/Dockerfile")).content().contains("RUN [ -z \"$PUBLISHED_IMAGE\" ] ||");
    }

    /** Returns the services that a file defines, without those that it only changes. */
    private static Map<String, JsonNode> servicesWithImage(String file) throws IOException {
        return services(file)
                .propertyStream()
                .filter(service ->
                        service.getValue().has("image") || service.getValue().has("build"))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private static List<String> texts(JsonNode list) {
        return list.valueStream().map(JsonNode::asText).toList();
    }

    static JsonNode services(String file) throws IOException {
        return read(file).path("services");
    }

    private static JsonNode read(String file) throws IOException {
        // Jackson's YAML reader does not resolve anchors.
        Object compose = new Yaml().load(Files.readString(Path.of(file)).replace(RESET + " []", "'" + RESET + "'"));
        return new ObjectMapper().valueToTree(compose);
    }
}
