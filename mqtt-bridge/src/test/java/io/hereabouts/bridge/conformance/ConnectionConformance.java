package io.hereabouts.bridge.conformance;

import static io.hereabouts.bridge.conformance.Edges.CONNECT;
import static io.hereabouts.bridge.conformance.Edges.exchange;
import static io.hereabouts.bridge.conformance.Edges.expect;
import static io.hereabouts.testkit.mqtt.RawMqtt.CLOSED;
import static io.hereabouts.testkit.mqtt.RawProperty.ASSIGNED_CLIENT_ID;
import static io.hereabouts.testkit.mqtt.RawProperty.MAXIMUM_PACKET_SIZE;
import static io.hereabouts.testkit.mqtt.RawProperty.REASON_STRING;
import static io.hereabouts.testkit.mqtt.RawProperty.RECEIVE_MAXIMUM;
import static io.hereabouts.testkit.mqtt.RawProperty.TOPIC_ALIAS_MAXIMUM;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.mqtt.PacketNotation;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.mqtt.RawPacket;
import io.hereabouts.testkit.mqtt.RawProperty;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the rules that depend on the state of a connection, or that need several connections. */
abstract class ConnectionConformance {

    /** The edge refuses this PUBLISH with a Reason String, because topic names that begin with $ are reserved. */
    private static final String REFUSED_PUBLISH = "PUBLISH-QOS1 { '$t' 0001 {} }";

    private final Edges edges;

    ConnectionConformance(Edges edges) {
        this.edges = edges;
    }

