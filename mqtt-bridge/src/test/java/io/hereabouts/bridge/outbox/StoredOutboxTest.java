package io.hereabouts.bridge.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Constraint;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how an outbox is stored and restored, together with {@link CopyQueue} and {@link CopyPage}. */
class StoredOutboxTest {

    private static final int FIRST = 1;
    private static final EdgeId EDGE = OutboxFixture.EDGE;

    private final OutboxFixture edge = new OutboxFixture(config -> config);
    private final Outbox outbox = edge.open("c");
    private int offered;

    @Test
    void shouldKeepAllOfACopyInAPage() throws Exception {
        Group group = new Group(NeighborhoodId.ofCanonical("n"), SubscribedFilter.parse("$share/g/a/#"));
        List<Copy> copies = List.of(
                new Copy(
                        new RecordRef(new TopicPartition("d", 0), 900, 5_000, Long.MAX_VALUE, 10),
                        new Recipient(
                                "c",
                                2,
                                List.of(
                                        new Constraint.Name("x", NameKind.NEIGHBORHOOD_ID),
                                        new Constraint.Name("y", NameKind.GEOFENCE_ID)),
                                List.of(7),
                                RetainFlag.AS_PUBLISHED,
                                group),
                        0),
                new Copy(new RecordRef(new TopicPartition("r", 3), 4, 20, 15, 1), OutboxFixture.recipient("c", 1), 0),
                new Copy(
                        new RecordRef(new TopicPartition("d", 0), 800, 6_000, 7_000, 0),
                        OutboxFixture.recipient("c", 1),
                        0));

        CopyPage page = CopyPage.of("c", CopyPage.of(copies).framed());

        assertThat(page.copies("c"))
                .map(copy -> List.of(copy.ref, copy.recipient))
                .isEqualTo(copies.stream()
                        .map(copy -> List.of(copy.ref, copy.recipient))
                        .toList());
        assertThat(page.needs()).isEqualTo(Map.of("d", 800L, "r", 4L));
    }

    /** The overtaken copy is in the front of the queue, in its back, or in a page. */
    @ParameterizedTest
    @CsvSource({"1, 0", "600, 0", "2000, 2000"})
    void shouldResumeAtTheLowestOffsetIfLaterCopiesHaveOvertakenIt(int ahead, int behind) {
        LongStream.range(100, 100 + ahead).forEach(offset -> queue(outbox, offset));
        queue(outbox, 7);
        LongStream.range(5_000, 5_000 + behind).forEach(offset -> queue(outbox, offset));

        assertThat(resumeOffset(outbox)).isEqualTo(7);
    }

    @Test
    void shouldResumeAtTheCatchUpOffsetIfALaterCopyIsQueued() {
        Outbox catchingUp = edge.outboxes().newOutbox("c", new SessionProgress(EDGE, 7, new Watermarks()));
        queue(catchingUp, 100);

        assertThat(resumeOffset(catchingUp)).isEqualTo(7);
    }

    private void queue(Outbox target, long offset) {
        target.waiting.add(new Copy(
                new RecordRef(edge.log.of(EDGE), offset, 0, Long.MAX_VALUE, 1), OutboxFixture.recipient("c", 1), 0));
    }

    private static long resumeOffset(Outbox target) {
        return StoredOutbox.toResume(target, new LogPosition(EDGE, 10_000, new Watermarks()))
                .getOffset();
    }

