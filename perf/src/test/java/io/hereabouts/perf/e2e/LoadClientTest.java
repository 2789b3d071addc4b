package io.hereabouts.perf.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the load client, with the test acting as the broker. The client's channel is blocking, so that each read
 * returns the bytes that were just sent.
 */
class LoadClientTest implements LoadClient.Listener {

    private static final HexFormat HEX = HexFormat.ofDelimiter(" ");

    private final List<String> events = new ArrayList<>();
    private final LoadPacketWriter writer = new LoadPacketWriter(16);
    private final Socket broker;
    private final LoadClient client;

    LoadClientTest() throws IOException {
        try (ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            client = new LoadClient(SocketChannel.open(server.getLocalAddress()), null, this);
            broker = server.accept().socket();
        }
    }

    @AfterEach
    void close() throws IOException {
        client.disconnect();
        broker.close();
    }

    @Test
    void shouldReadAPublishThatArrivesByteByByte() throws IOException {
        for (String each : ("32 88 01 00 01 74 12 34 02 01 01" + " 78".repeat(128)).split(" ", -1)) {
            assertThat(events).isEmpty();
            send(each);
        }

        assertThat(events).containsExactly("t " + "x".repeat(128));
        assertThat(HEX.formatHex(broker.getInputStream().readNBytes(4))).isEqualTo("40 02 12 34");
    }

    @Test
    void shouldKeepWithinTheReceiveMaximumAndReportRefusals() throws IOException {
        send("20 0d 00 00 0a 24 01 11 00 00 00 21 21 00 02");
        for (int n = 0; n < 2; n++) {
            assertThat(client.mayPublish()).isTrue();
            client.publish(
                    writer, 1, LoadPacketWriter.string("t"), LoadPacketWriter.userProperties("k", "v"), new byte[] {9});
        }
        assertThat(client.mayPublish()).isFalse();
        send("40 02 00 01 40 03 00 02 97");

        assertThat(client.mayPublish()).isTrue();
        assertThat(events).containsExactly("true", "false");
        assertThat(HEX.formatHex(broker.getInputStream().readNBytes(16)))
                .isEqualTo("32 0e 00 01 74 00 01 07 26 00 01 6b 00 01 76 09");
    }

    @Test
    void shouldMatchPipelinedSubacksByPacketId() throws IOException {
        CompletableFuture<Integer> first = client.subscribeAsync("a", 1);
        CompletableFuture<Integer> second = client.subscribeAsync("b", 1);
        send("90 04 00 02 00 97 90 04 00 01 00 01");

        assertThat(first).isCompletedWithValue(1);
        assertThat(second).isCompletedWithValue(0x97);
    }

    @Test
    void shouldFailOnADisconnect() {
        assertThatIOException().isThrownBy(() -> send("e0 01 97")).withMessageContaining("0x97");
    }

    private void send(String hex) throws IOException {
        broker.getOutputStream().write(HEX.parseHex(hex));
        client.read(ByteBuffer.allocate(1_024), writer);
        writer.flush();
    }

    @Override
    public void received(ByteBuffer topic, ByteBuffer properties, ByteBuffer payload, long nanos) {
        events.add(UTF_8.decode(topic) + " " + UTF_8.decode(payload));
    }

    @Override
    public void answered(boolean accepted) {
        events.add(String.valueOf(accepted));
    }
}
