package io.hereabouts.cli;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A Kubernetes cluster without nodes: etcd, kube-apiserver and kube-controller-manager from the PATH. The controllers
 * create real Pod objects, which pass the real admission checks, but no container runs. {@link #helm} reports the
 * status of the pods in place of a kubelet.
 */
final class ControlPlane implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final Started started = new Started();
    private final List<ShellCommand> servers = new ArrayList<>();
    private final Path directory;
    private final Map<String, String> environment;

    ControlPlane(Path directory) {
        this.directory = directory;
        this.environment = Map.of(
                "KUBECONFIG", directory + "/kubeconfig",
                "KUBECACHEDIR", directory + "/cache");
    }

    /** Starts the servers, and returns when the API server is ready. */
    void start() throws IOException, GeneralSecurityException {
        EdgeKeystore key = EdgeKeystore.make(directory);
        String etcd = "http://127.0.0.1:" + Ports.free();
        int port = Ports.free();
        UUID token = UUID.randomUUID();
        Files.writeString(directory.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
        Files.writeString(directory.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: "%s"}}]
                users: [{name: admin, user: {token: "%s"}}]
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                current-context: test
                """.formatted(port, key.certificate(), token));
        serve(
                "etcd --data-dir=etcd",
                "--listen-client-urls=" + etcd,
                "--advertise-client-urls=" + etcd,
                "--listen-peer-urls=http://127.0.0.1:" + Ports.free());
        serve(
                "kube-apiserver --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none",
                "--secure-port=" + port,
                "--etcd-servers=" + etcd,
                "--token-auth-file=tokens.csv --authorization-mode=RBAC --service-cluster-ip-range=10.96.0.0/24",
                "--tls-cert-file=" + key.certificate().getFileName(),
                "--tls-private-key-file=" + key.key().getFileName(),
                "--service-account-issuer=https://localhost",
                "--service-account-key-file=" + key.certificate().getFileName(),
                "--service-account-signing-key-file=" + key.key().getFileName());
        await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(() -> {
            requireServers();
            return run("kubectl", "get", "--raw=/readyz").exitCode() == 0;
        });
        serve("kube-controller-manager --kubeconfig=kubeconfig --leader-elect=false --secure-port=0");
    }

    /** Creates a namespace that enforces the restricted Pod Security profile. */
    void createRestrictedNamespace(String name) {
        kubectl("create", "namespace", name);
        kubectl("label", "namespace", name, "pod-security.kubernetes.io/enforce=restricted");
        kubectl("-n", name, "wait", "--for=create", "serviceaccount/default", "--timeout=2m");
    }

    /** Runs kubectl, which must succeed, and returns its output. */
    String kubectl(String... arguments) {
        return run("kubectl", arguments).requireSuccess();
    }

    /** Returns the objects of a kind, such as {@code pods}. */
    List<JsonNode> list(String namespace, String kind) throws IOException {
        return new ObjectMapper()
                .readTree(kubectl("-n", namespace, "get", kind, "-o", "json"))
                .path("items")
                .valueStream()
                .toList();
    }

    /**
     * Runs Helm, and meanwhile moves each new pod of the namespace to its final phase.
     *
     * @param phase returns {@code Running}, {@code Succeeded} or {@code Failed} for a pod; a running pod is also ready
     */
    Command.Result helm(String namespace, Function<JsonNode, String> phase, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("--namespace=" + namespace);
        CompletableFuture<Command.Result> helm = Background.supply(() -> run("helm", all.toArray(String[]::new)));
        await().atMost(TIMEOUT.plusMinutes(1))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> {
                    requireServers();
                    for (JsonNode pod : list(namespace, "pods")) {
                        if (pod.at("/status/phase").asText().equals("Pending")) {
                            report(namespace, pod.at("/metadata/name").asText(), phase.apply(pod));
                        }
                    }
                    return helm.isDone();
                });
        return helm.join();
    }

    @Override
    public void close() {
        started.close();
    }

    private void report(String namespace, String pod, String phase) {
        String status = """
                {"status": {"phase": "%s",
                 "conditions": [{"type": "Ready", "status": "%s", "lastTransitionTime": "%s"}]}}
                """.formatted(phase, phase.equals("Running") ? "True" : "False", Instant.now());
        // The patch fails if a controller has deleted the pod in the meantime, and that is harmless.
        var _ = run("kubectl", "-n", namespace, "patch", "pod", pod, "--subresource=status", "-p", status);
    }

    private void serve(String... words) throws IOException {
        servers.add(started.add(new ShellCommand(String.join(" ", words), directory, Map.of())));
    }

    private void requireServers() {
        for (ShellCommand server : servers) {
            if (!server.isAlive()) {
                throw new IllegalStateException("A server of the control plane has exited: " + server);
            }
        }
    }

    private Command.Result run(String program, String... arguments) {
        List<String> command = new ArrayList<>(List.of(program));
        command.addAll(List.of(arguments));
        return Command.run(command, environment);
    }
}
