package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.testkit.process.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Installs and upgrades the Helm chart on a real API server, in namespaces that enforce the restricted profile. */
@Tag("helm")
class HelmInstallIT {

    private static final String TIMEOUT = "--timeout=" + ControlPlane.TIMEOUT.toSeconds() + "s";
    private static final String MINIMAL =
            "--set=image.repository=hereabouts,kafka.bootstrapServers=kafka:9092,security.allowUnauthenticated=true";

    @SuppressWarnings("NullAway.Init")
    private static ControlPlane cluster;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new ControlPlane(directory);
        cluster.start();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void shouldInstallUpgradeAndUninstallWithAllFeatures() throws Exception {
        String namespace = "all";
        cluster.createRestrictedNamespace(namespace);

        assertThat(deploy(namespace, Chart.ALL_FEATURES).requireSuccess()).contains("hereabouts-mqtt.all");
        Map<String, String> installed = pods(namespace);
        assertThat(installed).hasSize(9).containsKeys("hereabouts-edge-0", "hereabouts-edge-1");
        assertThat(names(namespace, "persistentvolumeclaims"))
                .containsExactly("data-hereabouts-tracker-0", "data-hereabouts-tracker-1");
        await().atMost(ControlPlane.TIMEOUT)
                .untilAsserted(() -> assertThat(cluster.list(namespace, "poddisruptionbudgets"))
                        .hasSize(4)
                        .allSatisfy(budget -> {
                            assertThat(budget.at("/status/currentHealthy").asInt())
                                    .isEqualTo(2);
                            assertThat(budget.at("/status/disruptionsAllowed").asInt())
                                    .isOne();
                        }));

        deploy(namespace, Chart.ALL_FEATURES, "--set=settings.router\\.threads=2,edge.replicas=3")
                .requireSuccess();
        await().atMost(ControlPlane.TIMEOUT)
                .untilAsserted(() -> assertThat(pods(namespace).values())
                        .as("pods after a setting has changed")
                        .hasSize(10)
                        .doesNotContainAnyElementsOf(installed.values()));

        cluster.helm(namespace, HelmInstallIT::succeed, "uninstall", "hereabouts", "--wait", TIMEOUT)
                .requireSuccess();
        await().atMost(ControlPlane.TIMEOUT).until(() -> names(namespace, "all").isEmpty());
    }

    @Test
    void shouldReplaceNoPodIfTheTopicsJobFailsAndUpgradeAtTheNextAttempt() throws Exception {
        String namespace = "failing";
        cluster.createRestrictedNamespace(namespace);
        String small = "--set=edge.replicas=1,tracker.enabled=false,console.enabled=false";
        assertThat(deploy(namespace, MINIMAL, small).requireSuccess()).contains("WARNING");
        Map<String, String> installed = pods(namespace);
        assertThat(installed).hasSize(5);

        Command.Result upgrade = deploy(namespace, pod -> "Failed", MINIMAL, small, "--set=image.tag=next");

        assertThat(upgrade.exitCode()).isOne();
        assertThat(upgrade.output()).contains("pre-upgrade hooks failed");
        assertThat(pods(namespace)).containsAllEntriesOf(installed);
        assertThat(images(namespace)).containsOnly(image(Chart.render(MINIMAL).pod("edge")));
        assertThat(names(namespace, "jobs")).containsExactly("hereabouts-topics");

        deploy(namespace, MINIMAL, small, "--set=image.tag=next").requireSuccess();
        assertThat(images(namespace)).containsOnly("hereabouts:next");
    }