    @Test
    void shouldStayFirstInFirstOutWhateverIsStoredAndRestoredInBetween() throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        Outbox present = outbox;
        long added = 0;
        long removed = 0;
        for (int round = 0; round < 100; round++) {
            for (int n = random.nextInt(1_500); n > 0; n--) {
                queue(present, added++);
            }
            if (random.nextBoolean()) {
                present = store(present, true).restore("c", null, edge.outboxes());
            }
            for (int n = random.nextInt(1_500); n > 0 && present.waiting.peek() != null; n--) {
                assertThat(present.waiting.remove().ref.offset()).isEqualTo(removed++);
            }
            assertThat(present.waiting.size()).isEqualTo(added - removed);
        }
    }

    @Test
    void shouldKeepALongQueueInSmallPagesThatDoNotChange() {
        offer(1, 4 * CopyQueue.PAGE_SIZE);
        StoredOutbox before = store(outbox, true);
        offer(1, CopyQueue.PAGE_SIZE);
        StoredOutbox after = store(outbox, true);

        assertThat(after.pages()).containsOnlyKeys(0L, 1L, 2L, 3L);
        before.pages()
                .forEach((number, page) ->
                        assertThat(after.pages().get(number)).isSameAs(page).hasSizeLessThan(10 * CopyQueue.PAGE_SIZE));
        after.pages().remove(1L);
        assertThatThrownBy(() -> after.restore("c", null, edge.outboxes()))
                .isInstanceOf(UndecodableException.class)
                .hasMessage("queue page 1 is missing");
    }

    @Test
    void shouldResumeWhatWasInFlightWithItsPacketIds() throws Exception {
        RecordingLink old = new RecordingLink(2);
        outbox.connected(old, null, 0);
        offer(2, 3);
        outbox.acknowledged(old, List.of(new Acknowledgement(Acknowledgement.Kind.RECEIVED, FIRST)), 0);
        assertThat(outbox.hasChanged()).isTrue();

        StoredOutbox stored = store(outbox, true);
        RecordingLink link = new RecordingLink(10);
        stored.restore("c", at(100), edge.outboxes()).connected(link, null, 0);
        edge.log.answer();

        assertThat(outbox.hasChanged()).isFalse();
        assertThat(stored.queue().getNeeds()).isEqualTo(Map.of("deliveries.e", 0L));
        assertThat(link.packets).extracting(Outbound::packetId).containsExactly(FIRST, FIRST + 1, FIRST + 2);
        assertThat(link.take()).containsExactly("PUBREL", "1 DUP", "2");
    }

    @Test
    void shouldLetALaterCheckpointStandForACursorThatIsNotLagging() throws Exception {
        offer(1, 3);
        StoredOutbox stored = store(outbox, false);

        Outbox passed = stored.restore("c", at(100), edge.outboxes());
        Outbox notPassed = stored.restore("c", at(3), edge.outboxes());

        assertThat(stored.queue().getNeeds()).isEmpty();
        assertThat(passed.isEmpty()).isTrue();
        assertThat(passed.progress.position(at(0)))
                .returns(100L, LogPosition::offset)
                .returns(
                        at(100).watermarks().toList(),
                        position -> position.watermarks().toList());
        assertThat(notPassed.backlog()).isEqualTo(new Outboxes.Backlog(0, 3));
        assertThat(notPassed.progress.offset).isEqualTo(3);
    }

    @Test
    void shouldStoreALossUntilItsReportIsAcknowledged() throws Exception {
        outbox.connected(new RecordingLink(1), null, 0);
        edge.outboxes().dropped("c", 0, DropReason.CLIENT_QUEUE_FULL);
        offer(1, 1);

        Outbox restored = store(outbox, outbox.isLagging()).restore("c", at(100), edge.outboxes());
        RecordingLink link = new RecordingLink(1);
        restored.connected(link, null, 0);
        edge.log.answer();
        restored.acknowledged(link, List.of(new Acknowledgement(Acknowledgement.Kind.COMPLETED, FIRST)), 0);

        assertThat(link.lossReports()).containsExactly("1");
        assertThat(store(restored, true).queue().getLost()).isZero();
    }

    private void offer(int qos, int copies) {
        for (int i = 0; i < copies; i++) {
            edge.offer(OutboxFixture.recipient("c", qos), ScriptedLog.publication(String.valueOf(offered++), qos, 0));
        }
    }

    private StoredOutbox store(Outbox which, boolean lagging) {
        return StoredOutbox.of(which, at(offered), lagging, false, edge.log, null);
    }

    private static LogPosition at(long offset) {
        return new LogPosition(EDGE, offset, Watermarks.of(List.of(1L, 0L, offset)));
    }
}
