package io.hereabouts.console.state;

import io.hereabouts.console.http.Request;
import io.hereabouts.console.state.StatePage.Cursor;
import io.hereabouts.history.SnapshotSelection;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.schemas.expression.ContentFilter;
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
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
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
 * Parses the parameters of one request to {@code /api/state}, and looks up the entities and neighborhoods that they
 * name in the world model. An invalid parameter causes an {@link HttpStatusException} with status 400, whose message
 * begins with the parameter's name. Not thread-safe.
 */
public final class QueryParser {

    /** The maximum number of entities on a page. */
    public static final int MAX_LIMIT = 10_000;

    private static final int DEFAULT_LIMIT = 100;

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
     * @param caller must have the permission {@code read-state}
     */
    public QueryParser(Map<String, String> parameters, Caller caller, WorldModel world, PositionSource positions) {
        this.positions = entity -> {
            caller.requireStateOf(entity);
            return positions.of(entity);
        };
        this.parameters = parameters;
        this.caller = caller;
        this.world = world;
    }

    /**
     * Parses the parameters into a query.
     *
     * @param descriptor the neighborhood to search in, if any; the caller must already have been authorized for it
     * @param now the time from which {@code max-age} is measured
     * @throws HttpStatusException 400 for an invalid parameter; 401 or 403 if a parameter needs the permission
     *     {@code read-world} and the caller lacks it, or follows an entity that the caller may not read
     */
    public StateQuery parse(@Nullable NeighborhoodDescriptor descriptor, Instant now)
            throws UnresolvableException, WorldUnavailableException {
        Location origin = read("near", QueryParser::location).orElse(null);
        Cursor after = read("after", Cursor::parse).orElse(Cursor.START);
        int limit = read("limit", text -> integer(text, 1, MAX_LIMIT)).orElse(DEFAULT_LIMIT);
        long notBefore = maxAge().map(age -> now.minus(age).toEpochMilli()).orElse(Long.MIN_VALUE);
        Category category = read("category", Category::of).orElse(null);
        StatusFilter status = new StatusFilter(flag("silent"), flag("alarmed"));
        EntityId inside = read("inside", EntityId::of).orElse(null);
        StateConditions.Filter filter = read("filter", this::filter).orElse(null);

        List<SearchArea> areas = new ArrayList<>();
        read("bbox", QueryParser::boundingBox).map(SearchArea::of).ifPresent(areas::add);
        Optional<Geofence> within = read("within", GeofenceCodec::readSent);
        if (within.orElse(null) instanceof Geofence.AroundEntity around) {
            areas.add(SearchArea.of(around, placeOf(around)));
        } else if (within.isPresent()) {
            areas.add(SearchArea.of(area(within.get(), origin)));
        }

        List<EntityId> members = null;
        if (descriptor != null) {
            Resolution resolution = world.resolve(descriptor, UnknownReferences.REFUSE, positions);
            resolution.positionWarning().ifPresent(positionWarnings::add);
            members = descriptor.takesAnyEntity() ? null : resolution.selected();
            descriptor.movingStage().ifPresent(stage -> areas.add(SearchArea.of(stage, resolution.movingReferences())));
            categoryWarnings.addAll(CategoryWarning.in(descriptor, resolution, world));
        }
        String prefix = parameters.getOrDefault("prefix", "");
        return new StateQuery(
                new StateConditions(areas, members, prefix, category, inside, notBefore, status, filter),
                origin,
                after,
                limit);
    }

    /** Returns the part of the history that the query needs at a past time. */
    SnapshotSelection selectionAt(Instant at) {
        return new SnapshotSelection(
                at,
                maxAge().orElse(null),
                new EntityPattern(Request.mqttString("prefix", parameters.getOrDefault("prefix", "")), true),
                read("inside", EntityId::of).orElse(null));
    }

    private Optional<Duration> maxAge() {
        return read("max-age", text -> Duration.ofSeconds(integer(text, 0, Integer.MAX_VALUE)));
    }

    /**
     * Returns warnings about probable typing errors in a query that has been run. The parameters {@code category} and
     * {@code inside} are checked only if the page is empty and the caller has the permission {@code read-world}. The
     * parameter {@code filter} is checked only if the page is the whole result.
     */
    List<String> warnings(StateQuery query, StatePage page) throws WorldUnavailableException {
        List<CategoryWarning> warnings = new ArrayList<>(categoryWarnings);
        Category category = query.selection().category();
        if (category != null && page.matches().isEmpty() && caller.may(Permission.READ_WORLD)) {
            world.unknownCategories(new TreeSet<>(List.of(category)))
                    .forEach(unknown -> warnings.add(unknown.warning()));
        }
        List<String> lines = new ArrayList<>(warnings.isEmpty() ? List.of() : List.of(CategoryWarning.line(warnings)));
        lines.addAll(positionWarnings);
        EntityId inside = query.selection().inside();
        if (inside != null
                && page.matches().isEmpty()
                && caller.may(Permission.READ_WORLD)
                && world.entity(inside).isEmpty()) {
            lines.add("inside: unknown entity '" + inside + "'");
        }
        StateConditions.Filter filter = query.selection().filter();
        if (filter != null && !parameters.containsKey("after") && page.next() == null) {
            filter.warning().ifPresent(lines::add);
        }
        return lines;
    }

    private StateConditions.Filter filter(String expression) {
        ContentFilter filter = ContentFilter.ofState(expression);
        if (filter.readsProperties()) {
            caller.require(Permission.READ_WORLD);
        }
        return new StateConditions.Filter(filter, caller.may(Permission.READ_WORLD));
    }

    /**
     * Returns the geometry or the position around which a geofence lies, and warns if there is neither.
     * Without the permission {@code read-world}, only the position counts, so that the answer reveals no geometry.
     */
    private Optional<Geometry> placeOf(Geofence.AroundEntity around)
            throws UnresolvableException, WorldUnavailableException {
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

    private Area area(Geofence geofence, @Nullable Location origin) throws WorldUnavailableException {
        if (geofence instanceof Geofence.Around around) {
            if (origin == null) {
                throw new HttpStatusException(400, "within: AROUND needs the parameter near as its center");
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
    public static Area areaOf(PhysicalEntity entity) {
        try {
            return new Polygons(entity.geometry());
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(
                    400,
                    "within: entity '" + entity.id() + "' is not an area;"
                            + " to search around it, use AROUND (id, meters)");
        }
    }

    private <T> Optional<T> read(String name, Function<String, T> parser) {
        try {
            return Optional.ofNullable(parameters.get(name)).map(parser);
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(400, name + ": " + e.getMessage());
        }
    }

    private boolean flag(String name) {
        return Request.flag(name, parameters.getOrDefault(name, ""));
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

    /** Parses a whole number, and throws an {@link IllegalArgumentException} if it is not in the range. */
    public static int integer(String text, int min, int max) {
        if (!text.matches("\\d{1,10}") || Long.parseLong(text) < min || Long.parseLong(text) > max) {
            throw new IllegalArgumentException("is '" + text + "', expected a whole number from " + min + " to " + max);
        }
        return Integer.parseInt(text);
    }

    /** Parses a time with an offset, and throws an {@link IllegalArgumentException} for any other text. */
    public static Instant time(String text) {
        return Instant.ofEpochMilli(Timestamps.parse(text)
                .orElseThrow(() -> new IllegalArgumentException("is '" + text
                        + "', expected a time with an offset, such as 2024-03-04T09:00:00Z"
                        + (text.contains(" ") ? "; in a URL, write + as %2B" : ""))));
    }
}
