package io.hereabouts.testkit.oracle;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.neighborhood.Stage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import net.sf.geographiclib.Geodesic;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKTReader;

/**
 * Computes by brute force which client should receive which publication, as the reference for tests. It compares every
 * candidate with every reference, and every subscription with every publication. It uses no index, and shares only the
 * data types with the product, so that it does not share the product's bugs. Each distinct descriptor is resolved once.
 * Thread-safe.
 */
public final class Oracle {

    private static final Pattern PROPERTY_EQUALS = Pattern.compile("properties\\.(\\w+) == '([^'\\\\]*)'");

    private final Map<String, PhysicalEntity> world = new LinkedHashMap<>();
    private final List<Active> subscriptions = new ArrayList<>();
    private final Map<String, Location> locations = new ConcurrentHashMap<>();

    /**
     * Creates an oracle, and resolves the neighborhoods of the subscriptions.
     *
     * @param entities the world model; the ids must be unique
     * @param subscriptions the subscriptions that are active during all publications
     * @throws IllegalArgumentException if a descriptor refers to an entity that is not in the world, or has a filter
     *     that is not of the form {@code properties.name == 'value'}
     */
    public Oracle(Collection<PhysicalEntity> entities, Collection<Subscribed> subscriptions) {
        for (PhysicalEntity entity : entities) {
            if (world.put(entity.id().value(), entity) != null) {
                throw new IllegalArgumentException("two entities have the id " + entity.id());
            }
        }
        Map<NeighborhoodDescriptor, Predicate<Published>> resolved = new HashMap<>();
        for (Subscribed s : subscriptions) {
            NeighborhoodDescriptor descriptor = s.descriptor();
            this.subscriptions.add(new Active(
                    s, descriptor == null ? any -> true : resolved.computeIfAbsent(descriptor, this::matcher)));
        }
    }

    /** Sets a client's location, against which the geofences of later publications are tested. */
    public void locate(String client, Location location) {
        locations.put(client, location);
    }

    private static boolean covers(@Nullable Circle geofence, @Nullable Location location) {
        return geofence == null
                || (location != null
                        && Geodesic.WGS84.Inverse(
                                                geofence.center().lat(),
                                                geofence.center().lon(),
                                                location.lat(),
                                                location.lon())
                                        .s12
                                <= geofence.metres());
    }

    /**
     * Returns the copies of a publication that subscribers should receive: at most one for each client, sorted by
     * client id.
     */
    public List<Expected> expect(Published publication) {
        Map<String, List<Subscribed>> matching = new TreeMap<>();
        for (Active active : subscriptions) {
            if (active.matches(publication)
                    && covers(
                            publication.geofence(),
                            locations.get(active.subscription().client()))) {
                Subscribed s = active.subscription();
                matching.computeIfAbsent(s.client(), c -> new ArrayList<>()).add(s);
            }
        }
        List<Expected> copies = new ArrayList<>();
        matching.forEach((client, of) -> {
            SortedSet<String> ids = new TreeSet<>();
            int qos = 0;
            for (Subscribed s : of) {
                qos = Math.max(qos, s.qos());
                if (!s.neighborhoodId().isEmpty()) {
                    ids.add(s.neighborhoodId());
                }
            }
            copies.add(new Expected(publication.id(), client, ids, Math.min(qos, publication.qos())));
        });
        return copies;
    }

    /** Returns the expected copies of all these publications, in the order of the publications. */
    public List<Expected> expect(Collection<Published> publications) {
        return publications.stream().flatMap(p -> expect(p).stream()).toList();
    }

    private Predicate<Published> matcher(NeighborhoodDescriptor descriptor) {
        Set<String> entities = resolve(descriptor);
        Predicate<Published> isMember = p -> p.entity() != null && entities.contains(p.entity());
        Stage stage = descriptor.movingStage().orElse(null);
        if (stage == null) {
            return isMember;
        }
        List<Geometry> references = references(stage, stages(descriptor));
        return p -> (stage.categories().isEmpty() || isMember.test(p))
                && p.location() != null
                && holds(stage.match(), stage.where(), point(p.location()), references);
    }

    private static Geometry point(Location location) {
        return new GeometryFactory().createPoint(new Coordinate(location.lon(), location.lat()));
    }

