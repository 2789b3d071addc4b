package io.hereabouts.resolver.filters;

import static io.hereabouts.resolver.filters.SampleFilters.GONE;
import static io.hereabouts.resolver.filters.SampleFilters.ID;
import static io.hereabouts.resolver.filters.SampleFilters.PARTITIONS;
import static io.hereabouts.resolver.filters.SampleFilters.change;
import static io.hereabouts.resolver.filters.SampleFilters.filter;
import static io.hereabouts.resolver.filters.SampleFilters.footprint;
import static io.hereabouts.resolver.filters.SampleFilters.interest;
import static io.hereabouts.resolver.filters.SampleFilters.registry;
import static io.hereabouts.resolver.filters.SampleFilters.request;
import static io.hereabouts.resolver.filters.SampleFilters.without;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.resolver.filters.Reply.Outcome;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.MissingEntities;
import io.hereabouts.world.UnknownReferences;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests how the filter registry restores its state from the records that a former owner wrote to {@code filters}. */
class FilterRegistryRestoreTest {

    @Test
    void shouldKeepWhatIsThereWhenTheWorldCannotBeAsked() {
        FilterRegistry next = successor();

        assertThat(next.reconcile(Map.of(interest(ID), "a"), 0, 0).isEmpty()).isTrue();
        assertThat(next.appliedVersion()).isEqualTo(7);
        assertThat(next.join(request(ID, 1), "a").replies())
                .extracting(Reply::outcome)
                .containsExactly(Outcome.KNOWN);
    }

    @Test
    void shouldResolveAgainWhatAFormerOwnerResolvedInALaterWorld() {
        FilterRegistry next = successor();

        assertThat(next.reconcile(Map.of(interest(ID), "a"), 6, 0).resolutions())
                .hasSize(1);
        assertThat(next.appliedVersion()).isEqualTo(6);
    }

    @Test
    void shouldResolveAMovingStageAgainBeforeItAnswers() {
        String moving = "{\"stages\":[{\"references\":[\"a\"],\"moving\":true,\"categories\":[\"here\"]}]}";
        ByteBuffer area = ByteBuffer.allocate(1);
        FilterRegistry next = successor();

        assertThat(next.reconcile(Map.of(interest(ID), moving), 7, 0).resolutions())
                .hasSize(1);
        assertThat(next.checked(new MissingEntities(7, Set.of(), Set.of())).statuses())
                .isEmpty();
        assertThat(next.join(request(ID, 1), moving).replies()).isEmpty();

        Decision resolved = next.resolved(ID, filter(7, "here", 0).with(area), 0);
        assertThat(resolved.replies()).extracting(Reply::area).containsExactly(area);
        assertThat(resolved.statuses()).extracting(StatusUpdate::area).containsOnly(area);
    }

    @Test
    void shouldFollowTheWorldFromTheOldestSlices() {
        FilterRegistry next = successor();

        assertThat(next.reconcile(Map.of(interest(ID), "a"), 9, 0).isEmpty()).isTrue();
        assertThat(next.appliedVersion()).isEqualTo(7);
        assertThat(next.changed(change(8, "anywhere"), 0).affected()).isZero();
        assertThat(next.changed(change(9, "here"), 0).affected()).isEqualTo(1);
    }

    @Test
    void shouldRefuseWhoComesAfterARestoreWhenAReferenceIsDeletedAndNotifyWhoIsThere() {
        FilterRegistry next = successorWithReference();

        assertThat(next.references()).containsExactly(GONE);
        assertThat(next.checked(new MissingEntities(7, Set.of(GONE), Set.of())).statuses())
                .containsExactly(new StatusUpdate(ID, Set.of(EdgeId.of("e")), 7, 1, List.of(GONE), "", "", null));
        assertThat(next.references()).isEmpty();

        Decision late = next.join(new ActivationRequest(newcomer(), 2, new InputOffset(0, 2)), "a");
        assertThat(late.resolutions()).isEmpty();
        assertThat(late.writes()).isEmpty();
        assertThat(late.replies())
                .singleElement()
                .satisfies(reply -> assertThat(
                                Objects.requireNonNull(reply.refusal()).reason())
                        .contains("unknown entity '" + GONE + "'"));
        assertThat(next.join(request(ID, 3), "a").replies())
                .extracting(Reply::outcome)
                .containsExactly(Outcome.KNOWN);
    }

