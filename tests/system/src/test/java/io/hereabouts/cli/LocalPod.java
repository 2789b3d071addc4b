package io.hereabouts.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs the container of a rendered pod template as a local process, with the arguments, variables and files that a
 * kubelet would give it. A directory replaces the container's file system, and a loopback address replaces the pod's
 * address, so that the process can use the rendered ports.
 */
final class LocalPod {

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final String name;
    private final String address;
    private final JsonNode template;
    private final JsonNode container;
    private final Path root;
    private final Map<String, String> secretVariables = new LinkedHashMap<>();

    /** The texts to replace in variables and Secrets: mount paths, the wildcard address and names of Services. */
    private final Map<String, String> replacements = new LinkedHashMap<>();

    LocalPod(String name, String address, JsonNode template, Path directory) {
        this.name = name;
        this.address = address;
        this.template = template;
        this.container = template.at("/spec/containers/0");
        this.root = directory.resolve(name);
        replacements.put("0.0.0.0", address);
        replacements.put("/etc/hereabouts/", root + "/etc/hereabouts/");
        replacements.put("/var/lib/hereabouts/", root + "/var/lib/hereabouts/");
    }

    String address() {
        return address;
    }

    /** Creates the directory of each volume mount with the files of its Secret or ConfigMap, and reads envFrom. */
    void mountVolumes(Chart chart, Map<String, Map<String, byte[]>> secrets) throws IOException {
        for (JsonNode source : container.path("envFrom")) {
            secrets.getOrDefault(source.at("/secretRef/name").asText(), Map.of())
                    .forEach((key, value) -> secretVariables.put(key, new String(value, StandardCharsets.UTF_8)));
        }
        for (JsonNode mount : container.path("volumeMounts")) {
            Path target = Files.createDirectories(
                    Path.of(root + mount.path("mountPath").asText()));
            for (JsonNode volume : template.at("/spec/volumes")) {
                if (!volume.path("name").equals(mount.path("name"))) {
                    continue;
                }
                if (volume.has("secret")) {
                    String secret = volume.at("/secret/secretName").asText();
                    for (var file : secrets.getOrDefault(secret, Map.of()).entrySet()) {
                        Files.write(target.resolve(file.getKey()), localize(file.getValue()));
                    }
                } else if (volume.has("configMap")) {
                    JsonNode map = chart.object(
                            "ConfigMap", volume.at("/configMap/name").asText());
                    for (var file : map.path("data").properties()) {
                        Files.writeString(
                                target.resolve(file.getKey()), file.getValue().asText());
                    }
                }
            }
        }
    }

    /** Makes the name of a Service resolve to this address. */
    void resolve(String service, String serviceAddress) {
        replacements.put(service, serviceAddress);
    }

    /** Starts the container's process. */
    ChildProcess start() {
        return exec(container
                .path("args")
                .valueStream()
                .map(JsonNode::asText)
                .map(this::localize)
                .toArray(String[]::new));
    }

    /** Starts a {@code hereabouts} command in the container's environment, as {@code kubectl exec} does. */
    ChildProcess exec(String... arguments) {
        Map<String, String> environment = new HashMap<>();
        for (JsonNode variable : container.path("env")) {
            String value = variable.at("/valueFrom/fieldRef/fieldPath").asText().equals("metadata.name")
                    ? name
                    : localize(variable.required("value").textValue());
            environment.put(variable.path("name").asText(), value);
        }
        return Launcher.command(arguments[0], Stream.of(arguments).skip(1).toArray())
                .options(List.of("-Djava.io.tmpdir=" + root.resolve("tmp")))
                .withoutEnvironment(variable -> variable.startsWith("HEREABOUTS_"))
                .environment(secretVariables)
                .environment(environment)
                .workingDirectory(root.resolve("var/lib/hereabouts"))
                .start();
    }

    /** Returns whether a probe, such as {@code readinessProbe}, succeeds within its timeout. */
    boolean passes(String probe) throws InterruptedException {
        JsonNode get = container.required(probe).required("httpGet");
        URI url = URI.create("http://" + address + ":"
                + containerPort(get.path("port").asText()) + get.path("path").asText());
        Duration timeout =
                Duration.ofSeconds(container.path(probe).path("timeoutSeconds").asInt(1));
        try {
            return HTTP.send(
                                    HttpRequest.newBuilder(url).timeout(timeout).build(),
                                    HttpResponse.BodyHandlers.discarding())
                            .statusCode()
                    == 200;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the port of this pod to which a Service forwards its port. Fails unless the Service selects this pod. */
    int portBehind(JsonNode service, int servicePort) {
        if (!template.at("/metadata/labels")
                .properties()
                .containsAll(service.at("/spec/selector").properties())) {
            throw new AssertionError(service + " does not select " + name);
        }
        return service.at("/spec/ports")
                .valueStream()
                .filter(port -> port.path("port").asInt() == servicePort)
                .map(port -> containerPort(port.path("targetPort").asText()))
                .findFirst()
                .orElseThrow(() -> new AssertionError(service + " has no port " + servicePort));
    }

    Duration gracePeriod() {
        return Duration.ofSeconds(
                template.at("/spec/terminationGracePeriodSeconds").asInt());
    }

    /** Returns the local path of a path in the container. */
    Path file(String pathInContainer) {
        return Path.of(root + pathInContainer);
    }

    private int containerPort(String portName) {
        return container
                .path("ports")
                .valueStream()
                .filter(port -> port.path("name").asText().equals(portName))
                .map(port -> port.path("containerPort").asInt())
                .findFirst()
                .orElseThrow(() -> new AssertionError(name + " has no port " + portName));
    }

    /** Latin-1 maps each byte to one character, so a binary file stays intact. */
    private byte[] localize(byte[] file) {
        return localize(new String(file, StandardCharsets.ISO_8859_1)).getBytes(StandardCharsets.ISO_8859_1);
    }

    private String localize(String text) {
        String local = text;
        for (var replacement : replacements.entrySet()) {
            local = local.replace(replacement.getKey(), replacement.getValue());
        }
        return local;
    }
}
