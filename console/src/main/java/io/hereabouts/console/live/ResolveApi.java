package io.hereabouts.console.live;

import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.world.EntityFeature;
import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.subscription.ConstraintParser;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.feed.EntitiesTopic;
import io.hereabouts.world.filter.FilterBuilder;
import io.hereabouts.world.filter.FilterBuilder.TooLargeException;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicMask;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * The endpoints that preview a subscription without subscribing. {@code /api/resolve} returns the entities of a
 * neighborhood, and {@code /api/constraint} validates the user properties of a SUBSCRIBE. Thread-safe.
 */
public final class ResolveApi {

    /** The maximum length of each list of features in a response. */
    private static final int MAX_FEATURES = 5_000;

    /** The budget for all features of a response. Each stage gets an equal part for each of its two lists. */
    private static final int FEATURE_BYTES = 16 << 20;

    private static final int CIRCLE_SIDES = 90;
    private static final int RESOLUTIONS = 2;
    private static final int CHECKS = 2;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The wait for a world version. It is below {@link #TIMEOUT}, because the request holds a share meanwhile. */
    private static final Duration CATCH_UP = Duration.ofSeconds(3);

    private record Resolved(
            long worldVersion, int count, int movingReferences, List<String> warnings, List<ResolvedStage> stages) {}

    private record ResolvedStage(
            int count,
            boolean selected,
            boolean moving,
            List<EntityFeature> references,
            List<EntityFeature> features) {}

    private record Asked(
            @Nullable Map<String, String> properties,
            @Nullable String location) {}

    private record Checked(@Nullable Geometry area, boolean checkedAgainstWorld) {}

    private final WorldModel world;
    private final PositionSource positions;
    private final IndexedWorld indexed;
    private final EntitiesTopic topic;
    private final DescriptorLimits limits;
    private final FilterBuilder filters;

    /** Limits concurrent resolutions, so that database connections remain for a resolver in the same process. */
    private final Shares resolutions = new Shares("resolutions", RESOLUTIONS, TIMEOUT);

    /** Limits concurrent checks of subscriptions, so that CPU time remains for an edge in the same process. */
    private final Shares checks = new Shares("checks of subscriptions", CHECKS, TIMEOUT);

    public ResolveApi(
            WorldModel world,
            PositionSource positions,
            IndexedWorld indexed,
            EntitiesTopic topic,
            DescriptorLimits limits) {
        this.world = world;
        this.positions = positions;
        this.indexed = indexed;
        this.topic = topic;
        this.limits = limits;
        this.filters = new FilterBuilder(world, topic.topics().partitions());
    }

    public void addTo(Routes routes) {
        routes.add(HandlerType.POST, "/api/resolve", Permission.READ_WORLD, Routes.limited(resolutions, this::resolve));
        routes.addSelfAuthorizing(HandlerType.POST, "/api/constraint", request -> {
            Caller caller = request.caller();
            caller.require(
                    caller.subscribes() || caller.may(Permission.READ_WORLD),
                    "a grant to subscribe or the permission " + Permission.READ_WORLD);
            return Routes.limited(checks, this::check).answer(request);
        });
    }

    private Resolved resolve(Request request)
            throws InvalidDescriptorException, UnresolvableException, WorldUnavailableException, TooLargeException,
                    InterruptedException {
        boolean withProperties = request.flag("properties");
        requireWorld(request.query("world"));
        NeighborhoodDescriptor descriptor =
                new DescriptorParser(limits).parse(Request.text(request.http(), Request.MAX_BODY_BYTES));
        Resolution resolution = filters.check(descriptor, entity -> {
            request.caller().requireStateOf(entity);
            return positions.of(entity);
        });
        return describe(descriptor, resolution, withProperties);
    }

    /** Refuses a request that is meant for another system, or for a world version that is not completely here. */
    private void requireWorld(String expected) throws WorldUnavailableException, InterruptedException {
        if (expected.isEmpty()) {
            return;
        }
        if (!expected.matches("[\\w-]+:\\d{1,18}")) {
            throw new HttpStatusException(400, "world: expected the id of a Kafka topic, a colon and a world version");
        }
        int colon = expected.indexOf(':');
        if (!expected.substring(0, colon).equals(topic.id())) {
            throw new HttpStatusException(409, "world: the console belongs to another system");
        }
        long version = Long.parseLong(expected.substring(colon + 1));
        long deadline = System.nanoTime() + CATCH_UP.toNanos();
        for (long current = world.version(); current < version; current = world.version()) {
            Duration left = Duration.ofNanos(deadline - System.nanoTime());
            if (!left.isPositive()) {
                throw new HttpStatusException(409, "world: the console has not read this world version yet");
            }
            var _ = world.awaitChanges(current, left);
        }
        if (world.hasSkippedEntities()) {
            throw new HttpStatusException(409, "world: the console has skipped entities that it cannot read");
        }
    }

    private Resolved describe(NeighborhoodDescriptor descriptor, Resolution resolution, boolean withProperties)
            throws WorldUnavailableException {
        List<ResolvedStage> stages = new ArrayList<>();
        int bytes = FEATURE_BYTES / 2 / descriptor.stages().size();
        for (int i = 0; i < descriptor.stages().size(); i++) {
            Stage stage = descriptor.stages().get(i);
            List<EntityFeature> references =
                    new ArrayList<>(features(stage.named(), resolution, bytes, withProperties));
            for (Reference reference : stage.references()) {
                if (reference instanceof Reference.ToGeometry inline) {
                    references.add(EntityFeature.of(GeometryCodec.readWkt(inline.wkt())));
                }
            }
            List<EntityId> ids = resolution.stages().get(i);
            stages.add(new ResolvedStage(
                    ids.size(),
                    descriptor.select().contains(i),
                    stage.moving(),
                    references,
                    features(ids, resolution, bytes, withProperties)));
        }
        return new Resolved(
                resolution.worldVersion(),
                resolution.selected().size(),
                resolution.movingReferences().size(),
                resolution.warnings(descriptor, world),
                stages);
    }

    private List<EntityFeature> features(List<EntityId> ids, Resolution resolution, int bytes, boolean withProperties)
            throws WorldUnavailableException {
        // The index may be slightly outdated. It is used for a map, and instead of copying entities from a database.
        WorldIndex index = withProperties && world.isInMemory() ? null : indexed.recent();
        List<PhysicalEntity> entities = new ArrayList<>();
        for (EntityId id : ids.subList(0, Math.min(ids.size(), MAX_FEATURES))) {
            (index == null ? world.entity(id) : index.entity(id)).ifPresent(entities::add);
        }
        return new AnswerBudget(Request.JSON, bytes)
                .take(entities.stream()
                        .map(each -> EntityFeature.of(withProperties ? each : placed(each, resolution))));
    }

    /** Returns the entity without its properties, and at its position if it is a moving reference. */
    private static PhysicalEntity placed(PhysicalEntity entity, Resolution resolution) {
        Geometry place = resolution
                .positions()
                .getOrDefault(entity.id(), Optional.empty())
                .map(Location::point)
                .orElse(entity.geometry());
        return new PhysicalEntity(entity.id(), place, entity.categories(), EntityProperties.NONE);
    }

    /**
     * Validates a subscription's constraint as an edge and a resolver would, and returns the area of its geofence.
     * Without the permission {@code read-world}, the constraint is not checked against the world model, because an
     * error would reveal which entities exist, even outside the caller's grants.
     */
    private Checked check(Request request) throws UnresolvableException, WorldUnavailableException, TooLargeException {
        Asked asked = request.body(Asked.class);
        Optional<Location> location = Request.parsed(
                "location", () -> Optional.ofNullable(asked.location()).map(GeofenceCodec::readLocation));
        ConstraintParser.Valid valid = new SubscribeProperties(asked.properties()).parse(limits);
        Geofence fence = valid.constraint().geofence();
        boolean readsWorld = request.caller().may(Permission.READ_WORLD);
        if (readsWorld && fence instanceof Geofence.OfEntity of) {
            fence = filters.check(of).orElseThrow(() -> new HttpStatusException(422, of.refusal(), "geofence"));
        }
        if (readsWorld && valid.descriptor().isPresent()) {
            // Moving references are accepted without their positions, because the edge decides who may follow them.
            filters.check(valid.descriptor().get(), entity -> Optional.empty());
        }
        if (readsWorld && fence instanceof Geofence.AroundEntity around) {
            boolean isReadable =
                    request.caller().state().contains(around.entity().value());
            fence = filters.check(around, isReadable ? positions : PositionSource.NONE)
                    .map(around::at)
                    .orElse(null);
        }
        return new Checked(area(fence, location), readsWorld);
    }

    private static @Nullable Geometry area(@Nullable Geofence fence, Optional<Location> location) {
        if (fence instanceof Geofence.Around around) {
            fence = location.map(around::at).orElse(null);
        }
        return switch (fence) {
            case Circle circle -> polygon(circle);
            case Polygons polygons -> polygons.geometry();
            case null, default -> null;
        };
    }

    /**
     * Approximates a circle by a polygon for drawing on the map. Longitudes may exceed ±180°, so that a circle across
     * the antimeridian stays in one piece.
     */
    private static Geometry polygon(Circle circle) {
        return new GeometryFactory()
                .createPolygon(IntStream.rangeClosed(0, CIRCLE_SIDES)
                        .mapToObj(i -> Geodesic.WGS84.Direct(
                                circle.center().lat(),
                                circle.center().lon(),
                                -360.0 * (i % CIRCLE_SIDES) / CIRCLE_SIDES,
                                circle.metres(),
                                GeodesicMask.STANDARD | GeodesicMask.LONG_UNROLL))
                        .map(to -> new Coordinate(to.lon2, to.lat2))
                        .toArray(Coordinate[]::new));
    }
}
