package io.hereabouts.bridge.outbox;

import static io.hereabouts.bridge.delivery.ScriptedLog.publication;
import static io.hereabouts.bridge.outbox.OutboxFixture.recipient;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.PacketSize;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OutboxTest {

    private static final int FIRST = 1;
    private static final int LARGE = 600_000;

    private final Deque<Runnable> storing = new ArrayDeque<>();
    private OutboxFixture edge = new OutboxFixture(config -> config);
    private Outbox outbox = edge.open("c");
    private RecordingLink link = new RecordingLink(1);

    @Test
    void shouldSlideTheWindowPastAWithheldPuback() {
        connect(2);
        for (int i = 0; i < 21; i++) {
            offer(1, "m" + i);
        }
        assertThat(link.take()).containsExactly("m0", "m1");

        for (int i = 1; i < 20; i++) {
            complete(FIRST + i);
            assertThat(link.take()).containsExactly("m" + (i + 1));
        }
        assertThat(outbox.backlog()).isEqualTo(new Outboxes.Backlog(2, 0));
        assertThat(edge.count("delivered")).isEqualTo(19);
    }

    @ParameterizedTest
    @CsvSource({"2, 3, 2", "65535, 3, 3"})
    void shouldKeepToTheLowerOfReceiveMaximumAndWindowButNotAtQos0(int receiveMaximum, int window, int inFlight) {
        configure(config -> config.window(window));
        connect(receiveMaximum);

        offer(1, "a", "b", "c", "d");
        assertThat(link.take()).hasSize(inFlight);

        offer(0, "e");
        assertThat(link.take()).containsExactly("e");
    }

    @Test
    void shouldResendWithDupAndTheSamePacketIdsAfterAReconnect() {
        connect(2);
        offer(1, "a", "b", "c", "d");
        complete(FIRST);
        RecordingLink old = link;

        connect(10);
        outbox.acknowledged(old, List.of(new Acknowledgement(Acknowledgement.Kind.COMPLETED, FIRST + 1)), 0);
        edge.log.answer();

        assertThat(link.packets).extracting(Outbound::packetId).containsExactly(FIRST + 1, FIRST + 2, FIRST + 3);
        assertThat(link.take()).containsExactly("b DUP", "c DUP", "d");
    }

    @Test
    void shouldSkipAPacketIdInUseWhenTheIdsWrapAround() {
        SendWindow window = new SendWindow();
        RecordRef ref = new RecordRef(edge.log.of(OutboxFixture.EDGE), 0, 0, 0, 0);
        window.admit(new Copy(ref, recipient("c", 1), 0));
        for (int i = 0; i < 70_000; i++) {
            Copy copy = new Copy(ref, recipient("c", 1), 0);
            window.admit(copy);
            assertThat((int) copy.packetId).isGreaterThan(FIRST);
            window.remove(copy);
        }
    }

    @Test
    void shouldStoreAPersistentSessionBeforeThePublishAndBeforeThePubrel() {
        connect(10);
        offer(2, "a");
        offer(1, "b");
        complete(FIRST);
        assertThat(link.take()).isEmpty();

        store();
        assertThat(link.take()).containsExactly("a", "b");

        acknowledge(Acknowledgement.Kind.RECEIVED, FIRST);
        complete(FIRST + 1);
        assertThat(link.take()).isEmpty();

        store();
        assertThat(link.take()).containsExactly("PUBREL");

        connect(10);
        assertThat(link.packets).containsExactly(new Outbound.Release(FIRST));
        complete(FIRST);
        assertThat(outbox.isEmpty()).isTrue();
        assertThat(edge.count("delivered", "qos", "2")).isEqualTo(1);
    }

    @Test
    void shouldStopAnsweringRepeatedPubrecsWhileTheSocketTakesNothing() {
        outbox.connected(link, null, 0);
        offer(2, "a");
        for (int i = 0; i < 10_000; i++) {
            acknowledge(Acknowledgement.Kind.RECEIVED, FIRST);
        }
        assertThat(link.take()).hasSizeLessThan(5_000);

        link.write();

        assertThat(link.take()).containsExactly("PUBREL");
    }

    @Test
    void shouldNotWaitAtQos2IfTheSessionEndsWithItsConnection() {
        outbox.connected(link, null, 0);
        offer(2, "a");
        acknowledge(Acknowledgement.Kind.RECEIVED, FIRST);

        assertThat(link.take()).containsExactly("a", "PUBREL");
    }

    @Test
    void shouldDropWhatHasExpiredExceptAtQos2OnceItWasSent() {
        connect(2);
        edge.offer(recipient("c", 1), expiring("sent at 1"));
        edge.offer(recipient("c", 2), expiring("sent at 2"));
        edge.offer(recipient("c", 2), expiring("waiting"));
        store();

        edge.now = 1_000;
        connect(10);
        edge.offer(recipient("c", 0), expiring("late"));
        edge.log.answer();

        assertThat(link.take()).containsExactly("sent at 2 DUP");
        assertThat(edge.dropped(DropReason.EXPIRED)).isEqualTo(3);
    }

    @Test
    void shouldDropWhatExceedsTheMaximumPacketSizeAndGoOn() {
        connect(1);
        link.maxPacketBytes = 100;

        edge.offer(recipient("c", 0), publication("large", 0, 100));
        edge.offer(recipient("c", 1), publication("large", 1, 100));
        offer(1, "small");

        assertThat(link.take()).containsExactly("small");
        assertThat(edge.dropped(DropReason.PACKET_TOO_LARGE)).isEqualTo(2);
        assertThat(edge.outboxes().lastDrop("c")).contains(new Outboxes.Drop(DropReason.PACKET_TOO_LARGE, 1, 0));
    }

    @Test
    void shouldCountWhatKafkaHasDeletedAndReleaseItsPacketIdAtQos2() {
        connect(1);
        offer(2, "sent");
        offer(1, "deleted", "kept");
        store();
        edge.log.deleteBefore(OutboxFixture.EDGE, 2);

        connect(10);
        edge.log.answer();
        store();

        assertThat(link.take()).containsExactly("PUBREL", "kept");
        assertThat(edge.dropped(DropReason.RETENTION)).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"false, a, b", "true, c, d"})
    void shouldDropByTheQueueStrategy(boolean discardOldest, String first, String second) {
        configure(config -> config.set("edge.queue-messages", 2)
                .set("edge.queue-strategy", discardOldest ? "discard-oldest" : "discard-new"));
        offer(1, "a", "b", "c", "d");
        offer(0, "not queued");

        connect(10);
        edge.log.answer();

        assertThat(link.take()).containsExactly(first, second);
        assertThat(edge.dropped(DropReason.CLIENT_QUEUE_FULL)).isEqualTo(2);
        assertThat(edge.dropped(DropReason.OFFLINE)).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"0, old", "1, new"})
    void shouldPreferANewCopyToAnOldOneOnlyIfKafkaHasDeletedThat(long startOffset, String kept) {
        configure(config -> config.set("edge.queue-messages", 1).set("edge.queue-strategy", "discard-new"));
        offer(1, "old");
        edge.now = Duration.ofDays(8).toMillis();
        edge.log.deleteBefore(OutboxFixture.EDGE, startOffset);
        offer(1, "new");

        connect(10);
        edge.log.answer();

        assertThat(link.take()).containsExactly(kept);
        assertThat(edge.dropped(DropReason.RETENTION)).isEqualTo(startOffset);
    }

    @Test
    void shouldDropAnExpiredCopyRatherThanANewOne() {
        configure(config -> config.set("edge.queue-messages", 1));
        edge.offer(recipient("c", 1), expiring("old"));
        edge.now = 1_000;
        offer(1, "new");

        connect(10);
        edge.log.answer();

        assertThat(link.take()).containsExactly("new");
        assertThat(edge.dropped(DropReason.CLIENT_QUEUE_FULL)).isZero();
    }

    @ParameterizedTest
    @CsvSource({"false, b", "true, d"})
    void shouldQueueQos0UpToItsLimitWhileTheSocketTakesNothing(boolean discardOldest, String kept) {
        configure(config -> config.set("edge.queue-bytes", LARGE * 3L / 2)
                .set("edge.queue-strategy", discardOldest ? "discard-oldest" : "discard-new"));
        connect(1);
        Stream.of("a", "b", "c", "d").forEach(id -> edge.offer(recipient("c", 0), publication(id, 0, LARGE)));
        assertThat(link.take()).containsExactly("a");

        link.write();

        assertThat(link.take()).containsExactly(kept);
        assertThat(edge.dropped(DropReason.CLIENT_QUEUE_FULL)).isEqualTo(2);
        assertThat(link.disconnects).isEmpty();
    }

    @Test
    void shouldDisconnectASlowClientOnceAndNotForWhatPiledUpWhileItWasOffline() {
        configure(config -> config.set("edge.queue-messages", 2).set("edge.slow-clients", "disconnect"));
        connect(1);
        offer(1, "a", "b", "c", "d");
        assertThat(link.disconnects).containsExactly(ReasonCode.QUOTA_EXCEEDED);

        connect(1);
        offer(1, "e");
        assertThat(link.disconnects).isEmpty();

        edge.log.answer();
        complete(FIRST);
        complete(FIRST + 1);
        offer(1, "f", "g", "h");
        assertThat(link.disconnects).hasSize(1);
    }

    @Test
    void shouldLeaveMemoryToOthersWhenAClientReadsNothing() {
        configure(config -> config.set("edge.buffer-bytes", 4L * LARGE));
        connect(1);
        RecordingLink other = edge.connect("other");

        for (int i = 0; i < 20; i++) {
            edge.offer(recipient("c", 1), publication("m" + i, 1, LARGE));
        }
        edge.offer(recipient("other", 1), publication("at once", 1, LARGE));

        assertThat(other.take()).containsExactly("at once");
        assertThat(edge.outboxes().payloads.used()).isBetween(1L, 3L * LARGE);
        assertThat(edge.count("dropped")).isZero();
        outbox.disconnected();
        assertThat(edge.outboxes().payloads.used()).isZero();
    }

    @Test
    void shouldNotLoadAWholeWindowOfPayloadsWhileTheSessionIsBeingStored() {
        configure(config -> config.set("edge.buffer-bytes", 4L * LARGE));
        for (int i = 0; i < 20; i++) {
            edge.offer(recipient("c", 2), publication("m" + i, 2, LARGE));
        }

        connect(100);
        edge.log.answer();
        assertThat(edge.outboxes().payloads.used()).isLessThan(4L * LARGE);

        for (int i = 0; i < 20; i++) {
            store();
            link.write();
            edge.log.answer();
        }
        assertThat(link.take()).hasSize(20);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void shouldLeaveMemoryToOtherUsersWhenManyClientsOfOneUserReadNothing(int qos) {
        configure(config -> config.set("edge.buffer-bytes", qos == 0 ? 200L * LARGE : 40_000));
        for (int i = 0; i < 10; i++) {
            offerUnread("greedy", "greedy-" + i, qos, 150);
        }
        long dropped = edge.dropped(DropReason.CLIENT_QUEUE_FULL);
        assertThat(dropped).isPositive();

        offerUnread("other", "other", qos, 15);

        assertThat(edge.dropped(DropReason.CLIENT_QUEUE_FULL)).isEqualTo(dropped);
    }

    private void offerUnread(String user, String client, int qos, int count) {
        edge.sessions.add(client, user, null);
        edge.open(client).connected(new RecordingLink(1), null, 0);
        Routed routed = edge.log.append(OutboxFixture.EDGE, 0, publication("m", qos, qos == 0 ? LARGE : 0));
        for (int i = 0; i < count; i++) {
            edge.outboxes().offer(recipient(client, qos), routed.ref(), routed.message(), 0);
        }
    }

    @Test
    void shouldBoundTheMemoryOfQueues() {
        configure(config -> config.set("edge.buffer-bytes", 10_000));
        for (int i = 0; i < 1_000; i++) {
            offer(1, "m" + i);
        }

        assertThat(edge.outboxes().bufferedBytes()).isBetween(9_000L, 10_000L);
        assertThat(edge.dropped(DropReason.CLIENT_QUEUE_FULL))
                .isEqualTo(1_000L - outbox.backlog().waiting());
    }

    @Test
    void shouldLeaveSharedCopiesToOtherMembersWhenTheSessionEndsUnlessSentAtQos2() {
        Group group = new Group(NeighborhoodId.EVERYWHERE, SubscribedFilter.parse("$share/g/a"));
        connect(2);
        for (String id : List.of("1 sent", "2 sent", "2 waiting")) {
            int qos = id.charAt(0) - '0';
            edge.offer(
                    new Recipient("c", qos, List.of(), List.of(), RetainFlag.CLEARED, group), publication(id, qos, 0));
        }
        offer(1, "own");
        store();
        assertThat(edge.outboxes().takeClientsNeedingCursor()).containsExactly("c");

        edge.outboxes().end(outbox);
        assertThat(edge.outboxes().orphans().isEmpty()).isFalse();
        edge.log.answer();

        assertThat(edge.reassigned).containsExactly("1 sent", "2 waiting");
        assertThat(edge.dropped(DropReason.SESSION_ENDED)).isEqualTo(2);
        assertThat(edge.outboxes().orphans().isEmpty()).isTrue();
        assertThat(edge.outboxes().bufferedBytes()).isZero();
    }

    @Test
    void shouldLagWhileACopyOfAnEarlierRoundIsUnacknowledged() {
        connect(1);
        offer(1, "a");
        assertThat(outbox.isLagging()).isFalse();

        edge.outboxes().nextRound();
        offer(1, "b");
        assertThat(outbox.isLagging()).isTrue();

        complete(FIRST);
        assertThat(outbox.isLagging()).isFalse();
    }

    @Test
    void shouldDeliverAVeryLongQueueToASlowClientByDefault() {
        connect(1_000);
        offerMany(recipient("c", 1), publication("m", 1, 0), 110_000);

        while (!link.packets.isEmpty()) {
            complete(link.packets.remove().packetId());
            link.write();
            edge.log.answer();
        }

        assertThat(edge.count("delivered")).isEqualTo(110_000);
    }

    @Test
    void shouldTakeMemoryFromTheLongestQueueAndStayWithinTheLimit() {
        configure(config -> config.set("edge.buffer-bytes", 200_000));
        Outbox medium = edge.open("medium");
        Outbox late = edge.open("late");
        offerMany(recipient("medium", 1), publication("m", 1, 0), 300);
        offerMany(recipient("c", 1), publication("m", 1, 0), 50_000);
        int before = outbox.backlog().waiting();

        for (int i = 0; i < 1_000; i++) {
            offerMany(recipient("late", 1), publication("m", 1, 0), 1);
            offer(1, "more");
            assertThat(edge.outboxes().bufferedBytes()).isLessThanOrEqualTo(200_000 + CopyQueue.COPY_BYTES);
        }

        assertThat(medium.backlog().waiting()).isEqualTo(300);
        assertThat(late.backlog().waiting()).isEqualTo(1_000);
        assertThat(outbox.backlog().waiting()).isBetween(1_000, before - 1);
        assertThat(outbox.losses.count()).isEqualTo(51_000L - outbox.backlog().waiting());
    }

    @Test
    void shouldPackTheQueueWhileTheClientIsOffline() {
        offerMany(recipient("c", 1), publication("m", 1, 0), 100);
        assertThat(edge.outboxes().bufferedBytes()).isLessThan(2_000);

        connect(1);
        outbox.disconnected();
        edge.log.answer();

        assertThat(outbox.backlog().waiting()).isEqualTo(100);
        assertThat(edge.outboxes().bufferedBytes()).isLessThan(2_000);
    }

    @Test
    void shouldNotTakeMemoryFromTheQueueOfAnotherUser() {
        configure(config -> config.set("edge.buffer-bytes", 40_000));
        offerUnread("other", "long", 1, 150);

        offerUnread("greedy", "short", 1, 100);

        assertThat(edge.outboxes().lastDrop("short")).isPresent();
        assertThat(edge.outboxes().lastDrop("long")).isEmpty();
    }

    @Test
    void shouldRepeatALossReportUntilItIsAcknowledged() {
        configure(config -> config.set("edge.queue-messages", 3));
        offer(1, "deleted", "a", "b", "excess", "excess");
        offer(0, "not promised");
        edge.log.deleteBefore(OutboxFixture.EDGE, 1);

        for (int i = 0; i < 2; i++) {
            connect(10);
            edge.log.answer();
            assertThat(link.lossReports()).containsExactly("3", "");
        }
        complete(link.packets.element().packetId());
        connect(10);
        edge.log.answer();

        assertThat(link.lossReports()).containsExactly("");
    }

    @Test
    void shouldPostponeALossReportThatExceedsTheMaximumPacketSize() {
        connect(10);
        edge.offer(recipient("c", 1), publication("a", 1, 50));
        link.maxPacketBytes = PacketSize.of(link.publishes().get(0));

        Stream.of(51, 50, 0).forEach(bytes -> edge.offer(recipient("c", 1), publication("b", 1, bytes)));

        assertThat(link.lossReports()).containsExactly("", "", "1");
    }

    @Test
    void shouldNotPassOnAForgedLossReport() {
        connect(1);
        edge.offer(
                recipient("c", 1),
                Publication.newBuilder(publication("a", 1, 0))
                        .setUserProperties(List.of(new UserProperty("messages-lost", "9")))
                        .build());

        assertThat(link.lossReports()).containsExactly("");
    }

    @Test
    void shouldDropExpiredCopiesAPageAtATime() {
        offerMany(recipient("c", 1), expiring("old"), 5_000);
        offer(1, "new");
        edge.now = 1_000;

        connect(1);
        assertThat(edge.dropped(DropReason.EXPIRED)).isLessThan(CopyQueue.PAGE_SIZE);
        edge.log.answer();

        assertThat(link.take()).containsExactly("new");
        assertThat(edge.dropped(DropReason.EXPIRED)).isEqualTo(5_000);
    }

    @Test
    void shouldKeepTheSharedCopiesOfAnEndedSessionEncodedUntilTheirTurn() {
        Group group = new Group(NeighborhoodId.EVERYWHERE, SubscribedFilter.parse("$share/g/a"));
        offerMany(recipient("c", 2), publication("own", 2, 0), 2_000);
        offerMany(
                new Recipient("c", 1, List.of(), List.of(), RetainFlag.CLEARED, group),
                publication("m", 1, 5_000),
                20_000);

        edge.outboxes().end(outbox);
        assertThat(edge.outboxes().bufferedBytes()).isLessThan(20 * 20_000);
        edge.log.answer();

        assertThat(edge.reassigned).hasSize(20_000);
        assertThat(edge.count("dropped", "qos", "2")).isEqualTo(2_000);
        assertThat(edge.outboxes().bufferedBytes()).isZero();
    }

    private void offerMany(Recipient recipient, Publication publication, int count) {
        Routed routed = edge.log.append(OutboxFixture.EDGE, 0, publication);
        for (int i = 0; i < count; i++) {
            edge.outboxes().offer(recipient, routed.ref(), routed.message(), edge.now);
        }
        edge.outboxes().flush();
    }

    private void configure(UnaryOperator<EdgeConfig.Builder> limits) {
        edge = new OutboxFixture(limits);
        outbox = edge.open("c");
    }

    private void connect(int receiveMaximum) {
        link = new RecordingLink(receiveMaximum);
        outbox.connected(link, storing::add, edge.now);
    }

    private void offer(int qos, String... ids) {
        Stream.of(ids).forEach(id -> edge.offer(recipient("c", qos), publication(id, qos, 0)));
    }

    private static Publication expiring(String id) {
        return Publication.newBuilder(publication(id, 2, 0))
                .setMessageExpiryInterval(1L)
                .build();
    }

    private void store() {
        while (!storing.isEmpty()) {
            storing.remove().run();
        }
        edge.outboxes().flush();
    }

    private void complete(int packetId) {
        acknowledge(Acknowledgement.Kind.COMPLETED, packetId);
    }

    private void acknowledge(Acknowledgement.Kind kind, int packetId) {
        outbox.acknowledged(link, List.of(new Acknowledgement(kind, packetId)), edge.now);
    }
}
