package io.hereabouts.resolver.filters;

import static io.hereabouts.resolver.filters.SampleFilters.ID;
import static io.hereabouts.resolver.filters.SampleFilters.SAME_HANDLE;
import static io.hereabouts.resolver.filters.SampleFilters.filter;
import static io.hereabouts.resolver.filters.SampleFilters.interest;
import static io.hereabouts.resolver.filters.SampleFilters.registry;
import static io.hereabouts.resolver.filters.SampleFilters.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.filters.Reply.Outcome;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class FilterRegistryTest {

    private final FilterRegistry registry = registry(SampleFilters.emptyInventory(), 1);

    @Test
    void shouldRefuseASecondNeighborhoodOfOneHandleAndForgetNothing() {
        registry.join(request(ID, 1), "a");
        registry.resolved(ID, filter(0, 1), 0);

        Decision second = registry.join(request(SAME_HANDLE, 2), "b");

        assertThat(second.writes()).isEmpty();
        assertThat(second.resolutions()).isEmpty();
        assertThat(second.replies()).singleElement().satisfies(reply -> {
            Refusal refusal = Objects.requireNonNull(reply.refusal());
            assertThat(refusal.reasonCode().code()).isEqualTo(0x83);
            assertThat(refusal.reason()).contains("same handle").contains(ID.value());
        });
        assertThat(registry.join(request(ID, 3), "a").replies())
                .extracting(Reply::outcome)
                .containsExactly(Outcome.KNOWN);
        assertThat(registry.size()).isEqualTo(1);
    }

    @Test
    void shouldPutBothNeighborhoodsOfAHandleIntoOnePartition() {
        assertThat(Partitions.partitionOf(ID, 12)).isEqualTo(Partitions.partitionOf(SAME_HANDLE, 12));
    }

    @Test
    void shouldFreeTheHandleWhenTheNeighborhoodIsGone() {
        registry.join(request(ID, 1), "a");
        registry.refused(ID, new Refusal(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, "unknown"), 0);

        assertThat(registry.size()).isZero();
        assertThat(registry.join(request(SAME_HANDLE, 2), "b").resolutions()).hasSize(1);
    }

    @Test
    void shouldKeepSlicesForTheTimeSetAndNoLonger() {
        registry.join(request(ID, 1), "a");
        registry.resolved(ID, filter(0, 1), 0);
        registry.leave(interest(ID), new InputOffset(0, 1), 1_000);

        assertThat(registry.runTimers(1_099).isEmpty()).isTrue();
        assertThat(registry.runTimers(1_100).writes())
                .allMatch(w -> w instanceof Write.DropSlice)
                .extracting(Write::partition)
                .containsExactlyInAnyOrder(0, 1);
        assertThat(registry.size()).isZero();
    }

    @Test
    void shouldKeepSlicesThatAreWantedAgain() {
        registry.join(request(ID, 1), "a");
        registry.resolved(ID, filter(0, 1), 0);
        registry.leave(interest(ID), new InputOffset(0, 1), 1_000);
        registry.join(request(ID, 2), "a");

        assertThat(registry.runTimers(Long.MAX_VALUE).isEmpty()).isTrue();
    }

    @Test
    void shouldRemoveWhatANewResolutionNoLongerConcerns() {
        FilterInventory inventory = SampleFilters.emptyInventory();
        inventory.slicePut(0, ID, new EpochVersion(1, 1), 1, 2, 7);
        inventory.slicePut(3, ID, new EpochVersion(1, 1), 1, 2, 7);
        FilterRegistry next = registry(inventory, 2);
        next.reconcile(Map.of(), 7, 0);

        assertThat(next.join(request(ID, 1), "a").resolutions()).hasSize(1);
        List<Write> writes = next.resolved(ID, filter(0, 1), 0).writes();

        assertThat(writes)
                .filteredOn(w -> w instanceof Write.DropSlice)
                .extracting(Write::partition)
                .containsExactly(3);
        assertThat(writes)
                .filteredOn(w -> w instanceof Write.PutInterest)
                .extracting(Write::partition)
                .containsExactly(0, 1);
        assertThat(writes).allMatch(w -> w.epochVersion().epoch() == 2);
    }

    @Test
    void shouldRelyOnCompleteSlicesThatAreHeld() {
        FilterInventory inventory = SampleFilters.emptyInventory();
        inventory.slicePut(0, ID, new EpochVersion(1, 1), 1, 2, 7);
        inventory.slicePut(1, ID, new EpochVersion(1, 1), 1, 2, 7);
        inventory.interestPut(0, interest(ID), new EpochVersion(1, 1));
        inventory.interestPut(1, interest(ID), new EpochVersion(1, 1));
        FilterRegistry next = registry(inventory, 2);

        assertThat(next.reconcile(Map.of(interest(ID), "a"), 7, 0).isEmpty()).isTrue();
        assertThat(next.join(request(ID, 1), "a").replies()).singleElement().satisfies(reply -> {
            assertThat(reply.outcome()).isEqualTo(Outcome.KNOWN);
            assertThat(reply.worldVersion()).isEqualTo(7);
            assertThat(reply.entityCount()).isEqualTo(2);
        });
    }

    @Test
    void shouldNotRelyOnSlicesOfAnUnfinishedResolution() {
        FilterInventory inventory = SampleFilters.emptyInventory();
        inventory.slicePut(0, ID, new EpochVersion(1, 1), 1, 2, 7);
        FilterRegistry next = registry(inventory, 2);

        assertThat(next.reconcile(Map.of(interest(ID), "a"), 7, 0).resolutions())
                .hasSize(1);
    }

    @Test
    void shouldRefuseANeighborhoodWithTheHandleOfARegion() {
        long[] handles = new long[Region.MAX_PER_LOCATION];
        int count = Region.handlesAt(179.99, 89.99, handles);
        for (long handle : Arrays.copyOf(handles, count)) {
            NeighborhoodId colliding = NeighborhoodId.of("%016x%016x".formatted(handle, 1));

            assertThat(registry.join(request(colliding, 1), "a").replies())
                    .extracting(Reply::outcome)
                    .containsExactly(Outcome.REFUSED);
        }
    }
}
