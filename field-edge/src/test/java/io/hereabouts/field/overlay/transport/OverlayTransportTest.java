package io.hereabouts.field.overlay.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.VersionVector;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.StalledConnections;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class OverlayTransportTest {
    private static final OverlayMessage HELLO = new OverlayMessage.Announce(1, VersionVector.of(2, 1));

    @TempDir
    Path directory;

    private final List<Peer> peers = new ArrayList<>();

    private final class Peer implements OverlayTransport.Listener {
        final BlockingQueue<String> events = new LinkedBlockingQueue<>();
        final int port;
        final OverlayTransport transport;

        Peer(String id, @Nullable String group, Peer... known) throws IOException {
            port = Ports.free();
            Optional<GroupKeys> keys = group == null
                    ? Optional.empty()
                    : Optional.of(GroupKeys.read(GroupKeys.issue(directory.resolve(group), List.of(EdgeId.of(id)))
                            .get(0)));
            transport = new OverlayTransport(
                    new OverlayTransport.Options(
                            id,
                            port,
                            Stream.of(known)
                                    .map(peer -> InetSocketAddress.createUnresolved("127.0.0.1", peer.port))
                                    .toList(),
                            keys),
                    this);
            peers.add(this);
        }

        void announceUntil(Peer other, String event) {
            await().until(() -> {
                transport.broadcast(HELLO);
                return other.events.contains(event);
            });
        }

        @Override
        public void received(String peer, OverlayMessage message, Runnable processed) {
            events.add(peer + " "
                    + (message instanceof OverlayMessage.BQuery query
                            ? query.t()
                            : message.getClass().getSimpleName()));
            processed.run();
        }

        @Override
        public void confirmed(String peer, OverlayMessage message) {
            events.add(peer + " confirms");
        }

        @Override
        public void linkDown(String peer, List<OverlayMessage> unconfirmed) {
            events.add(peer + " down with " + unconfirmed.size());
        }

        @Override
        public void rejected(@Nullable SocketAddress from, String what) {
            events.add(what);
        }
    }

    @AfterEach
    void closeAll() throws IOException {
        for (Peer peer : peers) {
            peer.transport.close();
        }
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = "group")
    void shouldLinkPeersOfWhichOneKnowsTheOther(@Nullable String group) throws IOException {
        Peer a = new Peer("a", group);
        Peer b = new Peer("b", group, a);
        b.announceUntil(a, "b Announce");
        a.announceUntil(b, "a Announce");

        LongStream.range(0, 100).forEach(t -> a.transport.send("b", new OverlayMessage.BQuery("s", t)));

        await().until(() -> Collections.frequency(a.events, "b confirms") == 100);
        assertThat(b.events.stream().filter(event -> !event.endsWith("Announce")))
                .isEqualTo(LongStream.range(0, 100).mapToObj(t -> "a " + t).toList());
        b.transport.close();
        await().until(() -> a.events.contains("b down with 0"));
        a.transport.send("b", HELLO);
        await().until(() -> a.events.contains("b down with 1"));
    }

    @Test
    void shouldRejectTheDatagramsAndTheCertificateOfAnotherGroup() throws IOException {
        Peer a = new Peer("a", "ours");
        new Peer("b", "theirs", a).announceUntil(a, "a datagram that is not of this group");

        // This client of another group trusts any server, and presents its own group's certificate.
        GroupKeys theirs = GroupKeys.read(directory.resolve("theirs/b.p12"));
        SSLContext tls = ((JdkSslContext) theirs.identify(SslContextBuilder.forClient())
                        .sslProvider(SslProvider.JDK)
                        .trustManager(InsecureTrustManagerFactory.INSTANCE)
                        .build())
                .context();
        assertThatThrownBy(() -> {
                    try (Socket socket = tls.getSocketFactory().createSocket("127.0.0.1", a.port)) {
                        socket.getOutputStream().write(new byte[] {0, 0, 0, 2, 1, 'b'});
                        assertThat(socket.getInputStream().read()).isNegative();
                        throw new EOFException();
                    }
                })
                .isInstanceOf(IOException.class);
        await().until(() -> a.events.contains("no certificate of this group"));
    }

    @Test
    void shouldCountGarbageAndGoOn() throws IOException {
        Peer a = new Peer("a", null);
        List<byte[]> garbage = List.of(
                new byte[] {127, 0, 0, 0, 1},
                new byte[] {0, 0, 0, 1, 9},
                new byte[] {0, 0, 0, 2, 1, 'x', 0, 0, 0, 2, 2, 0},
                new byte[] {0, 0, 0, 2, 1, 'x', 0, 0, 0, 5, 3, 0, 0, 0, 1});
        for (byte[] bytes : garbage) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), a.port)) {
                socket.getOutputStream().write(bytes);
                socket.getInputStream().readAllBytes();
            }
        }

        assertThat(Collections.frequency(a.events, "a malformed frame")).isEqualTo(garbage.size());
        new Peer("b", null, a).announceUntil(a, "b Announce");
    }

    @Test
    @Tag("extended")
    void shouldKeepItsLinksAndAcceptNewOnesDuringAFloodOfConnections() throws IOException {
        Peer a = new Peer("a", "group");
        Peer early = new Peer("early", "group", a);
        sendUntilConfirmed(early, "early", a);
        try (var flood = new StalledConnections(a.port)) {
            flood.open(1_000, "");

            sendUntilConfirmed(new Peer("late", "group", a), "late", a);

            assertThat(flood.unanswered()).isLessThan(200);
            assertThat(early.events).noneMatch(event -> event.contains("down"));
        }
    }

    private static void sendUntilConfirmed(Peer from, String id, Peer a) {
        from.announceUntil(a, id + " Announce");
        a.announceUntil(from, "a Announce");
        from.transport.send("a", HELLO);
        await().until(() -> from.events.contains("a confirms"));
    }
}
