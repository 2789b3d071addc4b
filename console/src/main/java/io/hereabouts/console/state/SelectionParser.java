package io.hereabouts.console.state;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.hereabouts.world.CategoryWarning;
import io.hereabouts.world.PositionSource;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnknownReferences;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Geometry;

/**
 * Parses the parameters that select entities, for the state and for the history, and looks up the entities and
 * neighborhoods that they name in the world model. An invalid parameter causes an {@link HttpStatusException} with
 * status 400, whose message begins with the parameter's name. Not thread-safe.
 */
public final class SelectionParser {

    private final Map<String, String> parameters;
    private final Caller caller;
    private final WorldModel world;
    private final PositionSource positions;
    private final List<CategoryWarning> categoryWarnings = new ArrayList<>();
    private final List<String> positionWarnings = new ArrayList<>();

    /**
     * Creates a parser for one request.
     *
     * @param parameters the decoded query parameters, by the names that the OpenAPI document declares
     * @param positions a {@link PositionSource.None} refuses an area around a moving entity
     */
    public SelectionParser(Map<String, String> parameters, Caller caller, WorldModel world, PositionSource positions) {
        this.positions = positions instanceof PositionSource.None
                ? positions
                : entity -> {
                    caller.requireStateOf(entity);
                    return positions.of(entity);
                };
        this.parameters = parameters;
        this.caller = caller;
        this.world = world;
    }

    /**
     * Parses {@code prefix}, {@code category}, {@code bbox} and {@code within}.
     *
     * @param body the caller must already have been authorized for its neighborhood
     * @throws HttpStatusException 400 for an invalid parameter; 401 or 403 if a parameter needs the permission
     *     {@code read-world} and the caller lacks it, or follows an entity that the caller may not read
     */
    public EntitySelection parse(SelectionBody body) throws UnresolvableException, WorldUnavailableException {
        Category category = read("category", Category::of).orElse(null);
        List<SearchArea> areas = new ArrayList<>();
        read("bbox", SelectionParser::boundingBox).map(SearchArea::of).ifPresent(areas::add);
        Optional<Geofence> within = read("within", GeofenceCodec::readSent);
        if (within.orElse(null) instanceof Geofence.AroundEntity around) {
            areas.add(SearchArea.of(around, placeOf(around)));
        } else if (within.isPresent()) {
            areas.add(SearchArea.of(area(within.get())));
        }

        List<EntityId> members = body.ids();
        NeighborhoodDescriptor descriptor = body.descriptor();
        if (descriptor != null) {
            Resolution resolution = world.resolve(descriptor, UnknownReferences.REFUSE, positions);
            resolution.positionWarning().ifPresent(positionWarnings::add);
            members = descriptor.takesAnyEntity() ? null : resolution.selected();
            descriptor.movingStage().ifPresent(stage -> areas.add(SearchArea.of(stage, resolution.movingReferences())));
            categoryWarnings.addAll(CategoryWarning.in(descriptor, resolution, world));
        }
        return new EntitySelection(members, parameters.getOrDefault("prefix", ""), category, areas);
    }

    /** Returns whether the caller may know the categories and fixed places of any entities, which their state shows. */
    public boolean seesWorld() {
        return caller.may(Permission.READ_WORLD) || caller.may(Permission.READ_STATE);
    }

    /** Looks up those of some entities whose categories and fixed places the caller may know. */
    public Map<EntityId, PhysicalEntity> lookUp(List<EntityId> ids) throws WorldUnavailableException {
        Map<EntityId, PhysicalEntity> found = new HashMap<>();
        world.entities(
                ids.stream()
                        .filter(id -> caller.may(Permission.READ_WORLD)
                                || caller.state().contains(id.value()))
                        .toList(),
                entity -> found.put(entity.id(), entity));
        return found;
    }

    /** Returns the parameter {@code near}. */
    @Nullable
    Location origin() {
        return read("near", SelectionParser::location).orElse(null);
    }

    /**
     * Returns warnings about probable typing errors. The parameter {@code category} is checked only if the result is
     * empty and the caller has the permission {@code read-world}.
     */
    public List<String> warnings(EntitySelection selection, boolean isEmpty) throws WorldUnavailableException {
        List<CategoryWarning> warnings = new ArrayList<>(categoryWarnings);
        Category category = selection.category();
        if (category != null && isEmpty && caller.may(Permission.READ_WORLD)) {
            world.unknownCategories(new TreeSet<>(List.of(category)))
                    .forEach(unknown -> warnings.add(unknown.warning()));
        }
        List<String> lines = new ArrayList<>(warnings.isEmpty() ? List.of() : List.of(CategoryWarning.line(warnings)));
        lines.addAll(positionWarnings);
        return lines;
    }

