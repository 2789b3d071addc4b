package io.hereabouts.resolver.filters;

import static io.hereabouts.resolver.filters.SampleFilters.ID;
import static io.hereabouts.resolver.filters.SampleFilters.OTHER;
import static io.hereabouts.resolver.filters.SampleFilters.interest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

/** Tests that a restore keeps nothing about a deleted slice or interest, and still recognizes the writes of zombies. */
class DeletedEntriesTest {

    private final FilterInventory inventory = SampleFilters.emptyInventory();

    @Test
    void shouldReleaseADeletedNeighborhood() {
        Reference<NeighborhoodId> deleted = putAndDelete();

        await().until(() -> {
            System.gc();
            return deleted.refersTo(null);
        });
        assertThat(inventory.highestEpoch()).isEqualTo(1);
    }

    private Reference<NeighborhoodId> putAndDelete() {
        NeighborhoodId id = NeighborhoodId.of("1".repeat(32));
        inventory.slicePut(0, id, new EpochVersion(1, 1), 1, 1, 7);
        inventory.interestPut(0, interest(id), new EpochVersion(1, 1));
        inventory.interestDeleted(0, interest(id), new EpochVersion(1, 2));
        inventory.sliceDeleted(0, id, new EpochVersion(1, 3));
        return new WeakReference<>(id);
    }

    @Test
    void shouldDistrustOnlyTheWritesThatFollowATombstoneOfASuccessor() {
        inventory.sliceDeleted(0, ID, new EpochVersion(2, 1));

        inventory.slicePut(0, ID, new EpochVersion(1, 8), 1, 1, 7);
        inventory.slicePut(0, ID, new EpochVersion(1, 9), 1, 1, 7);
        inventory.slicePut(1, ID, new EpochVersion(1, 9), 1, 1, 7);
        inventory.slicePut(0, OTHER, new EpochVersion(1, 9), 1, 1, 7);

        Map<String, Boolean> reliable = new HashMap<>();
        inventory.forEachSlice((key, entry) -> reliable.put(key.partition() + " " + key.id(), entry.reliable()));
        assertThat(reliable).isEqualTo(Map.of("0 " + ID, false, "1 " + ID, true, "0 " + OTHER, true));
    }

    @Test
    void shouldKeepTheLastOffsetOnlyOfAnInterestThatIsNotWithdrawn() {
        RestoredInterests restored = new RestoredInterests();
        byte[] request = Framing.encode(new InterestRequest("a", 1L));

        restored.read(new ConsumerRecord<>("interests", 0, 1, Keys.interest(interest(ID)), request));
        restored.read(new ConsumerRecord<>("interests", 0, 2, Keys.interest(interest(OTHER)), request));
        restored.read(new ConsumerRecord<>("interests", 0, 3, Keys.interest(interest(OTHER)), null));

        assertThat(restored.isSuperseded(interest(ID), 0)).isTrue();
        assertThat(restored.isSuperseded(interest(OTHER), 0)).isFalse();
    }
}
