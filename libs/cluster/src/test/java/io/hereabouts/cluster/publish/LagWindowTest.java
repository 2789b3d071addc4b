package io.hereabouts.cluster.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.ConsumerGroups.Offsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates replays at full speed, in steps of 250 ms. Each partition has one consumer that commits once a second. */
class LagWindowTest {

    private static final int STEPS_PER_SECOND = 4;

    private static final class Partition {
        final long perSecond;
        long end;
        long read;
        long committed;

        Partition(long perSecond) {
            this.perSecond = perSecond;
        }
    }

    private final List<Partition> partitions = new ArrayList<>();
    private int step;

    /** The longest time that a live record would have waited behind the replay, in seconds. */
    private double longestWait;

    @ParameterizedTest
    @CsvSource({"1000, 1", "10000, 1", "200000, 1", "10000, 3"})
    void shouldKeepConsumersBusyAndLiveRecordsWithinAFewSeconds(long perSecond, int replays) {
        partitions.addAll(List.of(new Partition(perSecond), new Partition(perSecond)));

        replay(replays, 120);

        assertThat(longestWait).isLessThan(4 + replays);
        assertThat(partitions.get(0).read).isGreaterThan(perSecond * 120 * (replays == 1 ? 85 : 75) / 100);
    }

    @Test
    void shouldFollowTheSlowestPartition() {
        Stream.generate(() -> new Partition(50_000)).limit(11).forEach(partitions::add);
        partitions.add(new Partition(1_000));

        replay(1, 120);

        assertThat(longestWait).isLessThan(5);
        assertThat(partitions.get(11).read).isGreaterThan(1_000 * 120 / 2);
    }

    @Test
    void shouldAddNothingUntilAnEarlierBacklogIsGone() {
        Partition partition = new Partition(10_000);
        partition.end = 600_000;
        partitions.add(partition);

        replay(1, 59);

        assertThat(partition.end).isEqualTo(600_000);
    }

    @Test
    void shouldNotStarveBesideLiveRecordsThatAreAlwaysUncommitted() {
        LagWindow window = new LagWindow();
        long available = 0;
        for (long now = 0; now <= 4_000; now += 250) {
            long end = 100_000 + 20 * now;
            available = window.available(Map.of(0, new Offsets(0, end - 20_000, end)), now);
        }
        assertThat(available).isGreaterThan(10_000);
    }

    @Test
    void shouldKeepTheWindowOpenAfterABurstThatTookTheGroupSeveralSeconds() {
        LagWindow window = new LagWindow();
        long available = 0;
        for (long now = 0; now <= 4_000; now += 250) {
            available = window.available(Map.of(0, new Offsets(0, 10 * now, 40_000)), now);
        }
        assertThat(available).isEqualTo(11_000);
    }

    private void replay(int replays, int seconds) {
        List<LagWindow> windows = Stream.generate(LagWindow::new).limit(replays).toList();
        for (int i = 0; i < seconds * STEPS_PER_SECOND; i++, step++) {
            Map<Integer, Offsets> offsets = new HashMap<>();
            partitions.forEach(each -> offsets.put(offsets.size(), new Offsets(0, each.committed, each.end)));
            long added = windows.stream()
                    .mapToLong(window -> window.available(offsets, step * 1_000L / STEPS_PER_SECOND))
                    .sum();
            for (Partition each : partitions) {
                each.end += added / partitions.size();
                longestWait = Math.max(longestWait, (double) (each.end - each.read) / (double) each.perSecond);
                each.read = Math.min(each.end, each.read + each.perSecond / STEPS_PER_SECOND);
                if (step % STEPS_PER_SECOND == 0) {
                    each.committed = each.read;
                }
            }
        }
    }
}
