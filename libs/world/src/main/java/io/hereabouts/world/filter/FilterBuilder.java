package io.hereabouts.world.filter;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A builder of the spatial filter for a neighborhood, or for a geofence of the form {@code ENTITY (id)}. This class
 * decides which subscriptions are refused because of the world model. Tools that check a subscription use it too, so
 * that they reach the same result as a resolver. Thread-safe.
 */
public final class FilterBuilder {

    private static final Logger LOG = LoggerFactory.getLogger(FilterBuilder.class);

    /** The size limit of the encoded ids in one slice. */
    private static final int MAX_SLICE_BYTES = TopicCatalogue.MAX_VALUE_BYTES;

    /**
     * The size limit of an encoded area, about 250,000 positions. An area is sent to an edge in a single Kafka record.
     */
    private static final int MAX_AREA_BYTES = 4_000_000;

    /** Thrown if a slice or an area of a spatial filter is too large for the Kafka record that would carry it. */
    public static final class TooLargeException extends Exception {
        private static final long serialVersionUID = 1L;

        public TooLargeException(String message) {
            super(message);
        }
    }

    private final WorldModel world;
    private final int partitions;

    /**
     * Creates a builder that resolves against the given world model.
     *
     * @param partitions the number of partitions of the Kafka topic {@code filters}
     */
    public FilterBuilder(WorldModel world, int partitions) {
        this.world = world;
        this.partitions = partitions;
    }

    /** Resolves a neighborhood, and throws if a resolver would refuse a new subscription to it. */
    public Resolution check(NeighborhoodDescriptor descriptor)
            throws UnresolvableException, WorldUnavailableException, TooLargeException {
        Resolution resolution = world.resolve(descriptor);
        var unused = members(descriptor, resolution);
        return resolution;
    }

    /**
     * Returns the area of a geofence that names an entity, and throws if a resolver would refuse a subscription with
     * that geofence.
     *
     * @return empty if the entity is unknown or is not an area; an edge refuses the subscription in that case
     */
    public Optional<Polygons> check(Geofence.OfEntity geofence) throws WorldUnavailableException, TooLargeException {
        Optional<Polygons> area = world.entity(geofence.entity()).flatMap(FilterBuilder::polygons);
        var unused = encode(geofence.entity(), area);
        return area;
    }

    /**
     * Resolves a descriptor against the world model, and returns its spatial filter.
     *
     * @param descriptor the canonical text of a neighborhood, or of a geofence {@code ENTITY (id)}
     */
    public SpatialFilter build(String descriptor, UnknownReferences unknown)
            throws InvalidDescriptorException, UnresolvableException, WorldUnavailableException, TooLargeException {
        Optional<Geofence.OfEntity> geofence = Geofence.OfEntity.ofCanonical(descriptor);
        if (geofence.isPresent()) {
            return area(geofence.get().entity());
        }
        NeighborhoodDescriptor parsed = DescriptorParser.CANONICAL.parse(descriptor);
        Resolution resolution = world.resolve(parsed, unknown);
        return members(parsed, resolution).warningOf(warnings(parsed, resolution));
    }

    private SpatialFilter members(NeighborhoodDescriptor parsed, Resolution resolution) throws TooLargeException {
        SpatialFilter filter = SpatialFilter.of(resolution, partitions);
        if (filter.largestSliceBytes() > MAX_SLICE_BYTES) {
            throw new TooLargeException("$: the neighborhood's " + filter.total() + " entities need "
                    + filter.largestSliceBytes() + " bytes in one partition, the limit is " + MAX_SLICE_BYTES);
        }
        if (parsed.movingStage().isEmpty()) {
            return filter;
        }
        List<Geometry> references = resolution.movingReferences();
        return filter.with(limited(
                AreaCodec.write(parsed, references),
                "$.stages[" + (parsed.stages().size() - 1) + "]: the geometry of its " + references.size()
                        + " references"));
    }

    private static ByteBuffer limited(ByteBuffer area, String what) throws TooLargeException {
        if (area.remaining() > MAX_AREA_BYTES) {
            throw new TooLargeException(what + " has " + area.remaining() + " bytes, the limit is " + MAX_AREA_BYTES);
        }
        return area;
    }

    private SpatialFilter area(EntityId id) throws WorldUnavailableException, TooLargeException {
        // Read the version before the entity. If the entity changes in between, the change is newer than this version
        // and causes another resolution.
        long version = world.version();
        Optional<PhysicalEntity> entity = world.entity(id);
        return SpatialFilter.ofArea(
                version, id, entity.isPresent(), encode(id, entity.flatMap(FilterBuilder::polygons)));
    }

    private static Optional<Polygons> polygons(PhysicalEntity entity) {
        try {
            return Optional.of(new Polygons(entity.geometry()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static @Nullable ByteBuffer encode(EntityId id, Optional<Polygons> area) throws TooLargeException {
        return area.isEmpty() ? null : limited(AreaCodec.write(area.get()), "geofence: the geometry of " + id);
    }

    /**
     * Returns warnings about categories of the descriptor that are probably mistakes. Returns an empty list if the
     * world model is unavailable, because a missing warning is no reason to refuse the neighborhood.
     */
    private List<CategoryWarning> warnings(NeighborhoodDescriptor descriptor, Resolution resolution) {
        try {
            return CategoryWarning.in(descriptor, resolution, world);
        } catch (WorldUnavailableException e) {
            LOG.info("Failed to check the categories of neighborhood {}: {}", descriptor.id(), e.getMessage());
            return List.of();
        }
    }
}
