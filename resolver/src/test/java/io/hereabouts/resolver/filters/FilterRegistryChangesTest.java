package io.hereabouts.resolver.filters;

import static io.hereabouts.resolver.filters.SampleFilters.ID;
import static io.hereabouts.resolver.filters.SampleFilters.OTHER;
import static io.hereabouts.resolver.filters.SampleFilters.change;
import static io.hereabouts.resolver.filters.SampleFilters.filter;
import static io.hereabouts.resolver.filters.SampleFilters.interest;
import static io.hereabouts.resolver.filters.SampleFilters.registry;
import static io.hereabouts.resolver.filters.SampleFilters.request;
import static io.hereabouts.resolver.filters.SampleFilters.without;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.WorldChange;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests how the filter registry handles changes of the world model, and a world model that is unavailable. */
class FilterRegistryChangesTest {

    private final FilterRegistry registry = registry(SampleFilters.emptyInventory(), 1);

    @Test
    void shouldResolveAgainOnlyWhatAChangeTouches() {
        registry.join(request(ID, 1), "a");
        registry.resolved(ID, filter(0, 1), 0);
        registry.join(request(OTHER, 2), "b");
        registry.resolved(OTHER, filter(1, "other", 2), 0);

        ChangeImpact impact = registry.changed(change(2, "here"), 0);

        assertThat(impact.examined()).isEqualTo(2);
        assertThat(impact.affected()).isEqualTo(1);
        assertThat(impact.decision().resolutions())
                .extracting(Decision.Resolve::neighborhood)
                .containsExactly(ID);
        assertThat(registry.appliedVersion()).isEqualTo(2);
    }

    @Test
    void shouldTellRefreshesFromResolutionsForRequests() {
        Decision joined = registry.join(request(ID, 1), "a");
        registry.resolved(ID, filter(0, 1), 0);

        Decision changed = registry.changed(change(2, "here"), 0).decision();

        assertThat(joined.resolutions()).extracting(Decision.Resolve::isRefresh).containsExactly(false);
        assertThat(changed.resolutions())
                .extracting(Decision.Resolve::isRefresh)
                .containsExactly(true);
    }

    @Test
    void shouldMoveSlicesAndInterestsToWhereTheEntitiesAre() {
        touch();

        List<Write> writes = registry.resolved(ID, filter(2, "here", 1, 2), 0).writes();

        assertThat(writes)
                .filteredOn(Write.PutSlice.class::isInstance)
                .extracting(Write::partition)
                .containsExactly(1, 2);
        assertThat(writes)
                .filteredOn(Write.PutInterest.class::isInstance)
                .extracting(Write::partition)
                .containsExactly(2);
        assertThat(writes)
                .filteredOn(Write.DropInterest.class::isInstance)
                .extracting(Write::partition)
                .containsExactly(0);
        assertThat(writes)
                .filteredOn(Write.DropSlice.class::isInstance)
                .extracting(Write::partition)
                .containsExactly(0);
    }

    /** The newer epoch version is needed because a removal wins over a write with the same epoch version. */
    @Test
    void shouldWriteANewerEpochVersionForAnEdgeThatLeftAndCameBackMeanwhile() {
        touch();
        registry.leave(interest(ID), new InputOffset(0, 7), 0);
        registry.join(request(ID, 8), "a");

        List<Write> writes = registry.resolved(ID, filter(2, "here", 0, 1), 0).writes();

        assertThat(writes).hasSize(4);
        assertThat(writes.subList(0, 2)).allMatch(Write.DropInterest.class::isInstance);
        assertThat(writes.subList(2, 4))
                .allMatch(Write.PutInterest.class::isInstance)
                .allMatch(put -> put.epochVersion().compareTo(writes.get(1).epochVersion()) > 0);
    }

    @Test
    void shouldWriteNothingIfTheResultIsTheSame() {
        touch();

        assertThat(registry.resolved(ID, filter(2, "here", 0, 1), 0).isEmpty()).isTrue();
        assertThat(registry.join(request(ID, 2), "a").replies())
                .extracting(Reply::worldVersion)
                .containsExactly(2L);
    }

