package io.hereabouts.tracker.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Appends, reads, sends, deletes and crashes in a random order, and compares a {@link WebhookBacklog} with a plain set.
 */
class WebhookBacklogSimulationTest {

    private static final int MAX_BYTES = 2_000;

    private final NavigableSet<Long> unsent = new TreeSet<>();
    private final NavigableSet<Long> selected = new TreeSet<>();
    private WebhookBacklog backlog = new WebhookBacklog(0, MAX_BYTES);
    private long start;
    private long end;
    private long position;
    private long reportedLost;

    static LongStream seeds() {
        return LongStream.concat(
                LongStream.range(0, 20),
                LongStream.of(Long.getLong("hereabouts.tracker.seed", new Random().nextLong())));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldSendEachEventInOrderAndCountTheBacklogExactly(long seed) {
        Random random = new Random(seed);
        boolean deletes = seed % 2 == 0;
        for (int step = 0; step < 2_000; step++) {
            boolean isReceiverUp = step / 200 % 2 == 0;
            switch (random.nextInt(4)) {
                case 0 -> append(random);
                case 1 -> read(random.nextInt(40));
                case 2 -> send(isReceiverUp ? random.nextInt(30) : 0);
                default -> disturb(random.nextInt(100), deletes);
            }
            if (!deletes && position == end) {
                assertThat(backlog.size()).isEqualTo(unsent.size());
            }
        }
        do {
            read(Integer.MAX_VALUE);
            send(Integer.MAX_VALUE);
        } while (backlog.offset() < end);

        assertThat(backlog.size()).isZero();
        assertThat(unsent.tailSet(start)).isEmpty();
        assertThat(reportedLost).isGreaterThanOrEqualTo(unsent.size());
        assertThat(reportedLost > 0 && !deletes).isFalse();
    }

    @Test
    void shouldNotSkipNewEventsAtOffsetsThatItHasCountedBeforeALogTruncation() {
        WebhookBacklog small = new WebhookBacklog(0, 1);
        LongConsumer add = offset -> small.add(new ConsumerRecord<>("events", 0, offset, new byte[1], new byte[1]));
        small.onLeaderEpoch(0);
        add.accept(0);
        add.accept(99);
        small.removeFirst();
        assertThat(small.continueFrom(100)).isOne();

        small.onLeaderEpoch(1);
        add.accept(5);

        assertThat(small.continueFrom(6)).isEqualTo(6);
    }

    @Test
    void shouldFindALossBeforeAnyEventHasBeenSent() {
        for (; end < 100; end++) {
            selected.add(end);
        }
        read(100);
        assertThat(backlog.needsRecordsBefore(2)).isFalse();
        assertThat(backlog.needsRecordsBefore(60)).isTrue();

        reportedLost = backlog.skipTo(60);
        position = 60;
        read(100);

        assertThat(backlog.needsRecordsBefore(60)).isFalse();
        assertThat(reportedLost).isPositive().isEqualTo(100 - backlog.size());
    }

    /** Appends records, of which some are transaction markers or events that the webhook does not select. */
    private void append(Random random) {
        for (int i = random.nextInt(10); i > 0; i--, end++) {
            if (random.nextBoolean()) {
                selected.add(end);
                unsent.add(end);
            }
        }
    }

    private void read(int offsets) {
        if (position < start) {
            reportedLost += backlog.skipTo(start);
            position = start;
        }
        long next = Math.min(end, position + offsets);
        for (long offset : selected.subSet(position, next)) {
            backlog.add(new ConsumerRecord<>("events", 0, offset, new byte[1], new byte[(int) (offset % 3) * 400]));
        }
        position = backlog.continueFrom(next);
    }

    private void send(int events) {
        List<Long> sent = new ArrayList<>();
        for (var event = backlog.first(); event != null && sent.size() < events; event = backlog.first()) {
            // Only events that Kafka has deleted may be skipped, and none may be sent twice.
            assertThat(Objects.requireNonNullElse(unsent.lower(event.offset()), -1L))
                    .isLessThan(start);
            assertThat(unsent.remove(event.offset())).isTrue();
            sent.add(event.offset());
            backlog.removeFirst();
        }
        assertThat(sent).as("the events that were in memory").isSorted().hasSizeLessThanOrEqualTo(10);
    }

    private void disturb(int chance, boolean deletes) {
        if (chance == 0) {
            position = backlog.offset();
            backlog = new WebhookBacklog(position, MAX_BYTES);
        } else if (chance == 1 && deletes) {
            start += (end - start) * 3 / 4;
        } else if (chance < 10 && backlog.needsRecordsBefore(start)) {
            reportedLost += backlog.skipTo(start);
            position = start;
        }
    }
}