    private List<Set<String>> stages(NeighborhoodDescriptor descriptor) {
        List<Set<String>> results = new ArrayList<>();
        for (Stage stage : descriptor.stages()) {
            results.add(resolve(stage, results));
        }
        return results;
    }

    /**
     * Returns the ids of the entities in a neighborhood. A moving stage contributes all its candidates, because their
     * locations are tested only when they publish.
     */
    public SortedSet<String> resolve(NeighborhoodDescriptor descriptor) {
        List<Set<String>> results = stages(descriptor);
        SortedSet<String> selected = new TreeSet<>();
        descriptor.select().forEach(index -> selected.addAll(results.get(index)));
        return selected;
    }

    private static Set<String> referenceIds(Stage stage, List<Set<String>> earlier) {
        Set<String> ids = new HashSet<>();
        stage.named().forEach(id -> ids.add(id.value()));
        stage.from().forEach(index -> ids.addAll(earlier.get(index)));
        return ids;
    }

    private List<Geometry> references(Stage stage, List<Set<String>> earlier) {
        List<Geometry> references = new ArrayList<>();
        for (Reference reference : stage.references()) {
            if (reference instanceof Reference.ToGeometry geometry) {
                references.add(geometryOf(geometry));
            }
        }
        referenceIds(stage, earlier).forEach(id -> references.add(known(id).geometry()));
        return references;
    }

    private Set<String> resolve(Stage stage, List<Set<String>> earlier) {
        Set<String> referenceIds = referenceIds(stage, earlier);
        List<Geometry> references = references(stage, earlier);

        Set<String> result = new HashSet<>();
        for (PhysicalEntity candidate : world.values()) {
            String id = candidate.id().value();
            if (!referenceIds.contains(id)
                    && isOneOf(candidate, stage.categories())
                    && (stage.filter() == null || passes(candidate, stage.filter()))
                    && (stage.moving()
                            || !stage.isSpatial()
                            || holds(stage.match(), stage.where(), candidate.geometry(), references))) {
                result.add(id);
            }
        }
        return result;
    }

    private static boolean holds(Quantifier match, Condition where, Geometry candidate, List<Geometry> references) {
        int yes = 0;
        for (Geometry reference : references) {
            if (Relations.holds(where, candidate, reference)) {
                yes++;
            }
        }
        return switch (match) {
            case ANY -> yes > 0;
            case ALL -> yes > 0 && yes == references.size();
            case NONE -> yes == 0 && !references.stream().allMatch(Geometry::isEmpty);
        };
    }

    /**
     * Evaluates a stage filter of the form {@code properties.name == 'value'}. No other form is supported, because the
     * oracle does not use the product's CEL code.
     */
    private static boolean passes(PhysicalEntity entity, String filter) {
        Matcher comparison = PROPERTY_EQUALS.matcher(filter);
        if (!comparison.matches()) {
            throw new IllegalArgumentException("expected properties.name == 'value', found " + filter);
        }
        return comparison.group(2).equals(entity.properties().values().get(comparison.group(1)));
    }

    private static boolean isOneOf(PhysicalEntity entity, List<Category> wanted) {
        for (Category has : entity.categories()) {
            for (Category wants : wanted) {
                if ((has.path() + "/").startsWith(wants.path() + "/")) {
                    return true;
                }
            }
        }
        return false;
    }

    private PhysicalEntity known(String id) {
        PhysicalEntity entity = world.get(id);
        if (entity == null) {
            throw new IllegalArgumentException("no entity " + id + " in the world");
        }
        return entity;
    }

    private static Geometry geometryOf(Reference.ToGeometry reference) {
        try {
            return new WKTReader().read(reference.wkt());
        } catch (ParseException e) {
            throw new IllegalArgumentException("not WKT: " + reference.wkt(), e);
        }
    }

    /** A subscription with the test of whether a publication is in its neighborhood. */
    private record Active(Subscribed subscription, Predicate<Published> neighborhood) {
        boolean matches(Published p) {
            return !(subscription.noLocal() && subscription.client().equals(p.publisher()))
                    && neighborhood.test(p)
                    && covers(subscription.geofence(), p.location())
                    && Topics.matches(subscription.topicFilter(), p.topic());
        }
    }
}