    /**
     * Returns the geometry or the position around which a geofence lies, and warns if there is neither.
     * Without the permission {@code read-world}, only the position counts, so that the answer reveals no geometry.
     */
    private Optional<Geometry> placeOf(Geofence.AroundEntity around)
            throws UnresolvableException, WorldUnavailableException {
        if (positions instanceof PositionSource.None(String advice)) {
            caller.require(Permission.READ_WORLD);
            return Optional.of(world.entity(around.entity())
                    .filter(PhysicalEntity::hasGeometry)
                    .orElseThrow(() -> new HttpStatusException(
                            400, "within: entity '" + around.entity() + "' is unknown or has no geometry" + advice))
                    .geometry());
        }
        boolean readsWorld = caller.may(Permission.READ_WORLD);
        Optional<PhysicalEntity> entity = readsWorld ? world.entity(around.entity()) : Optional.empty();
        Optional<Geometry> fixed = entity.filter(PhysicalEntity::hasGeometry).map(PhysicalEntity::geometry);
        if (fixed.isPresent() && !(Geofence.AroundEntity.yieldsToPosition(fixed.get()) && mayFollow(around.entity()))) {
            return fixed;
        }
        Optional<Location> position = positions.of(around.entity());
        if (position.isEmpty() && fixed.isEmpty()) {
            positionWarnings.add("within: entity '" + around.entity() + "' has no recent position"
                    + (readsWorld ? "" : ", and using its geometry needs the permission " + Permission.READ_WORLD));
        }
        return position.map(Location::point).or(() -> fixed);
    }

    /** Returns whether the caller may know where an entity is at the time that the request asks for. */
    private boolean mayFollow(EntityId entity) {
        return caller.state().contains(entity.value())
                && (!parameters.containsKey("at") || caller.history().contains(entity.value()));
    }

    private Area area(Geofence geofence) throws WorldUnavailableException {
        if (geofence instanceof Geofence.Around around) {
            Location origin = origin();
            if (origin == null) {
                throw new HttpStatusException(
                        400,
                        positions instanceof PositionSource.None
                                ? "within: AROUND (meters) has no center; use CIRCLE (lon lat, meters)"
                                : "within: AROUND needs the parameter near as its center");
            }
            return around.at(origin);
        }
        if (geofence instanceof Geofence.OfEntity of) {
            caller.require(Permission.READ_WORLD);
            PhysicalEntity entity = world.entity(of.entity())
                    .orElseThrow(() -> new HttpStatusException(400, "within: unknown entity '" + of.entity() + "'"));
            return areaOf(entity);
        }
        return (Area) geofence;
    }

    /** Returns the area of {@code within=ENTITY (id)}, or rejects the request if that entity is not an area. */
    private static Area areaOf(PhysicalEntity entity) {
        try {
            return new Polygons(entity.geometry());
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(
                    400,
                    "within: entity '" + entity.id() + "' is not an area;"
                            + " to search around it, use AROUND (id, meters)");
        }
    }

    <T> Optional<T> read(String name, Function<String, T> parser) {
        try {
            return Optional.ofNullable(parameters.get(name)).map(parser);
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, name + ": " + e.getMessage());
        }
    }

    private static Location location(String text) {
        double[] degrees = numbers(text, "lon,lat");
        return new Location(degrees[0], degrees[1]);
    }

    private static Area boundingBox(String text) {
        BoundingBox box = BoundingBox.parse(text);
        if (box.south() == box.north() || box.west() == box.east()) {
            throw new IllegalArgumentException("is empty, expected west,south,east,north with south below north");
        }
        return (Area) GeofenceCodec.read(Stream.of(box.west(), box.east(), box.north(), box.south())
                .map(Decimals::format)
                .collect(Collectors.joining(", ", "ENVELOPE (", ")")));
    }

    /**
     * Parses numbers that are separated by commas.
     *
     * @param form the expected format, such as {@code lon,lat}, which determines the count and appears in the error
     *     message
     */
    private static double[] numbers(String text, String form) {
        List<String> parts = Stream.of(text.split(",", -1)).map(String::strip).toList();
        if (parts.size() != form.split(",", -1).length || !parts.stream().allMatch(Decimals::isDecimal)) {
            throw new IllegalArgumentException("is '" + text + "', expected " + form + " in degrees");
        }
        return parts.stream().mapToDouble(Decimals::parse).toArray();
    }
}