    @Test
    void shouldUpgradeFromAReleaseBeforeVersion5OnlyWhenItHasStoppedAndKeepTheVolumeOfTheHistory() throws Exception {
        String namespace = "old";
        cluster.createRestrictedNamespace(namespace);
        String small = "--set=edge.replicas=1,tracker.enabled=false";
        deploy(namespace, MINIMAL, small).requireSuccess();
        Map<String, String> installed = pods(namespace);
        List<JsonNode> claims = cluster.list(namespace, "persistentvolumeclaims");
        assertThat(names(namespace, "persistentvolumeclaims")).containsExactly("data-hereabouts-console-0");
        cluster.kubectl(
                "-n",
                namespace,
                "label",
                "--overwrite",
                "statefulset/hereabouts-edge",
                "app.kubernetes.io/version=4.2.0");

        Command.Result refused = deploy(namespace, MINIMAL, small, "--set=image.tag=next");

        assertThat(refused.output()).contains("4.2.0 cannot run beside this release");
        assertThat(pods(namespace)).isEqualTo(installed);

        cluster.kubectl(
                refused.output().replaceFirst("(?s).*kubectl (\\V*).*", "$1").split(" ", -1));
        assertThat(pods(namespace)).isEmpty();
        deploy(namespace, MINIMAL, small, "--set=image.tag=next").requireSuccess();

        assertThat(images(namespace)).hasSize(4).containsOnly("hereabouts:next");
        cluster.helm(namespace, HelmInstallIT::succeed, "uninstall", "hereabouts", "--wait", TIMEOUT)
                .requireSuccess();
        assertThat(cluster.list(namespace, "persistentvolumeclaims"))
                .singleElement()
                .extracting(claim -> claim.at("/metadata/uid"))
                .isEqualTo(claims.getFirst().at("/metadata/uid"));
        assertThat(claims.getFirst().at("/metadata/labels").toString())
                .as("the labels by which the guide deletes the claims")
                .contains("/name\":\"hereabouts\"", "/instance\":\"hereabouts\"");
    }

    /** Shows that the other tests would notice a pod that violates the profile. */
    @Test
    void shouldCreateNoPodThatViolatesTheRestrictedProfile() throws Exception {
        String namespace = "violating";
        cluster.createRestrictedNamespace(namespace);

        cluster.helm(
                        namespace,
                        HelmInstallIT::succeed,
                        "install",
                        "hereabouts",
                        Chart.DIRECTORY,
                        "--no-hooks",
                        MINIMAL,
                        "--set=podSecurityContext.runAsNonRoot=false")
                .requireSuccess();

        await().atMost(ControlPlane.TIMEOUT)
                .untilAsserted(() -> assertThat(cluster.kubectl("-n", namespace, "get", "events"))
                        .containsPattern("hereabouts-edge-0.*violates PodSecurity \"restricted"));
        assertThat(pods(namespace)).isEmpty();
    }

    private static Command.Result deploy(String namespace, String... options) {
        return deploy(namespace, HelmInstallIT::succeed, options);
    }

    private static Command.Result deploy(String namespace, Function<JsonNode, String> phase, String... options) {
        List<String> arguments =
                new ArrayList<>(List.of("upgrade", "--install", "hereabouts", Chart.DIRECTORY, "--wait", TIMEOUT));
        arguments.addAll(List.of(options));
        return cluster.helm(namespace, phase, arguments.toArray(String[]::new));
    }

    private static String succeed(JsonNode pod) {
        return isOfJob(pod) ? "Succeeded" : "Running";
    }

    private static boolean isOfJob(JsonNode pod) {
        return pod.at("/metadata/ownerReferences/0/kind").asText().equals("Job");
    }

    /** Returns the UID of each pod by its name, without the pods of the Job. */
    private static Map<String, String> pods(String namespace) throws IOException {
        return cluster.list(namespace, "pods").stream()
                .filter(pod -> !isOfJob(pod))
                .collect(Collectors.toMap(
                        pod -> pod.at("/metadata/name").asText(),
                        pod -> pod.at("/metadata/uid").asText()));
    }

    private static List<String> names(String namespace, String kind) throws IOException {
        return cluster.list(namespace, kind).stream()
                .map(object -> object.at("/metadata/name").asText())
                .toList();
    }

    private static List<String> images(String namespace) throws IOException {
        return cluster.list(namespace, "deployments,statefulsets").stream()
                .map(workload -> image(workload.at("/spec/template")))
                .toList();
    }

    private static String image(JsonNode pod) {
        return pod.at("/spec/containers/0/image").asText();
    }
}
