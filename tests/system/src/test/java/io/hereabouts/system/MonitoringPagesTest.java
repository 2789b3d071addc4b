package io.hereabouts.system;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.testkit.docs.GeneratedSection;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the documentation's lists of alerts, and of the reasons that metrics report. */
class MonitoringPagesTest {

    private static final String METRICS = "docs/reference/metrics.md";

    @Test
    void shouldListTheAlerts() throws IOException {
        JsonNode file = new YAMLMapper()
                .readTree(AlertRulesIT.DIRECTORY.resolve("alerts.yml").toFile());
        Map<String, Set<String>> bySeverity = new TreeMap<>();
        for (JsonNode rule : file.findParents("alert")) {
            bySeverity
                    .computeIfAbsent(rule.at("/labels/severity").asText(), severity -> new TreeSet<>())
                    .add(rule.path("alert").asText().replace("Hereabouts", ""));
        }

        GeneratedSection.verify("docs/guides/operations.md", "alerts", list(bySeverity));
    }

    @Test
    void shouldListTheDropReasons() {
        String list = Stream.of(DropReason.values())
                .map(reason -> item(reason.tag(), reason.meaning()))
                .collect(joining("\n"));

        GeneratedSection.verify(METRICS, "drop-reasons", list);
    }

    @Test
    void shouldListTheRefusalReasons() {
        var registry = new SimpleMeterRegistry();
        var _ = new EdgeMetrics(EdgeId.of("edge"), registry);
        Map<String, Set<String>> byPacket = new TreeMap<>();
        for (Counter counter : registry.get("hereabouts.edge.refused").counters()) {
            byPacket.computeIfAbsent(counter.getId().getTag("packet"), packet -> new TreeSet<>())
                    .add(counter.getId().getTag("reason"));
        }

        GeneratedSection.verify(METRICS, "refusal-reasons", list(byPacket));
    }

    private static String list(Map<String, Set<String>> groups) {
        return groups.entrySet().stream()
                .map(group -> item(group.getKey(), "`" + String.join("`, `", group.getValue()) + "`"))
                .collect(joining("\n"));
    }

    /** Returns an item of a Markdown list, wrapped to lines of at most 120 characters. */
    private static String item(String name, String text) {
        return "- "
                + ("`" + name + "`: " + text + ".")
                        .replaceAll("(.{1,118})(?: |$)", "$1\n  ")
                        .strip();
    }
}