    @Test
    void shouldResolveAgainOneAtATimeAndWhoWaitsFirst() {
        registry.join(request(ID, 1), "a");
        registry.resolved(ID, filter(0, 1), 0);
        registry.join(request(OTHER, 2), "b");
        registry.resolved(OTHER, filter(0, 1), 0);

        NeighborhoodId first = registry.changed(change(2, "here"), 0)
                .decision()
                .resolutions()
                .get(0)
                .neighborhood();
        NeighborhoodId second = first.equals(ID) ? OTHER : ID;

        assertThat(registry.waitingRefreshes()).isEqualTo(1);
        assertThat(registry.join(request(second, 3), "a").resolutions())
                .extracting(Decision.Resolve::neighborhood)
                .containsExactly(second);
        assertThat(registry.waitingRefreshes()).isZero();
        assertThat(registry.resolved(first, filter(2, "here", 0), 0).resolutions())
                .isEmpty();
        assertThat(registry.resolved(second, filter(2, "here", 0), 0).replies())
                .extracting(reply -> reply.request().requestId())
                .containsExactly(3L);
    }

    @Test
    void shouldApplyWhatCameDuringAResolutionBeforeItAnswers() {
        registry.join(request(ID, 1), "a");
        registry.changed(change(2, "here"), 0);

        Decision early = registry.resolved(ID, filter(0, 1), 0);
        Decision late = registry.resolved(ID, filter(2, "here", 0), 0);

        assertThat(early.replies()).isEmpty();
        assertThat(early.writes()).isEmpty();
        assertThat(early.resolutions()).hasSize(1);
        assertThat(late.replies()).extracting(Reply::worldVersion).containsExactly(2L);
    }

    @Test
    void shouldKeepWhatIsHeldWhileTheWorldCannotBeAskedAndTryAgain() {
        touch();

        Decision kept = registry.refused(ID, new Refusal(ReasonCode.QUOTA_EXCEEDED, "away"), 1_000);
        assertThat(kept.writes()).isEmpty();
        assertThat(kept.replies()).isEmpty();
        assertThat(registry.runTimers(5_999).isEmpty()).isTrue();
        assertThat(registry.runTimers(6_000).resolutions()).singleElement().satisfies(resolve -> {
            assertThat(resolve.descriptor()).isEqualTo("a");
            assertThat(resolve.unknown()).isEqualTo(UnknownReferences.LEAVE_OUT);
        });
    }

    @Test
    void shouldNotifyEachEdgeOnceWhatBecameOfItsNeighborhood() {
        registry.join(request(ID, 1), "a");
        Interest second = new Interest(ID, TopicFilter.parse("noise/#"), EdgeId.of("e"));
        Interest elsewhere = new Interest(ID, TopicFilter.parse("air/#"), EdgeId.of("f"));
        registry.join(new ActivationRequest(second, 2, new InputOffset(0, 2)), "a");
        registry.join(new ActivationRequest(elsewhere, 3, new InputOffset(0, 3)), "a");
        assertThat(registry.resolved(ID, filter(0, 1), 0).statuses()).isEmpty();
        registry.changed(change(2, "here"), 0);

        Decision decision = registry.resolved(ID, without("zone/gone", filter(2, "here", 0)), 0);

        assertThat(decision.statuses())
                .containsExactly(new StatusUpdate(
                        ID,
                        Set.of(EdgeId.of("e"), EdgeId.of("f")),
                        2,
                        1,
                        List.of(EntityId.of("zone/gone")),
                        "",
                        "",
                        null));
    }

    @Test
    void shouldNotifyOnceThatANeighborhoodCannotBeResolvedAgainAndWhenItCould() {
        touch();

        assertThat(registry.refused(ID, new Refusal(ReasonCode.QUOTA_EXCEEDED, "too many"), 1_000)
                        .statuses())
                .containsExactly(new StatusUpdate(ID, Set.of(EdgeId.of("e")), 1, 2, List.of(), "too many", "", null));
        registry.runTimers(6_000);
        assertThat(registry.refused(ID, new Refusal(ReasonCode.QUOTA_EXCEEDED, "too many"), 6_000)
                        .statuses())
                .isEmpty();
        registry.runTimers(16_000);
        assertThat(registry.resolved(ID, filter(2, "here", 0, 1), 16_000).statuses())
                .containsExactly(new StatusUpdate(ID, Set.of(EdgeId.of("e")), 2, 2, List.of(), "", "", null));
    }

