package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.resolver.world.CategoryWarning;
import io.hereabouts.resolver.world.Footprint;
import io.hereabouts.resolver.world.Resolution;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.SliceIds;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The entities of a neighborhood, divided by the router partition that carries their publications. Immutable.
 *
 * @param worldVersion version of the world that was resolved against
 * @param total entities in all slices
 * @param slices by ascending partition, none empty
 * @param digest of the slices: eight bytes of their SHA-256, odd and so never 0
 * @param unknown references that the world does not have and that were left out
 * @param footprint what of the world it depends on
 * @param warning for subscribers, about categories that no entity has; empty if there are none
 * @param area of an {@code ENTITY} geofence or a moving stage, as {@code AreaCodec} writes it; null if there is none
 */
record SpatialFilter(
        long worldVersion,
        int total,
        List<Slice> slices,
        long digest,
        List<EntityId> unknown,
        Footprint footprint,
        String warning,
        @Nullable ByteBuffer area) {

    /**
     * A partition's share.
     *
     * @param count entities in this slice, at least 1
     * @param ids as {@link SliceIds} encodes them
     */
    record Slice(int partition, int count, ByteBuffer ids) {
        public Slice {
            ids = ids.asReadOnlyBuffer();
        }
    }

    SpatialFilter {
        slices = List.copyOf(slices);
        unknown = List.copyOf(unknown);
    }

    /** Divides the selected entities; O(n log n) in their number. */
    static SpatialFilter of(Resolution resolution, int partitions) {
        Map<Integer, List<String>> ids = new TreeMap<>();
        for (EntityId id : resolution.selected()) {
            ids.computeIfAbsent(Partitions.partitionOf(id, partitions), p -> new ArrayList<>())
                    .add(id.value());
        }
        List<Slice> slices = new ArrayList<>();
        ids.forEach((partition, share) ->
                slices.add(new Slice(partition, share.size(), ByteBuffer.wrap(SliceIds.encode(share)))));
        return new SpatialFilter(
                resolution.worldVersion(),
                resolution.selected().size(),
                slices,
                digest(slices),
                resolution.unknown(),
                resolution.footprint(),
                "",
                null);
    }

    /** What an {@code ENTITY} geofence resolves to: no members, and the entity's area if it has one. */
    static SpatialFilter ofArea(long worldVersion, EntityId entity, boolean exists, @Nullable ByteBuffer area) {
        return new SpatialFilter(
                worldVersion,
                0,
                List.of(),
                digest(List.of()),
                exists ? List.of() : List.of(entity),
                new Footprint(Set.of(entity), List.of()),
                "",
                area);
    }

    /** This filter with the area of its moving stage. */
    SpatialFilter with(ByteBuffer stageArea) {
        return new SpatialFilter(worldVersion, total, slices, digest, unknown, footprint, warning, stageArea);
    }

    /**
     * Returns a copy of this filter that warns about the given categories. The categories are added to the footprint,
     * so that the warning is checked again when one of their entities changes.
     */
    SpatialFilter warningOf(List<CategoryWarning> categories) {
        if (categories.isEmpty()) {
            return this;
        }
        Footprint wider =
                footprint.and(categories.stream().map(CategoryWarning::category).toList());
        return new SpatialFilter(
                worldVersion, total, slices, digest, unknown, wider, CategoryWarning.line(categories), area);
    }

    private static long digest(List<Slice> slices) {
        MessageDigest sha256 = Sha256.newDigest();
        for (Slice slice : slices) {
            sha256.update(ByteBuffer.allocate(2 * Integer.BYTES)
                    .putInt(slice.partition())
                    .putInt(slice.ids().remaining())
                    .flip());
            sha256.update(slice.ids().duplicate());
        }
        return ByteBuffer.wrap(sha256.digest()).getLong() | 1;
    }

    /** The partitions that hold a slice. */
    BitSet partitions() {
        BitSet partitions = new BitSet();
        slices.forEach(slice -> partitions.set(slice.partition()));
        return partitions;
    }

    /** The size of the largest slice in bytes; 0 if there is none. */
    int largestSliceBytes() {
        return slices.stream().mapToInt(s -> s.ids().remaining()).max().orElse(0);
    }
}
