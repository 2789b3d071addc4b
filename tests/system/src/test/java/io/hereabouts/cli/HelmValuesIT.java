package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.testkit.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which values the Helm chart rejects, and the properties of its pods that a local process cannot show. */
@Tag("helm")
class HelmValuesIT {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    security.existingSecret=             | security.allowUnauthenticated=true
                    image.repository=                    | image.repository is not set
                    kafka.bootstrapServers=              | kafka.bootstrapServers is not set
                    postgis.url=                         | postgis.url is not
                    postgis.url=postgres://db            | pattern
                    mqtt.tls.existingSecret=             | needs a certificate
                    mqtt.tls.certificateSecret=a         | excludes mqtt.tls.existingSecret
                    mqtt.listeners={tls}                 | Add console.edge
                    mqtt.listeners={udp}                 | must be one of
                    settings.mqtt\\.proxy-protocol=true  | Add console.edge
                    settings.mqtt\\.port=1884            | must not contain mqtt.port
                    settings.hereabouts\\.edge\\.id=a    | Remove the prefix
                    settings.router.threads=2            | object
                    console.ingress.host=                | console.ingress.host is not set
                    source.enabled=true                  | needs source.url
                    source.url=mqtt://ann:secret@broker  | pattern
                    connectors.a.args={edge,--help}      | sink
                    feeds.a.every=5s                     | url
                    feeds.a.url=mqtt://broker            | pattern
                    feeds.a.url=http://ann:secret@host   | would show a key
                    feeds.a.url=http://host?key=$(KEY)   | would show a key
                    feeds.a.url=http://a,feeds.a.headerFile=b | Set feeds.a.existingSecret
                    feeds.a.url=http://a,feeds.b.url=http://b,feeds.b.id=a | have the same id
                    feeds.the-stations-of-all-bike-sharing-systems.url=http://a | over 52 characters
                    edges.replicas=3                     | not allowed
                    edge.replica=3                       | not allowed
                    """)
    void shouldRejectValues(String value, String message) {
        Command.Result result = Chart.template(Chart.ALL_FEATURES, "--set=" + value);

        assertThat(result.exitCode()).as(result.output()).isOne();
        assertThat(result.output()).contains(message);
    }

    /** In a values file, a key whose entries are all commented out is null. */
    @Test
    void shouldAcceptNullForAMapAndStillReplicateThreeTimes() {
        Command.Result result = Chart.template(Chart.ALL_FEATURES, "--set=settings=null,podLabels=null,affinity=null");

        assertThat(result.requireSuccess()).containsPattern("HEREABOUTS_TOPICS_REPLICATION\\s+value: \"3\"");
    }

    @Test
    void shouldGiveTheEdgesThePemFilesOfATlsSecret() throws IOException {
        JsonNode pod = Chart.render(Chart.ALL_FEATURES, "--set=mqtt.tls.existingSecret=,mqtt.tls.certificateSecret=pem")
                .pod("edge");

        assertThat(pod.findValuesAsText("secretName")).containsExactlyInAnyOrder("kafka", "security", "pem");
        assertThat(pod.findValuesAsText("mountPath")).contains("/etc/hereabouts/tls");
        assertThat(pod.toString())
                .contains(
                        "HEREABOUTS_MQTT_TLS_CERT\",\"value\":\"/etc/hereabouts/tls/tls.crt",
                        "HEREABOUTS_MQTT_TLS_KEY\",\"value\":\"/etc/hereabouts/tls/tls.key")
                .doesNotContain("KEYSTORE");
    }

    @ParameterizedTest
    @CsvSource({"false, mqtt ws mqtts", "true, mqtt ws"})
    void shouldAddATlsListenerForACertificateThatNoListenerUses(boolean external, String ports) throws IOException {
        Chart chart = Chart.render(
                Chart.ALL_FEATURES,
                "--set=mqtt.tls.existingSecret=,mqtt.tls.certificateSecret=pem,mqtt.external.enabled=" + external);

        assertThat(chart.object("Service", "hereabouts-mqtt").findValuesAsText("targetPort"))
                .containsExactly(ports.split(" ", -1));
        assertThat(chart.pod("edge").toString()).contains("MQTT_LISTENERS\",\"value\":\"tcp,websocket,tls");
    }

    @ParameterizedTest
    @CsvSource({
        "'', auto, true",
        "'', false, false",
        "jdbc:postgresql:db, auto, false",
        "jdbc:postgresql:db, true, true"
    })
    void shouldGiveTheConsoleAVolumeUnlessTheHistoryIsInPostgis(String url, String enabled, boolean hasVolume)
            throws IOException {
        Chart chart = Chart.render(
                Chart.ALL_FEATURES,
                "--set=postgis.existingSecret=,postgis.url=" + url + ",console.persistence.enabled=" + enabled);
        JsonNode console = chart.object(hasVolume ? "StatefulSet" : "Deployment", "hereabouts-console");

        assertThat(chart.objects())
                .filteredOn(object -> object.at("/spec/template").equals(chart.pod("console")))
                .containsExactly(console);
        assertThat(console.at("/spec/replicas").asInt()).isOne();
        assertThat(console.at("/spec/volumeClaimTemplates")
                        .findValuesAsText("name")
                        .contains("data"))
                .isEqualTo(hasVolume);
        assertThat(console.at("/spec/template/spec/volumes")
                        .findValuesAsText("name")
                        .contains("data"))
                .isEqualTo(!hasVolume);
    }

    @Test
    void shouldMountThePluginsWhereTheLauncherOfEveryPodLooksForThem() throws IOException {
        Chart chart =
                Chart.render(Chart.ALL_FEATURES, "--set=feeds.a.url=https://a,connectors.b.args={source,--from=b}");

        for (String component : "topics edge router resolver tracker console feed connector".split(" ", -1)) {
            assertThat(chart.pod(component).toString())
                    .as(component)
                    .contains(
                            "{\"name\":\"plugins\",\"mountPath\":\"/opt/hereabouts/plugins\",\"readOnly\":true}",
                            "{\"name\":\"plugins\",\"persistentVolumeClaim\":{\"claimName\":\"jars\"}}");
        }
        assertThat(Chart.ROOT.resolve("deploy/docker/Dockerfile")).content().contains("PATH=/opt/hereabouts/bin:");
    }

    @Test
    void shouldAllowTheNamesOfTheConsolesServiceBesidesThoseInTheSettings() {
        Command.Result result =
                Chart.template(Chart.ALL_FEATURES, "--namespace=iot", "--set=settings.console\\.allowed-hosts=map");

        assertThat(result.requireSuccess())
                .contains("\"hereabouts-console,hereabouts-console.iot.svc,"
                        + "hereabouts-console.iot.svc.cluster.local,map\"");
    }

    @Test
    void shouldLetOnlyTheEdgesAndTheConsoleStartWithoutASecurityFileIfThatIsChosen() throws IOException {
        String variable = "HEREABOUTS_SECURITY_ALLOW_UNAUTHENTICATED";
        Chart open =
                Chart.render(Chart.ALL_FEATURES, "--set=security.existingSecret=,security.allowUnauthenticated=true");

        assertThat(List.of("edge", "console", "router", "tracker"))
                .filteredOn(component -> open.pod(component).toString().contains(variable))
                .containsExactly("edge", "console");
        assertThat(Chart.template(Chart.ALL_FEATURES).requireSuccess()).doesNotContain(variable);
    }

    @Test
    void shouldMountThePasswordsInTheEdgesAndTheConsole() {
        String pods = Chart.template(
                        Chart.ALL_FEATURES, "--set=security.passwordsVolume.persistentVolumeClaim.claimName=fleet")
                .requireSuccess();

        assertThat(pods.lines())
                .filteredOn(line -> line.endsWith("claimName: fleet"))
                .hasSize(2);
        assertThat(pods.lines())
                .filteredOn(line -> line.endsWith("mountPath: /etc/hereabouts/passwords"))
                .hasSize(2);
    }

    @Test
    void shouldRunOneSourceWithOnlyItsOwnSecret() throws IOException {
        Chart chart = Chart.render(
                Chart.ALL_FEATURES,
                "--namespace=iot",
                "--set=source.enabled=true,source.url=mqtts://broker,source.topics={a/#},source.existingSecret=logins");

        JsonNode pod = chart.pod("source").path("spec");
        assertThat(pod.at("/containers/0/args"))
                .map(JsonNode::asText)
                .containsExactly("source", "mqtts://broker", "--id=iot.hereabouts", "--topic=a/#");
        assertThat(pod.at("/containers/0/env").findValuesAsText("name"))
                .contains("HEREABOUTS_SOURCE_PASSWORD", "HEREABOUTS_MQTT_PASSWORD", "HEREABOUTS_HTTP_PORT");
        assertThat(pod.findValuesAsText("secretName")).containsExactly("logins");
        assertThat(chart.object("Deployment", "hereabouts-source")
                        .at("/spec/strategy/type")
                        .asText())
                .isEqualTo("Recreate");
    }

    @Test
    void shouldRunOnePodForEachFeedWithOnlyItsOwnSecret() throws IOException {
        Chart chart = Chart.render(
                Chart.ALL_FEATURES,
                "--set=feeds.bikes.url=https://bikes,feeds.buses.existingSecret=keys,feeds.buses.every=15s",
                "--set-literal=feeds.buses.url=https://ann:${PASSWORD}@buses",
                "--set=feeds.buses.id=city");
        JsonNode bikes = chart.object("StatefulSet", "hereabouts-feed-bikes").path("spec");
        JsonNode buses = chart.object("StatefulSet", "hereabouts-feed-buses").path("spec");

        assertThat(bikes.findValue("args"))
                .map(JsonNode::asText)
                .containsExactly("source", "https://bikes", "--id=bikes");
        assertThat(buses.findValue("args"))
                .map(JsonNode::asText)
                .containsExactly("source", "https://ann:${PASSWORD}@buses", "--id=city", "--every=15s");
        assertThat(bikes.findValuesAsText("secretName")).containsExactly("kafka");
        assertThat(buses.findValuesAsText("secretName")).containsExactlyInAnyOrder("kafka", "keys");
        assertThat(bikes.path("replicas").asInt()).isOne();
        assertThat(bikes.path("selector")).isNotEqualTo(buses.path("selector"));
    }

    @Test
    void shouldReplaceThePodOfAFeedWhenItsMappingChanges() throws IOException {
        String feed = "--set=feeds.a.url=https://a,feeds.a.mapping.each=";

        assertThat(Chart.render(Chart.ALL_FEATURES, feed + "/old").pod("feed"))
                .isNotEqualTo(Chart.render(Chart.ALL_FEATURES, feed + "/new").pod("feed"));
    }

    @Test
    void shouldPassHelmsLinter() {
        Command.run(List.of("helm", "lint", "--strict", Chart.DIRECTORY, Chart.ALL_FEATURES))
                .requireSuccess();
    }

    @Test
    void shouldAcceptTheValuesInTheGuide(@TempDir Path directory) throws IOException {
        String guide = Files.readString(Chart.ROOT.resolve("docs/guides/installation.md"));
        // Each example adds to the examples before it.
        List<String> options = new ArrayList<>();
        for (Matcher example =
                        Pattern.compile("(?s)```yaml\n(?!apiVersion)(.*?)```").matcher(guide);
                example.find(); ) {
            options.add("--values=" + Files.writeString(directory.resolve(options.size() + ".yaml"), example.group(1)));
            Chart.template(options.toArray(String[]::new)).requireSuccess();
        }
        assertThat(options).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "edge, kafka security mqtt-tls mqtt-tls-password",
        "router, kafka",
        "resolver, kafka postgis",
        "tracker, kafka postgis webhooks",
        "console, kafka postgis security",
        "topics, kafka"
    })
    void shouldConfineEachPod(String component, String secrets) throws IOException {
        JsonNode pod = Chart.render(Chart.ALL_FEATURES).pod(component).path("spec");

        assertThat(pod.findValuesAsText("secretName")).containsExactlyInAnyOrder(secrets.split(" ", -1));
        assertThat(pod.at("/containers/0/securityContext/readOnlyRootFilesystem")
                        .asBoolean())
                .isTrue();
        assertThat(pod.path("automountServiceAccountToken").asBoolean(true)).isFalse();
        // Kubernetes would define HEREABOUTS_MQTT_PORT and HEREABOUTS_CONSOLE_PORT for the Services.
        assertThat(pod.path("enableServiceLinks").asBoolean(true)).isFalse();
        assertThat(Chart.ROOT.resolve("deploy/docker/Dockerfile"))
                .content()
                .contains("--uid %s --gid %s"
                        .formatted(pod.at("/securityContext/runAsUser"), pod.at("/securityContext/runAsGroup")));
    }
}