    @Test
    void shouldAdmitWhoComesAfterARestoreWhenNoReferenceIsDeleted() {
        FilterRegistry next = successorWithReference();
        next.checked(new MissingEntities(7, Set.of(), Set.of()));

        assertThat(next.join(new ActivationRequest(newcomer(), 2, new InputOffset(0, 2)), "a")
                        .replies())
                .extracting(Reply::outcome)
                .containsExactly(Outcome.KNOWN);
    }

    @Test
    void shouldResolveForWhoComesBeforeReferencesCouldBeLookedFor() {
        FilterRegistry next = successorWithReference();

        assertThat(next.join(request(ID, 1), "a").replies())
                .extracting(Reply::outcome)
                .containsExactly(Outcome.KNOWN);
        Decision late = next.join(new ActivationRequest(newcomer(), 2, new InputOffset(0, 2)), "a");
        assertThat(late.replies()).isEmpty();
        assertThat(late.resolutions())
                .extracting(Decision.Resolve::unknown)
                .containsExactly(UnknownReferences.LEAVE_OUT);
        assertThat(next.resolved(ID, without(GONE.value(), filter(7, "here", 0)), 0)
                        .replies())
                .singleElement()
                .satisfies(reply -> assertThat(reply.refusal()).isNotNull());
        assertThat(next.references()).isEmpty();
    }

    @Test
    void shouldNotifyHowANeighborhoodIsWhenTheChangesUpToTheCheckAreKnown() {
        FilterRegistry next = successorWithReference();

        assertThat(next.checked(new MissingEntities(9, Set.of(), Set.of())).statuses())
                .isEmpty();
        assertThat(next.changed(change(8, "anywhere"), 0).decision().statuses()).isEmpty();
        assertThat(next.changed(change(9, "anywhere"), 0).decision().statuses())
                .containsExactly(new StatusUpdate(ID, Set.of(EdgeId.of("e")), 9, 1, List.of(), "", "", null));
        assertThat(next.changed(change(10, "anywhere"), 0).decision().statuses())
                .isEmpty();
    }

    /** Returns a registry that takes over a neighborhood with one entity, which was resolved in world version 7. */
    private static FilterRegistry successor() {
        FilterInventory inventory = SampleFilters.emptyInventory();
        inventory.slicePut(0, ID, new EpochVersion(1, 1), 1, 1, 7);
        inventory.interestPut(0, interest(ID), new EpochVersion(1, 1));
        return registry(inventory, 2);
    }

    /**
     * Returns a reconciled registry that takes over a neighborhood with one entity and the reference {@code GONE}. The
     * neighborhood was resolved in world version 7.
     */
    private static FilterRegistry successorWithReference() {
        FilterInventory inventory = SampleFilters.emptyInventory();
        inventory.slicePut(0, ID, new EpochVersion(1, 1), 1, 1, 7);
        inventory.interestPut(0, interest(ID), new EpochVersion(1, 1));
        FilterRegistry next = new FilterRegistry(
                inventory,
                2,
                PARTITIONS,
                100,
                1,
                descriptor -> new Footprint(Set.of(GONE), footprint("here").reaches()));
        assertThat(next.reconcile(Map.of(interest(ID), "a"), 7, 0).isEmpty()).isTrue();
        return next;
    }

    private static Interest newcomer() {
        return new Interest(ID, TopicFilter.parse("air/#"), EdgeId.of("late"));
    }
}