    /**
     * MQTT-3.1.2-22, MQTT-3.1.2-8. A busy machine could delay any PINGREQ, so {@code KeepAliveTest} shows on a frozen
     * clock that a client which pings in time stays connected.
     */
    @Test
    void shouldEndSilentConnectionsAfterOneAndAHalfTimesTheKeepAlive() throws IOException {
        try (RawMqtt watcher = edges.subscribed("silent")) {
            long start = System.nanoTime();
            try (RawMqtt five = edges.connected("CONNECT { 'MQTT' 05 06 0001 {} '' {} 'silent' 'five' }");
                    RawMqtt three = edges.connected("CONNECT { 'MQTT' 04 06 0001 '' 'silent' 'three' }")) {
                expect(five, "DISCONNECT 8D", CLOSED);
                assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(1_490));
                expect(three, CLOSED);
            }
            assertThat(new String[] {watcher.answer(), watcher.answer()})
                    .containsExactlyInAnyOrder("PUBLISH silent five", "PUBLISH silent three");
        }
    }

    /** MQTT-3.14.4-3, MQTT-3.1.2-8. */
    @Test
    void shouldPublishTheWillUnlessTheClientDisconnectsNormally() throws IOException {
        try (RawMqtt watcher = edges.subscribed("will")) {
            for (String end : new String[] {"DISCONNECT {}", "DISCONNECT { 04 }", "00 {}", "E1 {}"}) {
                try (RawMqtt client = edges.connected("CONNECT { 'MQTT' 05 06 0000 {} '' {} 'will' '" + end + "' }")) {
                    client.send(end);
                    if (!end.equals("DISCONNECT {}")) {
                        expect(watcher, "PUBLISH will " + end);
                    }
                }
            }
        }
    }

    /** MQTT-3.3.2-12, §3.3.4. */
    @Test
    void shouldResolveAndReassignTopicAliasesUpToTheMaximum() throws IOException {
        int maximum = announced(TOPIC_ALIAS_MAXIMUM);
        String alias = "{ topic-alias %04X }".formatted(maximum);
        try (RawMqtt watcher = edges.subscribed("alias/+");
                RawMqtt client = edges.connected(CONNECT)) {
            client.send("PUBLISH { 'alias/a' " + alias + " \"1\" } PUBLISH { '' " + alias + " \"2\" }");
            client.send("PUBLISH { 'alias/b' " + alias + " \"3\" } PUBLISH { '' " + alias + " \"4\" }");
            expect(watcher, "PUBLISH alias/a 1", "PUBLISH alias/a 2", "PUBLISH alias/b 3", "PUBLISH alias/b 4");

            exchange(client, "PUBLISH { 't' { topic-alias %04X } }".formatted(maximum + 1), "DISCONNECT 94", CLOSED);
        }
    }

    /** MQTT-3.3.2-7. */
    @Test
    void shouldForgetTopicAliasesWithTheConnection() throws IOException {
        String connect = "CONNECT { 'MQTT' 05 00 0000 { session-expiry 0000003C } 'alias' }";
        try (RawMqtt client = edges.connected(connect)) {
            exchange(client, "PUBLISH-QOS1 { 't' 0001 { topic-alias 0001 } }", "PUBACK 00");
        }
        try (RawMqtt client = edges.connected(connect)) {
            client.send("PUBLISH { '' { topic-alias 0001 } }");
            assertThat(client.answer()).isIn("DISCONNECT 82", "DISCONNECT 94");
        }
    }

    /** MQTT-3.1.2-27, MQTT-3.3.2-11. */
    @Test
    void shouldNotPassATopicAliasOnToASubscriber() throws IOException {
        try (RawMqtt client = edges.subscribed("unaliased")) {
            client.send("PUBLISH { 'unaliased' { topic-alias 0001 } }");
            assertThat(client.receive().orElseThrow().properties()).doesNotContainKey(RawProperty.TOPIC_ALIAS);
        }
    }

    /** MQTT-3.3.4-7, §4.9. A PUBLISH at QoS 2 counts until its PUBCOMP. */
    @Test
    void shouldDisconnectAClientThatExceedsTheReceiveMaximum() throws IOException {
        int maximum = announced(RECEIVE_MAXIMUM);
        try (RawMqtt client = edges.connected(CONNECT)) {
            for (int id = 1; id <= maximum; id++) {
                client.send("PUBLISH-QOS2 { 't' %04X {} }".formatted(id));
            }
            for (int id = 1; id <= maximum; id++) {
                expect(client, "PUBREC 00");
            }
            exchange(client, "PUBLISH { 't' {} } PUBREL { 0001 }", "PUBCOMP 00");
            exchange(client, "PUBLISH-QOS1 { 't' 0001 {} }", "PUBACK 00");
            exchange(client, "PUBLISH-QOS2 { 't' 0001 {} }", "PUBREC 00");

            exchange(client, "PUBLISH-QOS2 { 't' %04X {} }".formatted(maximum + 1), "DISCONNECT 93", CLOSED);
        }
    }

    /** MQTT-3.3.4-9, MQTT-3.3.4-10. */
    @Test
    void shouldKeepToTheReceiveMaximumOfAClient() throws IOException {
        try (RawMqtt slow = edges.connected(connectWith("receive-maximum 0002"));
                RawMqtt watcher = edges.subscribed("window");
                RawMqtt publisher = edges.connected(CONNECT)) {
            exchange(slow, "SUBSCRIBE { 0001 {} 'window' 01 }", "SUBACK 01");
            for (int i = 1; i <= 3; i++) {
                exchange(publisher, "PUBLISH-QOS1 { 'window' 0001 {} \"" + i + "\" }", "PUBACK 00");
                expect(watcher, "PUBLISH window " + i);
            }

            RawPacket first = slow.receive().orElseThrow();
            expect(slow, "PUBLISH window 2");
            exchange(slow, "PINGREQ {}", "PINGRESP");
            exchange(slow, "PUBACK { " + first.packetId() + " }", "PUBLISH window 3");
        }
    }

    /** MQTT-3.2.2-15. */
    @Test
    void shouldAcceptAPacketOfExactlyTheMaximumPacketSize() throws IOException {
        int maximum = announced(MAXIMUM_PACKET_SIZE);
        assertThat(maximum).isEqualTo(Edges.MAX_PACKET);
        try (RawMqtt client = edges.connected(CONNECT)) {
            exchange(client, padded("PUBLISH-QOS1 { 't' 0001 {} \"%s\" }", maximum), "PUBACK 00");
            exchange(client, padded("PUBLISH-QOS1 { 't' 0002 {} \"%s\" }", maximum + 1), "DISCONNECT 95", CLOSED);
        }
    }

    /** §3.2.2.2. */
    @Test
    void shouldAcceptAConnectOfExactlyTheMaximumPacketSize() throws IOException {
        String connect = "CONNECT { 'MQTT' 05 42 0000 {} '' '%s' }";
        edges.connected(padded(connect, Edges.MAX_PACKET)).close();
        try (RawMqtt client = edges.open()) {
            exchange(client, padded(connect, Edges.MAX_PACKET + 1), "CONNACK 95", CLOSED);
        }
    }

    @Test
    void shouldCloseAnMqtt3ConnectionOnAPacketThatIsTooLarge() throws IOException {
        try (RawMqtt client = edges.connected("CONNECT { 'MQTT' 04 02 0000 '' }")) {
            exchange(client, padded("PUBLISH-QOS1 { 't' 0001 \"%s\" }", Edges.MAX_PACKET), "PUBACK 00");
            exchange(client, padded("PUBLISH-QOS1 { 't' 0002 \"%s\" }", Edges.MAX_PACKET + 1), CLOSED);
        }
    }

    /** MQTT-3.1.2-24, MQTT-3.1.2-25. */
    @Test
    void shouldDiscardOnlyTheMessagesThatExceedTheMaximumPacketSizeOfAClient() throws IOException {
        String payload = "x".repeat(200);
        String publish = "PUBLISH { 'size' {} \"%s\" }";
        try (RawMqtt watcher = edges.subscribed("size");
                RawMqtt publisher = edges.connected(CONNECT)) {
            // The edge adds user properties, so the size of a delivery has to be measured.
            publisher.send(publish.formatted(payload));
            int size = watcher.receive().orElseThrow().size();
            try (RawMqtt limited = edges.connected(connectWith("maximum-packet-size %08X".formatted(size)))) {
                exchange(limited, "SUBSCRIBE { 0001 {} 'size' 00 }", "SUBACK 00");

                publisher.send(publish.formatted(payload + "x") + publish.formatted(payload));

                RawPacket delivered = limited.receive().orElseThrow();
                assertThat(delivered.summary(5)).isEqualTo("PUBLISH size " + payload);
                assertThat(delivered.size()).isEqualTo(size);
            }
        }
    }

    /** MQTT-3.4.2-2. */
    @Test
    void shouldOmitAReasonStringThatExceedsTheMaximumPacketSizeOfAClient() throws IOException {
        // The Reason String quotes the user property, which makes the PUBACK larger than the CONNACK.
        String publish = "PUBLISH-QOS1 { 't' 0001 { user-property 'location' '" + "x".repeat(100) + "' } }";
        String connect = "CONNECT { 'MQTT' 05 02 0000 { maximum-packet-size %08X } 'limited' }";
        RawPacket whole = answer(CONNECT, publish);
        assertThat(whole.properties()).containsKey(REASON_STRING);

        assertThat(answer(connect.formatted(whole.size()), publish).properties())
                .containsKey(REASON_STRING);
        RawPacket shortened = answer(connect.formatted(whole.size() - 1), publish);
        assertThat(shortened.summary(5)).isEqualTo("PUBACK 83");
        assertThat(shortened.properties()).doesNotContainKey(REASON_STRING);
    }

    /** MQTT-3.1.2-29. */
    @Test
    void shouldOmitReasonStringsIfTheClientRequestsNoProblemInformation() throws IOException {
        for (String refused : new String[] {REFUSED_PUBLISH, "SUBSCRIBE { 0001 {} '$hereabouts/x' 00 }"}) {
            RawPacket explained = answer(CONNECT, refused);
            RawPacket bare = answer(connectWith("request-problem-information 00"), refused);

            assertThat(explained.properties()).containsKey(REASON_STRING);
            assertThat(bare.summary(5)).isEqualTo(explained.summary(5));
            assertThat(bare.properties()).isEmpty();
        }
    }

    /** MQTT-3.1.3-6, MQTT-3.1.3-7, MQTT-3.2.2-16. */
    @Test
    void shouldAssignAUniqueClientIdThatNamesTheSession() throws IOException {
        String id = connack(connectWith("session-expiry 0000003C")).properties().get(ASSIGNED_CLIENT_ID);
        assertThat(id).isNotEmpty().isNotEqualTo(connack(CONNECT).properties().get(ASSIGNED_CLIENT_ID));

        RawPacket resumed = connack("CONNECT { 'MQTT' 05 00 0000 {} '" + id + "' }");
        assertThat(resumed.sessionPresent()).isTrue();
        assertThat(resumed.properties()).doesNotContainKey(ASSIGNED_CLIENT_ID);
    }

    /** MQTT-3.1.4-3, MQTT-3.2.2-2, MQTT-3.2.2-3. */
    @Test
    void shouldLetANewConnectionTakeOverTheSession() throws IOException {
        String resume = "CONNECT { 'MQTT' 05 00 0000 { session-expiry 0000003C } 'taken' }";
        try (RawMqtt first = edges.connected(resume);
                RawMqtt second = edges.open()) {
            exchange(first, "SUBSCRIBE { 0001 {} 'taken' 00 }", "SUBACK 00");

            second.send(resume);

            assertThat(second.receive().orElseThrow().sessionPresent()).isTrue();
            expect(first, "DISCONNECT 8E", CLOSED);
            exchange(second, "PUBLISH { 'taken' {} \"x\" }", "PUBLISH taken x");
            assertThat(connack("CONNECT { 'MQTT' 05 02 0000 {} 'taken' }").sessionPresent())
                    .isFalse();
            expect(second, "DISCONNECT 8E", CLOSED);
        }
    }

    /** MQTT-3.1.4-2 of MQTT 3.1.1, which has no DISCONNECT from the server. */
    @Test
    void shouldCloseAnMqtt3ConnectionThatIsTakenOver() throws IOException {
        try (RawMqtt first = edges.connected("CONNECT { 'MQTT' 04 02 0000 'taken3' }");
                RawMqtt second = edges.connected("CONNECT { 'MQTT' 05 02 0000 {} 'taken3' }")) {
            expect(first, CLOSED);
            exchange(second, "PINGREQ {}", "PINGRESP");
        }
    }

    /** §3.1.4: a client need not wait for the CONNACK. */
    @Test
    void shouldServePacketsThatArePipelinedBehindTheConnect() throws IOException {
        try (RawMqtt watcher = edges.subscribed("early");
                RawMqtt client = edges.open()) {
            client.send(CONNECT + " PUBLISH-QOS1 { 'early' 0001 {} \"1\" } PUBLISH-QOS1 { 'early' 0002 {} \"2\" }");

            expect(client, "CONNACK 00", "PUBACK 00", "PUBACK 00");
            expect(watcher, "PUBLISH early 1", "PUBLISH early 2");
        }
    }

    /** §3.1.4, MQTT-3.14.4-3. */
    @Test
    void shouldPublishForAClientThatClosesWithoutWaitingForTheConnack() throws IOException {
        try (RawMqtt watcher = edges.subscribed("hasty")) {
            try (RawMqtt client = edges.open()) {
                client.send(CONNECT + " PUBLISH { 'hasty' {} \"x\" } DISCONNECT {}");
            }
            expect(watcher, "PUBLISH hasty x");
        }
    }

    /** MQTT-3.1.4-6, MQTT-3.14.4-1, MQTT-4.13.1-1. */
    @Test
    void shouldProcessNothingBehindAPacketThatEndsTheConnection() throws IOException {
        String late = " PUBLISH { 'late' {} \"late\" }";
        try (RawMqtt watcher = edges.subscribed("late")) {
            try (RawMqtt client = edges.open()) {
                exchange(client, connectWith("authentication-method 'x'") + late, "CONNACK 8C", CLOSED);
            }
            try (RawMqtt client = edges.connected(CONNECT)) {
                exchange(client, "DISCONNECT {}" + late, CLOSED);
            }
            try (RawMqtt client = edges.connected(CONNECT)) {
                exchange(client, "C1 {}" + late, "DISCONNECT 81", CLOSED);
            }
            exchange(watcher, "PUBLISH { 'late' {} \"last\" }", "PUBLISH late last");
        }
    }

    private static String connectWith(String properties) {
        return "CONNECT { 'MQTT' 05 02 0000 { " + properties + " } '' }";
    }

    /** Fills the {@code %s} in a packet so that the packet has this size, which must be from 300 bytes to 16 KiB. */
    private static String padded(String packet, int size) {
        int excess = PacketNotation.bytes(packet.formatted("x".repeat(size))).length - size;
        return packet.formatted("x".repeat(size - excess));
    }

    private int announced(RawProperty limit) throws IOException {
        return Integer.parseInt(connack(CONNECT).properties().getOrDefault(limit, "no " + limit));
    }

    private RawPacket connack(String connect) throws IOException {
        try (RawMqtt client = edges.open()) {
            client.send(connect);
            RawPacket connack = client.receive().orElseThrow();
            assertThat(connack.summary(5)).isEqualTo("CONNACK 00");
            return connack;
        }
    }

    private RawPacket answer(String connect, String packet) throws IOException {
        try (RawMqtt client = edges.connected(connect)) {
            client.send(packet);
            return client.receive().orElseThrow();
        }
    }
}
