package io.hereabouts.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.hereabouts.testkit.process.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The objects that {@code helm template} renders from the Helm chart for the release {@code hereabouts}. */
record Chart(List<JsonNode> objects) {

    static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    static final String DIRECTORY = ROOT.resolve("deploy/helm/hereabouts").toString();

    /** The option of Helm that sets every optional value that the tests cover. */
    static final String ALL_FEATURES = "--values=" + ROOT.resolve("tests/system/src/test/helm/all-features.yaml");

    /** Runs {@code helm template} with these options. */
    static Command.Result template(String... options) {
        List<String> command = new ArrayList<>(List.of("helm", "template", "hereabouts", DIRECTORY));
        command.addAll(List.of(options));
        return Command.run(command);
    }

    static Chart render(String... options) throws IOException {
        return new Chart(new YAMLMapper()
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(template(options).requireSuccess())
                .readAll());
    }

    JsonNode object(String kind, String name) {
        return objects.stream()
                .filter(object -> object.path("kind").asText().equals(kind)
                        && object.at("/metadata/name").asText().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("The chart has no " + kind + " " + name));
    }

    /** Returns the pod template of a component, such as {@code edge}. */
    JsonNode pod(String component) {
        return objects.stream()
                .map(object -> object.at("/spec/template"))
                .filter(pod -> pod.at("/spec/containers/0/name").asText().equals(component))
                .findFirst()
                .orElseThrow(() -> new AssertionError("The chart has no pod for " + component));
    }
}
