package io.hereabouts.bridge.conformance;

import static io.hereabouts.testkit.mqtt.RawMqtt.CLOSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.hereabouts.bridge.conformance.PacketCase.Step;
import io.hereabouts.testkit.mqtt.RawMqtt;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Plays each {@link PacketCase} on a connection of its own. */
abstract class PacketConformance {

    private final Edges edges;

    PacketConformance(Edges edges) {
        this.edges = edges;
    }

    @TestFactory
    Stream<DynamicTest> shouldAnswerAsTheSpecificationSays() {
        return PacketCase.all().stream().map(each -> dynamicTest(each.title(), () -> play(each)));
    }

    private void play(PacketCase packetCase) throws IOException {
        String description = packetCase.title() + " [" + packetCase.clause() + "]";
        int version = packetCase.version();
        try (RawMqtt client = edges.open()) {
            String answer = "";
            for (Step step : packetCase.steps()) {
                client.send(step.sent());
                if (!step.answers().isEmpty()) {
                    answer = answer(client, version);
                    assertThat(answer).as(description).isIn(step.answers());
                }
            }
            if (endsConnection(answer)) {
                assertThat(answer(client, version)).as(description).isEqualTo(CLOSED);
            } else {
                client.send("PINGREQ {}");
                assertThat(answer(client, version)).as(description).isEqualTo("PINGRESP");
            }
        }
    }

    private static String answer(RawMqtt client, int version) throws IOException {
        return client.receive().map(packet -> packet.summary(version)).orElse(CLOSED);
    }

    private static boolean endsConnection(String answer) {
        return answer.equals(CLOSED)
                || answer.startsWith("DISCONNECT")
                || (answer.startsWith("CONNACK") && !answer.equals("CONNACK 00"));
    }
}
