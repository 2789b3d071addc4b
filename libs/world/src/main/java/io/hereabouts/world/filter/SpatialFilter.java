package io.hereabouts.world.filter;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.SliceIds;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.Resolution;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A resolved neighborhood, with its entities divided into slices by the Kafka partition of their publications.
 * Immutable.
 *
 * @param worldVersion the world version against which the neighborhood was resolved
 * @param total the number of entities in all slices
 * @param slices the non-empty slices, in ascending order of partition
 * @param digest the first 8 bytes of the SHA-256 of the slices, with the lowest bit set so that the digest is never 0
 * @param unknown the references that were left out, because they are missing from the world model or have no geometry
 * @param footprint the part of the world model that the result depends on
 * @param positions the moving entities that the result depends on, each with the position that was used; empty if it
 *     had none
 * @param warning a warning for subscribers, such as about a category that is probably a mistake, or an empty string
 * @param area the area of a geofence or a moving stage, encoded by {@code AreaCodec}; null if there is none
 * @param fallback the point around which a geofence lies while its entity has no recent position; null if there is none
 */
public record SpatialFilter(
        long worldVersion,
        int total,
        List<Slice> slices,
        long digest,
        List<EntityId> unknown,
        Footprint footprint,
        Map<EntityId, Optional<Location>> positions,
        String warning,
        @Nullable ByteBuffer area,
        @Nullable Location fallback) {

    /**
     * The entities of a neighborhood that belong to one partition.
     *
     * @param count the number of entities in this slice, at least 1
     * @param ids the entity ids, encoded by {@link SliceIds}
     */
    public record Slice(int partition, int count, ByteBuffer ids) {
        public Slice {
            ids = ids.asReadOnlyBuffer();
        }
    }

    public SpatialFilter {
        slices = List.copyOf(slices);
        unknown = List.copyOf(unknown);
        positions = Map.copyOf(positions);
    }

    /** Divides the selected entities of a resolution into slices, in O(n log n) for n entities. */
    public static SpatialFilter of(Resolution resolution, int partitions) {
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
                resolution.positions(),
                "",
                /* area= */ null,
                /* fallback= */ null);
    }

    /**
     * Returns the spatial filter of a geofence that depends on the geometry of an entity. Such a filter has no slices,
     * and only carries the area.
     *
     * @param area the encoded area, or null if the entity does not exist or is not an area
     */
    static SpatialFilter ofArea(long worldVersion, EntityId entity, boolean exists, @Nullable ByteBuffer area) {
        return new SpatialFilter(
                worldVersion,
                0,
                List.of(),
                digest(List.of()),
                exists ? List.of() : List.of(entity),
                new Footprint(Set.of(entity), List.of()),
                Map.of(),
                "",
                area,
                /* fallback= */ null);
    }

    /**
     * Returns the spatial filter of a geofence that follows the position of its entity.
     *
     * @param fallback the entity's point in the world model, or the last position that has replaced it; null if the
     *     entity has no point. It counts without a recent position, so a parked van does not return to its depot.
     */
    public static SpatialFilter around(
            Geofence.AroundEntity geofence,
            Optional<Location> position,
            @Nullable Location fallback,
            long worldVersion) {
        Location center = position.isPresent() ? position.get() : fallback;
        return new SpatialFilter(
                worldVersion,
                0,
                List.of(),
                digest(List.of()),
                List.of(),
                new Footprint(Set.of(geofence.entity()), List.of()),
                Map.of(geofence.entity(), position),
                center == null ? geofence.warning() : "",
                center == null ? null : AreaCodec.write(geofence, center.point()),
                fallback == null ? null : center);
    }

    /** Returns a copy of this filter with the given encoded area of its moving stage. */
    public SpatialFilter with(ByteBuffer stageArea) {
        return new SpatialFilter(
                worldVersion, total, slices, digest, unknown, footprint, positions, warning, stageArea, fallback);
    }

    /**
     * Returns a copy of this filter that warns about the given categories. The categories are added to the footprint,
     * so that the warning is checked again when one of their entities changes.
     */
    public SpatialFilter warningOf(List<CategoryWarning> categories) {
        if (categories.isEmpty()) {
            return this;
        }
        Footprint wider =
                footprint.and(categories.stream().map(CategoryWarning::category).toList());
        String line = CategoryWarning.line(categories);
        return new SpatialFilter(worldVersion, total, slices, digest, unknown, wider, positions, line, area, fallback);
    }

    /**
     * Returns a copy of this filter that depends on these positions, and has one more warning.
     *
     * @param first is put before any other warning
     */
    SpatialFilter placing(Map<EntityId, Optional<Location>> followed, Optional<String> first) {
        String line = first.map(text -> warning.isEmpty() ? text : text + "; " + warning)
                .orElse(warning);
        return new SpatialFilter(
                worldVersion, total, slices, digest, unknown, footprint, followed, line, area, fallback);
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

    /** Returns the partitions for which this filter has a slice. */
    public BitSet partitions() {
        BitSet partitions = new BitSet();
        slices.forEach(slice -> partitions.set(slice.partition()));
        return partitions;
    }

    /** Returns the size in bytes of the encoded ids of all slices, and of the area. */
    public long bytes() {
        return slices.stream().mapToLong(slice -> slice.ids().remaining()).sum()
                + (area == null ? 0 : area.remaining());
    }

    /** Returns the size in bytes of the encoded ids of the largest slice, or 0 if there are no slices. */
    int largestSliceBytes() {
        return slices.stream().mapToInt(s -> s.ids().remaining()).max().orElse(0);
    }
}
