package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.resolver.ownership.PartitionAssignment;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.filter.SpatialFilter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.locationtech.jts.geom.Envelope;

/** Sample neighborhoods, spatial filters and world changes for tests of {@link FilterRegistry}. */
final class SampleFilters {

    static final int PARTITIONS = 4;
    static final NeighborhoodId ID = NeighborhoodId.of("0123456789abcdef0123456789abcdef");
    static final NeighborhoodId SAME_HANDLE = NeighborhoodId.of("0123456789abcdefffffffffffffffff");
    static final NeighborhoodId OTHER = NeighborhoodId.of("fedcba9876543210fedcba9876543210");
    static final EntityId GONE = EntityId.of("zone/gone");

    private SampleFilters() {}

    /** Returns an empty inventory of a resolver that owns all 12 partitions of {@code interests}. */
    static FilterInventory emptyInventory() {
        return new FilterInventory(
                new PartitionAssignment("interests", Set.copyOf(TopicAdmin.partitions("interests", 12)), 12));
    }

    static FilterRegistry registry(FilterInventory inventory, long epoch) {
        return new FilterRegistry(inventory, epoch, PARTITIONS, 100, 1, descriptor -> footprint("here"));
    }

    static Footprint footprint(String category) {
        return new Footprint(Set.of(), List.of(new Footprint.Reach(List.of(Category.of(category)), true, List.of())));
    }

    static WorldChange change(long version, String category) {
        return WorldChange.of(
                version,
                List.of(new WorldChange.Touched(
                        EntityId.of("e"), Set.of(Category.of(category)), List.of(new Envelope(0, 1, 0, 1)))));
    }

    static SpatialFilter without(String reference, SpatialFilter filter) {
        return new SpatialFilter(
                filter.worldVersion(),
                filter.total(),
                filter.slices(),
                filter.digest(),
                List.of(EntityId.of(reference)),
                filter.footprint(),
                Map.of(),
                filter.warning(),
                /* area= */ null,
                /* fallback= */ null);
    }

    static ActivationRequest request(NeighborhoodId id, long requestId) {
        return new ActivationRequest(interest(id), requestId, new InputOffset(0, requestId));
    }

    static Interest interest(NeighborhoodId id) {
        return new Interest(id, TopicFilter.parse("air/#"), EdgeId.of("e"));
    }

    /** Returns a spatial filter with one entity in each of these partitions. */
    static SpatialFilter filter(int... partitions) {
        return filter(1, "here", partitions);
    }

    static SpatialFilter filter(long worldVersion, String category, int... partitions) {
        List<EntityId> entities = IntStream.of(partitions)
                .mapToObj(p -> IntStream.iterate(0, i -> i + 1)
                        .mapToObj(i -> EntityId.of("e" + i))
                        .filter(e -> Partitions.partitionOf(e, PARTITIONS) == p)
                        .findFirst()
                        .orElseThrow())
                .sorted()
                .toList();
        return SpatialFilter.of(
                new Resolution(
                        worldVersion,
                        List.of(entities),
                        entities,
                        List.of(),
                        footprint(category),
                        List.of(),
                        Map.of(),
                        List.of()),
                PARTITIONS);
    }
}