    @Test
    void shouldTryAgainEverMoreSeldomWhatCannotBeResolved() {
        touch();
        long now = 0;
        for (long wait : new long[] {5_000, 10_000, 20_000, 40_000, 80_000, 80_000}) {
            registry.refused(ID, new Refusal(ReasonCode.QUOTA_EXCEEDED, "too many"), now);
            now += wait;
            assertThat(registry.runTimers(now - 1).resolutions()).isEmpty();
            assertThat(registry.runTimers(now).resolutions()).hasSize(1);
        }
        registry.resolved(ID, filter(2, "here", 0, 1), now);
        registry.changed(change(3, "here"), now);

        registry.refused(ID, new Refusal(ReasonCode.QUOTA_EXCEEDED, "too many"), now);
        assertThat(registry.runTimers(now + 5_000).resolutions()).hasSize(1);
    }

    @Test
    void shouldRefuseWhoComesWhenAReferenceIsDeletedAndKeepWhoIsThere() {
        touch();
        Interest late = new Interest(ID, TopicFilter.parse("air/#"), EdgeId.of("late"));
        registry.join(new ActivationRequest(late, 2, new InputOffset(0, 2)), "a");

        Decision decision = registry.resolved(ID, without("zone/gone", filter(2, "here", 0)), 0);

        assertThat(decision.replies()).singleElement().satisfies(reply -> {
            assertThat(reply.request().interest()).isEqualTo(late);
            assertThat(Objects.requireNonNull(reply.refusal()).reason()).contains("unknown entity 'zone/gone'");
        });
        assertThat(decision.writes())
                .filteredOn(Write.PutSlice.class::isInstance)
                .hasSize(1);
        assertThat(decision.writes())
                .filteredOn(Write.DropInterest.class::isInstance)
                .extracting(Write::partition)
                .containsExactly(1);
    }

    @Test
    void shouldResolveEverythingAgainWhenTheWorldIsAnother() {
        registry.join(request(ID, 1), "a");
        registry.resolved(ID, filter(9, "here", 0), 0);

        ChangeImpact impact = registry.changed(WorldChange.everything(3), 0);

        assertThat(impact.decision().resolutions()).hasSize(1);
        assertThat(registry.appliedVersion()).isEqualTo(3);
        registry.resolved(ID, filter(3, "here", 0), 0);
        assertThat(registry.changed(change(4, "here"), 0).affected()).isEqualTo(1);
    }

    @Test
    void shouldNotKeepForARefusedRequestWhatNobodyHolds() {
        touch();
        registry.resolved(ID, without("zone/gone", filter(2, "here", 0)), 0);
        registry.leave(interest(ID), new InputOffset(0, 1), 1_000);

        Interest late = new Interest(ID, TopicFilter.parse("air/#"), EdgeId.of("late"));
        registry.join(new ActivationRequest(late, 2, new InputOffset(0, 2)), "a");
        registry.runTimers(1_100);

        assertThat(registry.size()).isZero();
    }

    /**
     * Activates a neighborhood with slices in two partitions, and then changes the world so that it must be resolved
     * again.
     */
    private void touch() {
        registry.join(request(ID, 1), "a");
        registry.resolved(ID, filter(0, 1), 0);
        registry.changed(change(2, "here"), 0);
    }

    @Test
    void shouldWarnOfAnUnknownCategoryUntilAnEntityHasIt() {
        FilterRegistry warning = SampleFilters.registry(SampleFilters.emptyInventory(), 1);
        List<CategoryWarning> unknown =
                List.of(new CategoryWarning(Category.of("later"), "no entity has the category 'later'"));
        warning.join(request(ID, 1), "a");

        assertThat(warning.resolved(ID, filter(1, "here").warningOf(unknown), 0).replies())
                .extracting(Reply::warning)
                .containsExactly("no entity has the category 'later'");

        assertThat(warning.changed(change(2, "later"), 0).affected()).isEqualTo(1);
        assertThat(warning.resolved(ID, filter(2, "here"), 0).statuses())
                .extracting(StatusUpdate::warning)
                .containsExactly("");
    }
}
