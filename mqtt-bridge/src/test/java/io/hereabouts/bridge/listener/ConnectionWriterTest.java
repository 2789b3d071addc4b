package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.connectMqtt3;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ExtendWith(BufferLeaks.class)
class ConnectionWriterTest {

    @AutoClose
    private final ScriptedEdge edge = new ScriptedEdge();

    /** Returns the Reason Strings of a CONNACK and of a DISCONNECT that give this reason. */
    private Stream<String> reasonStrings(String reason, String connectProperties) {
        ScriptedConnection refused = edge.open(connect("refused", 0, connectProperties));
        ScriptedConnection accepted = edge.accepted(connect("accepted", 0, connectProperties));
        refused.transport().disconnect(ReasonCode.NOT_AUTHORIZED, reason);
        accepted.transport().disconnect(ReasonCode.NOT_AUTHORIZED, reason);
        return Stream.of(refused, accepted)
                .map(each -> WrittenPackets.reasonString(each.packets().get(0)));
    }

    @Test
    void shouldReplaceTheCharactersThatAnMqttStringMustNotHave() {
        assertThat(reasonStrings("a\0b\nc\u0085d\ud800e\ufffff🚌", "")).containsOnly("a b c d e f🚌");
    }

    @Test
    void shouldTruncateAReasonWithoutLeavingHalfACharacter() {
        String start = "€".repeat(19_999);

        assertThat(reasonStrings(start + "🚌".repeat(20_000), "")).containsOnly(start + " ");
    }

    @Test
    void shouldOmitAReasonThatExceedsTheMaximumPacketSize() {
        String maximumPacketSize50 = "maximum-packet-size 00000032";

        assertThat(reasonStrings("x".repeat(42), maximumPacketSize50)).containsOnly("x".repeat(42));
        assertThat(reasonStrings("x".repeat(44), maximumPacketSize50)).containsOnly("");
    }

    @ParameterizedTest
    @CsvSource({
        "UNSUPPORTED_PROTOCOL_VERSION, 1",
        "CLIENT_IDENTIFIER_NOT_VALID, 2",
        "SERVER_UNAVAILABLE, 3",
        "SERVER_BUSY, 3",
        "SERVER_SHUTTING_DOWN, 3",
        "SESSION_TAKEN_OVER, 3",
        "QUOTA_EXCEEDED, 3",
        "CONNECTION_RATE_EXCEEDED, 3",
        "UNSPECIFIED_ERROR, 3",
        "BAD_USER_NAME_OR_PASSWORD, 4",
        "NOT_AUTHORIZED, 5",
        "TOPIC_NAME_INVALID, 5"
    })
    void shouldRefuseAnMqtt3ClientWithAReturnCodeOfMqtt3(ReasonCode code, int returnCode) {
        ScriptedConnection client = edge.open(connectMqtt3("MQTT", 4));

        client.transport().disconnect(code, "no");

        assertThat(client.written()).containsExactly("CONNACK " + returnCode);
        assertThat(client.socket.isOpen()).isFalse();
    }
}
