package io.hereabouts.resolver.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class OwnershipEpochTest {

    private static final TopicPartition PARTITION = new TopicPartition("interests", 2);
    private static final Duration LEASE = Duration.ofHours(1);

    private final OwnershipEpoch epoch =
            new OwnershipEpoch(7, new PartitionAssignment("interests", Set.of(PARTITION), 3), LEASE);

    @Test
    void shouldStayFencedWhenACommitIsAcceptedAfterTheLeaseHasExpired() {
        assertThat(epoch.mayWrite()).isTrue();

        epoch.renewLease(System.nanoTime() - 2 * LEASE.toNanos());
        assertThat(epoch.isHeld()).isFalse();
        assertThat(epoch.mayWrite()).isFalse();

        epoch.renewLease(System.nanoTime());
        assertThat(epoch.mayWrite()).isFalse();
        assertThat(epoch.hasFailed()).isTrue();
    }

    @Test
    void shouldLetOtherThreadsWaitUntilTheConsumerHasRenewedAnExpiredLease() {
        epoch.offsets().begin(2, 10);
        epoch.claim(new MockConsumer<>("none"));
        epoch.renewLease(System.nanoTime() - 2 * LEASE.toNanos());

        assertThat(mayAnotherThreadWrite()).isFalse();
        assertThat(epoch.isOpen()).isTrue();
        assertThat(epoch.mayWrite()).isTrue();
        assertThat(mayAnotherThreadWrite()).isTrue();
    }

    @Test
    void shouldNotWriteDuringARebalanceAndLeaveLostPartitionsToTheirNextOwner() {
        epoch.offsets().begin(2, 10);
        epoch.offsets().started(new InputOffset(2, 10));

        epoch.suspend();
        assertThat(mayAnotherThreadWrite()).isFalse();

        epoch.resume(Set.of());
        epoch.offsets().finished(new InputOffset(2, 10));
        assertThat(mayAnotherThreadWrite()).isTrue();
        assertThat(epoch.offsets().unfinished()).isZero();
        assertThat(epoch.checkpoint()).isEmpty();
    }

    @Test
    void shouldNotKeepAPartitionThatAnotherResolverHasClaimedInBetween() {
        assertThat(epoch.claimedAmong(Map.of(PARTITION, new OffsetAndMetadata(10, "epoch=7"))))
                .containsExactly(PARTITION);
        assertThat(epoch.claimedAmong(Map.of(PARTITION, new OffsetAndMetadata(10, "epoch=8"))))
                .isEmpty();
        assertThat(epoch.claimedAmong(Map.of())).isEmpty();
    }

    private boolean mayAnotherThreadWrite() {
        return CompletableFuture.supplyAsync(epoch::mayWrite, Thread::startVirtualThread)
                .join();
    }

    @Test
    void shouldNotWriteAfterItsEndButKeepItsCheckpoint() {
        epoch.offsets().begin(2, 10);
        epoch.end();

        assertThat(epoch.mayWrite()).isFalse();
        assertThat(epoch.hasFailed()).isFalse();
        assertThat(epoch.checkpoint()).isEqualTo(Map.of(PARTITION, new OffsetAndMetadata(10, "epoch=7")));
    }
}
