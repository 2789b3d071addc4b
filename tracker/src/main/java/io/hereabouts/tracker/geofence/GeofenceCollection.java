package io.hereabouts.tracker.geofence;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.event.EventRule;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.PackedFenceIndex;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.geometry.NearBoxes;
import io.hereabouts.model.layered.LayeredIndex;
import io.hereabouts.model.layered.LayeredMap;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.schemas.avro.StateFix;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryCollection;
import org.locationtech.jts.geom.Point;
import org.locationtech.jts.geom.Polygonal;

/**
 * The geofences of one collection in one version of the world model, with a spatial index. All tasks of a tracker share
 * an instance, and versions that differ little share most of their memory. Immutable and thread-safe.
 */
public final class GeofenceCollection {

    /** One geofence of a collection. Members are equal only if they are the same object. */
    public static final class Member implements EventRule.Watched {

        private final CollectionRule rule;
        private final String id;
        private final Geometry geometry;
        private final double distance;
        private final Map<String, String> properties;
        private final Map<String, String> allProperties;

        /**
         * The prepared area for point tests. It is created when the first fix comes near, because a prepared polygon
         * takes kilobytes and most geofences are never tested.
         */
        private volatile @Nullable Area area;

        /**
         * Creates the geofence for an entity of the world model.
         *
         * @param entity an entity that {@link #canBeGeofence} accepts
         * @param distance the meters by which the geofence extends beyond the entity's geometry
         * @param isReadByAlarms whether to keep {@link #allProperties}, which can take much memory
         */
        public Member(CollectionRule rule, PhysicalEntity entity, double distance, boolean isReadByAlarms) {
            this.rule = rule;
            this.id = entity.id().value();
            this.geometry = entity.geometry();
            Map<String, String> copied = new HashMap<>(entity.properties().values());
            copied.keySet().retainAll(rule.properties());
            this.properties = Map.copyOf(copied);
            this.distance = distance;
            this.allProperties = isReadByAlarms ? entity.properties().values() : Map.of();
        }

        /** Creates the geofence of a moving entity, as it is at one moment. */
        Member(CollectionRule rule, String id, Circle circle) {
            this.rule = rule;
            this.id = id;
            this.geometry = circle.center().point();
            this.distance = circle.metres();
            this.properties = Map.of();
            this.allProperties = Map.of();
            this.area = circle;
        }

        /**
         * Returns whether an entity encloses an area, so that it can be a geofence. A point or a line qualifies only if
         * it has a distance, which extends it to an area.
         */
        public static boolean canBeGeofence(PhysicalEntity entity, double distance) {
            return entity.hasGeometry() && (distance > 0 || (distance == 0 && isArea(entity.geometry())));
        }

        private static boolean isArea(Geometry geometry) {
            return !geometry.isEmpty()
                    && (geometry instanceof Polygonal
                            || (geometry.getClass() == GeometryCollection.class
                                    && IntStream.range(0, geometry.getNumGeometries())
                                            .allMatch(i -> isArea(geometry.getGeometryN(i)))));
        }

        public String id() {
            return id;
        }

        /** Returns the properties of the geofence's entity that are copied into the events at this geofence. */
        public Map<String, String> properties() {
            return properties;
        }

        /** Returns the value of the variable {@code geofence} in alarms; empty if no alarm reads that variable. */
        public Map<String, String> allProperties() {
            return allProperties;
        }

        @Override
        public Area area() {
            Area created = area;
            if (created == null) {
                created = createArea();
                area = created;
            }
            return created;
        }

        private Area createArea() {
            if (distance == 0) {
                return new Polygons(geometry);
            }
            if (geometry instanceof Point point) {
                return new Circle(new Location(point.getX(), point.getY()), distance);
            }
            Condition near = new Condition.Related(Relation.DWITHIN, distance, null);
            return new StageArea(near, Quantifier.ANY, List.of(geometry));
        }

        @Override
        public Detection detection() {
            return rule.detection();
        }

        /** The history needs every enter and exit. {@link GeofenceVisits} hides those that the rule does not detect. */
        @Override
        public boolean detects(Event event) {
            return event == Event.ENTER
                    || event == Event.EXIT
                    || detection().events().contains(event);
        }

        private List<Envelope> boxes() {
            return NearBoxes.around(geometry.getEnvelopeInternal(), distance);
        }
    }

    private static final Comparator<Member> BY_ID = Comparator.comparing(Member::id);

    private final CollectionRule rule;
    private final LayeredMap<String, Member> members;
    private final LayeredIndex<Member, PackedFenceIndex<Member>> index;

    /** Indexes geofences with distinct ids. */
    public GeofenceCollection(CollectionRule rule, Collection<Member> members) {
        this(
                rule,
                LayeredMap.of(members, Member::id),
                LayeredIndex.of(members, layer -> new PackedFenceIndex<>(layer, Member::boxes)));
    }

    private GeofenceCollection(
            CollectionRule rule,
            LayeredMap<String, Member> members,
            LayeredIndex<Member, PackedFenceIndex<Member>> index) {
        this.rule = rule;
        this.members = members;
        this.index = index;
        // Builds the index now, so that no fix has to wait for it.
        var _ = index.indexes();
    }

    /**
     * Returns a collection with the given geofences removed, and then added.
     *
     * @param removed results of {@link #members(Collection)}, which must include those with the ids of the added ones
     */
    public GeofenceCollection with(List<Member> added, List<Member> removed) {
        return new GeofenceCollection(rule, members.with(added, removed), index.with(added, removed));
    }

    /** Returns the geofences with the given ids, and skips unknown ids. */
    public List<Member> members(Collection<String> ids) {
        return members.getAll(ids);
    }

    /** Returns all geofences, in no particular order. */
    public Stream<Member> members() {
        return members.values();
    }

    CollectionRule rule() {
        return rule;
    }

    /** Returns the entity ids of the geofences. */
    public Set<String> ids() {
        return members.keys();
    }

    int size() {
        return members.size();
    }

    @Nullable
    Member member(String id) {
        return members.get(id);
    }

    /** Returns at least the geofences whose visits a fix would continue, because it is within their hysteresis. */
    List<Member> near(StateFix fix) {
        double tolerance = Math.max(rule.detection().hysteresis(), fix.getAccuracy());
        List<Envelope> boxes =
                NearBoxes.around(new Envelope(fix.getLon(), fix.getLon(), fix.getLat(), fix.getLat()), tolerance);
        return search((layer, each) -> boxes.forEach(box -> layer.forEachCandidate(box, each)));
    }

    /**
     * Returns the geofences that a new location may be inside of or, if the collection detects crossings, that the line
     * from the previous location may cross. {@link EventRule#apply} tests these candidates exactly.
     *
     * @param origin the previous location; null if no straight line from there can be assumed
     */
    List<Member> candidates(@Nullable Location origin, Location location) {
        return origin != null && rule.detection().events().contains(Event.CROSS)
                ? search((layer, each) -> layer.forEachCandidate(origin, location, each))
                : search((layer, each) -> layer.forEachCandidate(location, each));
    }

    /** Returns a new list, which is sorted by id so that it does not depend on the order of earlier changes. */
    private List<Member> search(BiConsumer<PackedFenceIndex<Member>, Consumer<Member>> query) {
        List<Member> found = new ArrayList<>();
        Consumer<Member> add = index.skippingDeleted(found::add);
        for (PackedFenceIndex<Member> layer : index.indexes()) {
            query.accept(layer, add);
        }
        found.sort(BY_ID);
        return found;
    }
}
