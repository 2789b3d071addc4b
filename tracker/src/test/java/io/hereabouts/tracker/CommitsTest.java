package io.hereabouts.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.streams.processor.api.MockProcessorContext;
import org.apache.kafka.streams.processor.api.MockProcessorContext.CapturedPunctuator;
import org.junit.jupiter.api.Test;

class CommitsTest {

    private static final long NOW = 1_000_000;
    private static final Duration SOON = Duration.ofMillis(25);
    private static final Duration LATER = Duration.ofMillis(250);

    private final Commits commits = new Commits();
    private final MockProcessorContext<Void, Void> first = task();
    private final MockProcessorContext<Void, Void> second = task();

    private static MockProcessorContext<Void, Void> task() {
        var task = new MockProcessorContext<Void, Void>();
        task.setCurrentSystemTimeMs(NOW);
        return task;
    }

    private Stream<CapturedPunctuator> scheduled() {
        return Stream.of(first, second)
                .flatMap(task -> task.scheduledPunctuators().stream())
                .filter(each -> !each.cancelled());
    }

    /** Runs the scheduled punctuations, and returns whether a task has ever requested a commit. */
    private boolean commitsAt(long now) {
        scheduled().forEach(each -> each.getPunctuator().punctuate(now));
        return first.committed() || second.committed();
    }

    @Test
    void shouldScheduleOnlyTheEarliestCommitOfAllTasksAndNoneWhileIdle() {
        for (int round = 0; round < 2; round++) {
            commits.scheduleWithin(first, LATER);
            commits.scheduleWithin(second, SOON);
            commits.scheduleWithin(first, LATER);
            assertThat(scheduled()).extracting(CapturedPunctuator::getInterval).containsExactly(SOON);

            commits.prepare();

            assertThat(scheduled()).isEmpty();
        }
    }

    @Test
    void shouldBeIdleOnlyAfterTheCommitOfARecordThatChangedNothing() {
        commits.scheduleWithin(first, Commits.REGULAR_INTERVAL);
        assertThat(commits.isIdle(NOW + 3_000)).isFalse();
        assertThat(commitsAt(NOW + 1_000)).isTrue();

        commits.prepare();

        assertThat(commits.isIdle(NOW + 1_500)).isFalse();
        assertThat(commits.isIdle(NOW + 2_000)).isTrue();
    }

    @Test
    void shouldScheduleInAnotherTaskAfterATaskHasClosed() {
        commits.scheduleWithin(first, SOON);
        commits.remove(second);
        assertThat(scheduled()).hasSize(1);

        commits.remove(first);
        commits.scheduleWithin(second, LATER);

        assertThat(scheduled()).extracting(CapturedPunctuator::getInterval).containsExactly(LATER);
    }

    @Test
    void shouldFlushOnlyTheTasksThatAreOpen() {
        List<String> flushed = new ArrayList<>();
        commits.add(first, () -> flushed.add("first"));
        commits.add(second, () -> flushed.add("second"));
        commits.remove(first);

        commits.prepare();

        assertThat(flushed).containsExactly("second");
    }
}
