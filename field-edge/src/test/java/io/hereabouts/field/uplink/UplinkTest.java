package io.hereabouts.field.uplink;

import static io.hereabouts.field.journal.RelayedRecords.framed;
import static io.hereabouts.field.journal.RelayedRecords.publication;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.unsubscribe.Mqtt5Unsubscribe;
import io.hereabouts.bridge.subscription.SubscribeResult;
import io.hereabouts.field.journal.TestJournal;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.VersionVector;
import io.hereabouts.field.uplink.UplinkConnection.Download;
import io.hereabouts.field.uplink.UplinkConnection.Failure;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.Framing;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests uploads, downloads, gateways and reconnects on a real journal. The test plays the uplink and sets the time. */
class UplinkTest {
    private static final URI EAST = URI.create("mqtt://east:1883");
    private static final URI WEST = URI.create("mqtt://west:1883");
    private static final Demand NEWS = new Demand(TopicFilter.parse("news"), NeighborhoodId.EVERYWHERE, "");

    /** The uplink's end of a connection. It answers reports never, and everything else when the test says so. */
    private static final class Connection implements UplinkConnection {
        final URI address;
        final List<String> uploads = new ArrayList<>();
        final List<String> requests = new ArrayList<>();
        final Deque<Consumer<Optional<String>>> pubacks = new ArrayDeque<>();
        final Deque<Consumer<SubscribeResult>> subacks = new ArrayDeque<>();
        boolean closed;

        Connection(URI address) {
            this.address = address;
        }

        @Override
        public void send(byte[] record, Consumer<Optional<String>> answer) {
            if (assertDoesNotThrow(() -> Framing.decode(record)) instanceof RelayedPublication relayed) {
                Publication publication =
                        assertDoesNotThrow(() -> Framing.decode(relayed.getPublication(), Publication.class));
                uploads.add(UTF_8.decode(publication.getPayload()).toString());
                pubacks.add(answer);
            }
        }

        @Override
        public void subscribe(Mqtt5Subscribe subscribe, Consumer<SubscribeResult> answer) {
            requests.add("SUBSCRIBE " + subscribe.getSubscriptions().get(0).getTopicFilter());
            subacks.add(answer);
        }

