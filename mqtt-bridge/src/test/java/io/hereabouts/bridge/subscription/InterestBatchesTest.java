package io.hereabouts.bridge.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class InterestBatchesTest {
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final List<String> sent = new ArrayList<>();
    private final InterestBatches batches = new InterestBatches(loop::add);

    @Test
    void shouldHoldWritesUntilTheLastRequestOfThePreviousBatchHasEnded() {
        request("a", 1);
        request("b", 2);
        withdraw("c");
        assertThat(runLoop()).containsExactly("-c", "+a", "+b");

        request("d", 3);
        batches.ended(1);
        assertThat(runLoop()).isEmpty();
        assertThat(batches.isEmpty()).isFalse();

        batches.ended(2);
        assertThat(runLoop()).containsExactly("+d");
        assertThat(batches.isEmpty()).isTrue();
    }

    @Test
    void shouldStopWaitingForAnUnansweredRequestAtTheNextTick() {
        request("a", 1);
        assertThat(runLoop()).containsExactly("+a");
        request("b", 2);

        batches.tick();

        assertThat(runLoop()).containsExactly("+b");
    }

    @Test
    void shouldHoldWithdrawalsOfDirectInterestsUntilATickOrARequest() {
        withdraw("a");
        assertThat(runLoop()).isEmpty();
        batches.tick();
        assertThat(runLoop()).containsExactly("-a");

        withdraw("b");
        request("c", 1);

        assertThat(runLoop()).containsExactly("-b", "+c");
    }

    @Test
    void shouldWithdrawOtherInterestsAtOnce() {
        var resolved = new Interest(NeighborhoodId.ofCanonical("{}"), TopicFilter.parse("a"), EdgeId.of("edge"));

        batches.add(resolved, InterestBatches.NO_REQUEST, () -> sent.add("-a"));

        assertThat(runLoop()).containsExactly("-a");
    }

    @Test
    void shouldSendOnlyTheLastWriteOfEachInterest() {
        request("a", 1);
        withdraw("b");
        withdraw("a");
        request("b", 2);

        assertThat(runLoop()).containsExactly("-a", "+b");
    }

    @Test
    void shouldNotMakeARequestWaitBehindTheWithdrawalsOfAFleet() {
        for (int i = 0; i <= InterestBatches.MAX_WITHDRAWALS; i++) {
            withdraw("cmd/" + i);
        }
        request("new", 1);
        assertThat(runLoop()).hasSize(InterestBatches.MAX_WITHDRAWALS + 1).contains("+new");
        assertThat(batches.isEmpty()).isFalse();

        batches.tick();
        assertThat(runLoop()).containsExactly("-cmd/" + InterestBatches.MAX_WITHDRAWALS);
    }

    private void request(String filter, long requestId) {
        batches.add(interest(filter), requestId, () -> sent.add("+" + filter));
    }

    private void withdraw(String filter) {
        batches.add(interest(filter), InterestBatches.NO_REQUEST, () -> sent.add("-" + filter));
    }

    private static Interest interest(String filter) {
        return new Interest(NeighborhoodId.EVERYWHERE, TopicFilter.parse(filter), EdgeId.of("edge"));
    }

    /** Runs the queued tasks, and returns the writes that they have sent. */
    private List<String> runLoop() {
        sent.clear();
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
        return List.copyOf(sent);
    }
}
