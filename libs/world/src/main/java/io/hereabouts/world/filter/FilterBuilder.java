package io.hereabouts.world.filter;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A builder of the spatial filter for a neighborhood, or for a geofence that names an entity. This class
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

    private static final PositionSource.None NOT_FOLLOWED =
            new PositionSource.None(", and the subscription does not follow its position");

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
    public Resolution check(NeighborhoodDescriptor descriptor, PositionSource positions)
            throws UnresolvableException, WorldUnavailableException, TooLargeException {
        Resolution resolution = world.resolve(descriptor, UnknownReferences.REFUSE, positions);
        var _ = members(descriptor, resolution);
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
        var _ = encode(geofence.entity(), area);
        return area;
    }

    /**
     * Returns the geometry or the position around which a geofence lies; empty if its entity has neither. Throws if a
     * resolver would refuse a subscription with that geofence.
     */
    public Optional<Geometry> check(Geofence.AroundEntity geofence, PositionSource positions)
            throws UnresolvableException, WorldUnavailableException, TooLargeException {
        Optional<Geometry> fixed = geometry(geofence.entity());
        if (fixed.isEmpty() || Geofence.AroundEntity.yieldsToPosition(fixed.get())) {
            return position(geofence, positions, fixed.isPresent())
                    .map(Location::point)
                    .or(() -> fixed);
        }
        var _ = encode(geofence, fixed.get());
        return fixed;
    }

    /**
     * Resolves a descriptor against the world model, and returns its spatial filter.
     *
     * @param descriptor the canonical text of a neighborhood or of a {@link Geofence.Resolved}
     * @param positions is used only for a geofence around an entity, and for a {@linkplain MovingReferences marked}
     *     descriptor
     */
    public SpatialFilter build(String descriptor, UnknownReferences unknown, PositionSource positions)
            throws InvalidDescriptorException, UnresolvableException, WorldUnavailableException, TooLargeException {
        Geofence.Resolved geofence = Geofence.Resolved.ofCanonical(descriptor).orElse(null);
        if (geofence != null) {
            return geofence instanceof Geofence.AroundEntity around ? area(around, positions) : area(geofence.entity());
        }
        boolean follows = MovingReferences.isMarked(descriptor);
        NeighborhoodDescriptor parsed = DescriptorParser.CANONICAL.parse(MovingReferences.unmark(descriptor));
        Resolution resolution = world.resolve(parsed, unknown, follows ? positions : NOT_FOLLOWED);
        SpatialFilter filter = members(parsed, resolution).warningOf(warnings(parsed, resolution));
        return follows
                ? filter.placing(resolution.positions(), resolution.positionWarning())
                : filter.placing(Map.of(), notFollowed(resolution));
    }

    /** Returns a warning if all references that were left out would be usable with their positions. */
    private static Optional<String> notFollowed(Resolution resolution) {
        return resolution.unknown().stream()
                .findFirst()
                .filter(first -> resolution.positions().keySet().containsAll(resolution.unknown()))
                .map(first ->
                        MovingReferences.report("entity '" + first + "' has no geometry" + NOT_FOLLOWED.advice()));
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

    private SpatialFilter area(Geofence.AroundEntity geofence, PositionSource positions)
            throws UnresolvableException, WorldUnavailableException, TooLargeException {
        long version = world.version();
        Optional<Geometry> fixed = geometry(geofence.entity());
        if (fixed.isPresent() && !Geofence.AroundEntity.yieldsToPosition(fixed.get())) {
            return SpatialFilter.ofArea(version, geofence.entity(), /* exists= */ true, encode(geofence, fixed.get()));
        }
        Location point = fixed.map(Geometry::getCoordinate)
                .map(at -> new Location(at.x, at.y))
                .orElse(null);
        return SpatialFilter.around(geofence, position(geofence, positions, fixed.isPresent()), point, version);
    }

    /** An entity with a point is usually fixed, so its geofence is not refused while the positions are loading. */
    private static Optional<Location> position(
            Geofence.AroundEntity geofence, PositionSource positions, boolean hasPoint) throws UnresolvableException {
        try {
            return positions.of(geofence.entity());
        } catch (UnresolvableException e) {
            if (hasPoint) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private Optional<Geometry> geometry(EntityId id) throws WorldUnavailableException {
        return world.entity(id).filter(PhysicalEntity::hasGeometry).map(PhysicalEntity::geometry);
    }

    private static ByteBuffer encode(Geofence.AroundEntity geofence, Geometry fixed) throws TooLargeException {
        return limited(AreaCodec.write(geofence, fixed), "geofence: the geometry of " + geofence.entity());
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