        @Override
        public void unsubscribe(Mqtt5Unsubscribe unsubscribe, Runnable done) {
            requests.add("UNSUBSCRIBE " + unsubscribe.getTopicFilters().get(0));
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    @TempDir
    Path directory;

    private final List<Connection> connections = new ArrayList<>();
    private TestJournal edge;
    private Demands demands;
    private Gateways gateways;
    private Uplink uplink;
    private long now;

    @BeforeEach
    void start() {
        edge = new TestJournal(directory);
        demands = new Demands(edge.thread, edge.loop.clock(), List.of());
        gateways = new Gateways(edge.config, edge.loop, () -> now, edge.journal, edge.store);
        var members = new StoredMembers(edge.journal);
        var deadLetters = new DeadLetterFile(directory);
        var metrics = new UplinkMetrics(new SimpleMeterRegistry());
        uplink = new Uplink(
                List.of(EAST, WEST),
                (address, keepAlive, listener) -> {
                    connections.add(new Connection(address));
                    return connection();
                },
                () -> now,
                open -> new Uplink.Session(
                        new Uploader(open, edge.journal, edge.store, gateways, deadLetters, metrics),
                        new Downloader(
                                edge.config,
                                edge.metrics,
                                edge.thread,
                                edge.store,
                                edge.journal,
                                members,
                                demands,
                                open,
                                metrics)),
                edge.store,
                demands,
                gateways,
                deadLetters.file);
    }

    @AfterEach
    void stop() {
        edge.commit(uplink::stop);
        edge.close();
    }

    private void restart() {
        stop();
        start();
    }

    private Connection connection() {
        return connections.getLast();
    }

    /** Runs an event on the journal thread, and lets the uplink react. */
    private void on(Runnable event) {
        edge.commit(() -> {
            event.run();
            gateways.tick(/* replicates= */ false);
            uplink.advance();
        });
    }

    private void pass(long millis) {
        on(() -> now += millis);
    }

    private void connect() {
        pass(0);
        on(() -> uplink.connected(true));
    }

    private void publish(String... payloads) {
        on(() -> Stream.of(payloads).forEach(edge::publish));
    }

    private void puback(Optional<String> refusal) {
        on(() -> {
            uplink.answered();
            connection().pubacks.remove().accept(refusal);
        });
    }

    private int runOfPeer(int number) {
        return edge.journal.run() ^ (2 * number);
    }

    private void publishAtPeer(int number, String payload) {
        byte[] body = framed(publication(payload).setPublicationId(payload));
        on(() -> edge.journal.append(new Entry(runOfPeer(number), 1, "bus/7", 0, body)));
    }

    private void hearGateway(String id, int number, VersionVector uploaded) {
        byte[] state = Codec.encode(new Gateways.State(true, runOfPeer(number), uploaded));
        on(() -> edge.journal.append(new Entry(runOfPeer(number) + 1, 1, "gateway/" + id, 1, state)));
    }

    @Test
    void shouldResumeTheUploadAtTheFirstUnacknowledgedPublicationAfterARestart() {
        publish("1", "2", "3");
        connect();
        assertThat(connection().uploads).containsExactly("1", "2", "3");
        assertThat(edge.store.backlog()).isEqualTo(3);
        puback(Optional.empty());

        restart();
        connect();

        assertThat(connection().uploads).containsExactly("2", "3");
    }

    @Test
    void shouldLimitTheUnacknowledgedUploadsByNumber() {
        publish(IntStream.range(0, 2 * UplinkConnection.WINDOW)
                .mapToObj(String::valueOf)
                .toArray(String[]::new));
        connect();
        pass(1);

        assertThat(connection().uploads).hasSize(UplinkConnection.WINDOW);
    }

    @Test
    void shouldLimitTheUnacknowledgedUploadsBySize() {
        String large = "x".repeat(300_000);
        publish(large, large, large);
        connect();
        assertThat(connection().uploads.size()).isEqualTo(2);

        puback(Optional.empty());
        assertThat(connection().uploads.size()).isEqualTo(3);
    }

    @Test
    void shouldMoveARejectedPublicationFromTheBacklogToTheDeadLetters() throws IOException {
        publish("secret");
        connect();

        puback(Optional.of("not authorized"));

        assertThat(edge.store.backlog()).isZero();
        assertThat(Files.readAllLines(uplink.deadLetterFile()))
                .singleElement()
                .asString()
                .contains("not authorized");
    }

    @Test
    void shouldKeepARejectedPublicationAndAllLaterOnesIfTheDeadLetterCannotBeWritten() throws IOException {
        Files.createDirectory(uplink.deadLetterFile());
        publish("secret", "allowed");
        connect();

        on(() -> {
            connection().pubacks.remove().accept(Optional.of("not authorized"));
            connection().pubacks.remove().accept(Optional.empty());
        });

        assertThat(edge.store.backlog()).isEqualTo(2);
        assertThat(uplink.problem()).contains("cannot write to");
    }

    @Test
    void shouldLeaveASilentUplinkAndGiveTheNextOneTimeToReadTheWatermark() {
        publish("1", "2");
        connect();
        puback(Optional.empty());
        pass(15_000);
        assertThat(uplink.isOnline()).isTrue();

        pass(1);
        assertThat(uplink.problem()).isEqualTo(EAST + ": no answer for 15 s");
        pass(2_499);
        assertThat(connection().closed).isTrue();
        pass(1);
        connect();

        assertThat(connection().address).isEqualTo(WEST);
        assertThat(connection().uploads).containsExactly("2");
        pass(30_000);
        assertThat(connection().closed).as("the timeout has doubled").isFalse();
    }

    @Test
    void shouldPauseLongerAfterEachRoundOfFailedAttempts() {
        pass(0);
        for (long pause : List.of(250L, 500L, 1_000L, 2_000L, 4_000L, 5_000L, 5_000L)) {
            on(() -> uplink.failed("unreachable", Failure.LOST));
            assertThat(uplink.address()).isEqualTo(WEST.toString());
            on(() -> uplink.failed("unreachable", Failure.LOST));
            pass(pause - 1);
            assertThat(uplink.address()).isEmpty();
            pass(1);
            assertThat(uplink.address()).isEqualTo(EAST.toString());
        }
    }

    @Test
    void shouldStayAwayForAMinuteWhenAnotherEdgeHasItsId() {
        connect();
        on(() -> uplink.failed("same id", Failure.TAKEN_OVER));

        pass(59_999);
        assertThat(connections).hasSize(1);
        pass(1);
        assertThat(connections).hasSize(2);
    }

    @Test
    void shouldAcknowledgeDownloadsAfterTheSyncAndDeliverADuplicateOnce() {
        List<String> acknowledged = new ArrayList<>();
        byte[] record = framed(publication("storm"));
        connect();

        edge.commit(() -> {
            uplink.received(new Download(record, false, () -> acknowledged.add("first")));
            uplink.received(new Download(new byte[] {1}, false, () -> acknowledged.add("undecodable")));
            uplink.received(new Download(record, false, () -> acknowledged.add("duplicate")));
            uplink.advance();
            assertThat(acknowledged).isEmpty();
        });

        assertThat(acknowledged).containsExactly("first", "undecodable", "duplicate");
        assertThat(edge.payloads()).containsExactly("storm");
        assertThat(connection().uploads).isEmpty();
    }

    @Test
    void shouldKeepTheOrderOfDownloadsThatPrecedeTheConnackOrHaveQos0() {
        pass(0);
        on(() -> {
            uplink.received(new Download(framed(publication("queued")), false, () -> {}));
            uplink.received(new Download(framed(publication("live").setPublicationId("other")), true, () -> {}));
            uplink.connected(true);
        });

        assertThat(edge.payloads()).containsExactly("queued", "live");
    }

    @Test
    void shouldSubscribeOnceForTheWholeGroupAndUnsubscribeEvenAfterARestart() {
        demands.add(NEWS);
        connect();
        on(() -> demands.setPeerDemands("tram", Set.of(NEWS), edge.loop.now()));
        demands.remove(NEWS);
        pass(0);
        assertThat(connection().requests).containsExactly("SUBSCRIBE news");

        restart();
        connect();

        assertThat(connection().requests).containsExactly("UNSUBSCRIBE news");
    }

    @Test
    void shouldPassOnARefusedSubscriptionAndRetryIt() {
        SubscribeResult refusal = new SubscribeResult(ReasonCode.NOT_AUTHORIZED, "no grant");
        connect();
        demands.add(NEWS);
        CompletableFuture<SubscribeResult> answer = demands.subscribed(NEWS);
        pass(0);
        assertThat(answer).isNotDone();

        on(() -> connection().subacks.remove().accept(refusal));
        assertThat(answer).isCompletedWithValue(refusal);
        assertThat(uplink.refused()).containsExactly("news: no grant");

        on(() -> {
            now += 30_000;
            uplink.answered();
        });
        assertThat(connection().requests).containsExactly("SUBSCRIBE news", "SUBSCRIBE news");
    }

    @Test
    void shouldGrantASubscriptionAtOnceWithoutAConnection() {
        demands.add(NEWS);
        CompletableFuture<SubscribeResult> answer = demands.subscribed(NEWS);
        pass(0);

        assertThat(answer).isCompletedWithValue(SubscribeResult.GRANTED);
    }

    @Test
    void shouldUploadForPeersThatAreNoGatewaysAfterAGracePeriod() {
        hearGateway("tram", 1, new VersionVector());
        publishAtPeer(1, "of a gateway");
        publishAtPeer(2, "of a peer");
        connect();
        on(uplink::answered);
        pass(1_999);
        assertThat(connection().uploads).isEmpty();

        pass(1);
        assertThat(connection().uploads).containsExactly("of a peer");
    }

    @Test
    void shouldLeavePeersToAGatewayWithALowerIdUntilItFallsSilent() {
        publishAtPeer(2, "in Kafka");
        publishAtPeer(3, "waiting");
        hearGateway("ambulance", 1, VersionVector.of(runOfPeer(2), 1));
        publish("own");
        connect();
        pass(10_000);
        assertThat(connection().uploads).containsExactly("own");

        pass(1);
        assertThat(connection().uploads).containsExactly("own", "waiting");
    }

    @Test
    void shouldNotTakeAStoredGatewayForOnlineAfterARestart() {
        hearGateway("tram", 1, new VersionVector());
        assertThat(gateways.others()).containsExactly("tram");

        restart();

        assertThat(gateways.others()).isEmpty();
        assertThat(gateways.isAnyOnline()).isFalse();
    }
}
