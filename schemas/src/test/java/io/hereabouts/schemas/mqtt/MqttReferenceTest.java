package io.hereabouts.schemas.mqtt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.testkit.docs.AsyncApi;
import io.hereabouts.testkit.docs.GeneratedSection;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests that the MQTT reference and the AsyncAPI document agree with the code, and with each other. */
class MqttReferenceTest {
    private static final String PAGE = "docs/reference/mqtt.md";

    @Test
    void shouldDescribeExactlyTheUserPropertiesOfTheCode() throws Exception {
        List<String> names = new ArrayList<>();
        for (Method accessor : UserPropertyNames.class.getDeclaredMethods()) {
            if (accessor.getReturnType() == String.class && !accessor.getName().equals("prefix")) {
                names.add((String) accessor.invoke(UserPropertyNames.DEFAULT));
            }
        }

        assertThat(AsyncApi.packets().stream()
                        .flatMap(packet -> packet.path("properties").propertyStream())
                        .map(Map.Entry::getKey))
                .hasSameElementsAs(names);
    }

    @Test
    void shouldShowTheUserPropertiesOfEachPacket() {
        StringBuilder tables = new StringBuilder();
        for (JsonNode packet : AsyncApi.packets()) {
            tables.append("\n### " + packet.path("x-packet").asString() + "\n\n| property | meaning |\n|---|---|\n");
            packet.path("properties")
                    .forEachEntry((name, schema) -> tables.append("| `" + name + "` | "
                            + schema.required("description").asString() + " |\n"));
        }

        GeneratedSection.verify(PAGE, "user-properties", tables.toString());
    }

    @Test
    void shouldListEveryReasonCode() throws Exception {
        List<ReasonCode> codes = Arrays.stream(ReasonCode.values())
                .filter(code -> code != ReasonCode.SUCCESS)
                .toList();

        assertThat(Files.readAllLines(Path.of("..", PAGE)))
                .filteredOn(line -> line.startsWith("| 0x"))
                .zipSatisfy(
                        codes,
                        (row, code) -> assertThat(row)
                                .startsWithIgnoringCase("| 0x%1$X (%1$d) | %2$s |"
                                        .formatted(code.code(), code.name().replace('_', ' '))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            $hereabouts/events/vans/novel | entity | {}
            $hereabouts/neighborhoods/a   | entity | {"neighborhood": "a", "state": "novel"}
            $hereabouts/neighborhoods/a   | entity | {"neighborhood": "a", "state": "resolved", "novel": 1}
            traffic/now                   | novel  | 57
            """)
    void shouldRejectAMessageWithAnythingUndocumented(String topic, String property, String payload) {
        assertThatThrownBy(() -> AsyncApi.verify(topic, Map.of(property, List.of("a")), payload))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll("asyncapi.yaml", "novel");
    }
}
