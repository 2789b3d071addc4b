package io.hereabouts.schemas.subscription;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The conditions that a subscription sets on publications in addition to its topic filter: a neighborhood (from spaPS),
 * a geofence (from GeoBroker) and a content filter, in any combination. Routers preselect publications by
 * {@link #neighborhood}, and the edge tests the remaining conditions. {@link ConstraintParser} reads a constraint from
 * a SUBSCRIBE. Immutable.
 */
public sealed interface Constraint {

    /**
     * The name by which a client refers to a constraint. A client can have one subscription for each combination of
     * name and topic filter.
     *
     * @param value the name. For the kind {@code TOPIC}, it is the prefix {@code hereabouts/in/<name>} of the
     *     subscribed topic filter. In a subscription to events, this prefix also includes the next level, which is an
     *     event or {@code +}, unless a {@code #} covers that level.
     * @param kind how a delivered message carries the name: in a user property, or as a prefix of its topic name
     */
    record Name(String value, NameKind kind) {}

    /** The constraint of a plain MQTT subscription, which sets no condition. */
    record Plain() implements Constraint {
        @Override
        public NeighborhoodId neighborhood() {
            return NeighborhoodId.EVERYWHERE;
        }
    }

    /** A constraint that has a name. Every constraint except {@link Plain} has one. */
    sealed interface Named extends Constraint {
        Name id();
    }

    /**
     * A constraint whose only condition is that the entity is in a neighborhood. Routers test that without the edge.
     */
    record InNeighborhood(
            Name id,
            NeighborhoodId neighborhood,
            String descriptor,
            @Nullable NeighborhoodId unmarked) implements Named {}

    /**
     * A constraint with at least one condition that only the edge can test: a geofence, a moving stage, a content
     * filter or the detection of events.
     *
     * @param digest a hash of all conditions. It depends neither on the name nor on the region.
     * @param areaName a readable name of the area if the subscription detects events; otherwise empty
     */
    record TestedAtEdge(
            Name id,
            NeighborhoodId neighborhood,
            String descriptor,
            @Nullable Geofence geofence,
            @Nullable ContentFilter contentFilter,
            @Nullable Detection detection,
            @Nullable NeighborhoodId moving,
            String digest,
            String areaName,
            @Nullable NeighborhoodId unmarked)
            implements Named {

        @Override
        public String nameInEvents() {
            return id.value().equals(digest) ? areaName : id.value();
        }

        TestedAtEdge with(Name name, NeighborhoodId routedBy) {
            return new TestedAtEdge(
                    name, routedBy, descriptor, geofence, contentFilter, detection, moving, digest, areaName, unmarked);
        }
    }

    /**
     * A constraint that matches nothing. It replaces the constraint of a named subscription while
     * that subscription cannot be served.
     */
    record Suspended(Name id) implements Named {
        @Override
        public NeighborhoodId neighborhood() {
            return Region.NOWHERE.id();
        }
    }

    /** Creates a constraint for a neighborhood, without a geofence or a content filter. */
    static Constraint of(String id, NeighborhoodId neighborhood, String descriptor) {
        return of(new Name(id, NameKind.NEIGHBORHOOD_ID), neighborhood, descriptor, null, null, null);
    }

    /**
     * Creates a constraint of the type that fits the given conditions.
     *
     * @param id null to derive the name from a hash of the conditions
     * @param neighborhood the neighborhood or region by which routers select publications
     * @param resolved the {@link #resolvedDescriptor}; empty if there is no neighborhood
     */
    static Named of(
            @Nullable Name id,
            NeighborhoodId neighborhood,
            String resolved,
            @Nullable Geofence geofence,
            @Nullable ContentFilter filter,
            @Nullable Detection detection) {
        String descriptor = MovingReferences.unmark(resolved);
        NeighborhoodId unmarked = MovingReferences.isMarked(resolved) ? NeighborhoodId.ofCanonical(descriptor) : null;
        NeighborhoodId moving =
                NeighborhoodDescriptor.isMoving(descriptor) ? NeighborhoodId.ofCanonical(resolved) : null;
        NeighborhoodId digest = geofence == null && filter == null && detection == null
                ? (moving == null || unmarked == null ? moving : unmarked)
                : NeighborhoodId.ofCanonical(descriptor + "\0" + (geofence == null ? "" : GeofenceCodec.write(geofence))
                        + "\0" + (filter == null ? "" : filter.expression())
                        + (detection == null ? "" : "\0" + detection.canonicalText()));
        NameKind kind = descriptor.isEmpty() ? NameKind.GEOFENCE_ID : NameKind.NEIGHBORHOOD_ID;
        Name name = id == null
                ? new Name(Objects.requireNonNullElse(digest, neighborhood).value(), kind)
                : id;
        if (digest != null) {
            String areaName = detection == null ? "" : AreaName.of(geofence, descriptor);
            return new TestedAtEdge(
                    name,
                    neighborhood,
                    descriptor,
                    geofence,
                    filter,
                    detection,
                    moving,
                    digest.value(),
                    areaName,
                    unmarked);
        }
        return neighborhood.equals(Region.NOWHERE.id())
                ? new Suspended(name)
                : new InNeighborhood(name, neighborhood, descriptor, unmarked);
    }

    /**
     * Returns the id by which routers select publications for this constraint. That is the descriptor's neighborhood if
     * there is one, otherwise the region of the geofence, and otherwise {@code *} for all publications.
     */
    NeighborhoodId neighborhood();

    /** Returns the neighborhood descriptor in canonical form; empty if there is none. */
    default String descriptor() {
        return "";
    }

    /**
     * Returns the id of the {@link #descriptor} if the constraint follows the descriptor's {@link MovingReferences},
     * otherwise null. The constraint's other neighborhood ids are then those of the marked descriptor.
     */
    default @Nullable NeighborhoodId unmarked() {
        return null;
    }

    default boolean followsReferences() {
        return unmarked() != null;
    }

    /** Returns the text from which a resolver computes the neighborhood: the descriptor, marked if necessary. */
    default String resolvedDescriptor() {
        return followsReferences() ? MovingReferences.mark(descriptor()) : descriptor();
    }

    /**
     * Returns a constraint with the same name and conditions that follows the moving references of its descriptor. The
     * constraint must have a descriptor.
     */
    default Constraint followingReferences() {
        NeighborhoodId marked = NeighborhoodId.ofCanonical(MovingReferences.mark(descriptor()));
        NeighborhoodId routedBy = neighborhood().hasMembers() ? marked : neighborhood();
        return this instanceof TestedAtEdge tested
                ? new TestedAtEdge(
                        tested.id(),
                        routedBy,
                        descriptor(),
                        geofence(),
                        contentFilter(),
                        detection(),
                        moving() == null ? null : marked,
                        tested.digest(),
                        tested.areaName(),
                        granted())
                : new InNeighborhood(((Named) this).id(), routedBy, descriptor(), granted());
    }

    /** Returns whether the messages that pass the constraint can reveal where a moving entity is. */
    default boolean followsPosition() {
        return followsReferences() || geofence() instanceof Geofence.AroundEntity;
    }

    /** Returns why the constraint cannot belong to a shared subscription; empty if it can. */
    default Optional<String> whyNotShareable() {
        if (geofence() instanceof Geofence.Around) {
            return Optional.of("AROUND follows one client, and cannot be shared");
        }
        // A client that joined the group by its internal name would find the entity from the messages that it misses.
        return geofence() instanceof Geofence.AroundEntity && !descriptor().isEmpty()
                ? Optional.of("AROUND with an entity can be shared only without a neighborhood")
                : Optional.empty();
    }

    default @Nullable Geofence geofence() {
        return null;
    }

    default @Nullable ContentFilter contentFilter() {
        return null;
    }

    /** Returns the events that the subscription asks for; null if it receives every matching publication instead. */
    default @Nullable Detection detection() {
        return null;
    }

    /**
     * Returns the id of the descriptor if it has a moving stage, otherwise null. This id differs from
     * {@link #neighborhood} if the moving stage has no categories, because routers then select by a region.
     */
    default @Nullable NeighborhoodId moving() {
        return null;
    }

    /**
     * Returns the name that the user property {@code detect} carries: the name that the client chose, or else a
     * readable name of the area. The default name of the subscription itself is a hash, because it must be unique.
     */
    default String nameInEvents() {
        return name().orElseThrow();
    }

    default Optional<String> name() {
        return this instanceof Named named ? Optional.of(named.id().value()) : Optional.empty();
    }

    /** Returns the conditions as the user properties of a SUBSCRIBE, in canonical form and with the default names. */
    default Map<String, String> properties() {
        UserPropertyNames names = UserPropertyNames.DEFAULT;
        Geofence geofence = geofence();
        ContentFilter contentFilter = contentFilter();
        Detection detection = detection();
        Map<String, String> properties = new LinkedHashMap<>();
        if (!descriptor().isEmpty()) {
            properties.put(names.neighborhood(), descriptor());
        }
        if (geofence != null) {
            properties.put(names.geofence(), GeofenceCodec.write(geofence));
        }
        if (contentFilter != null) {
            properties.put(names.contentFilter(), contentFilter.expression());
        }
        if (detection != null) {
            properties.put(names.detect(), detection.words());
            properties.put(names.hysteresis(), Decimals.format(detection.hysteresis()));
            detection.maxSpeedText().ifPresent(text -> properties.put(names.maxSpeed(), text));
            if (detection.events().contains(Event.DWELL)) {
                properties.put(names.dwell(), Decimals.format(detection.dwell()));
            }
        }
        return properties;
    }

    /**
     * Returns whether this is a named subscription, which the client has selected by a topic
     * prefix. The messages that the client receives have the same prefix.
     */
    default boolean isByTopic() {
        return this instanceof Named named && named.id().kind() == NameKind.TOPIC;
    }

    default boolean isSuspended() {
        return this instanceof Suspended;
    }

    /** Returns whether the subscriber can learn where publishers are, and therefore needs the grant for geofences. */
    default boolean revealsLocations() {
        return geofence() != null || testsFixesOutside();
    }

    /**
     * Returns whether the subscription's events reveal something about fixes (position reports) outside its area. A
     * content filter reveals their content. A hysteresis above the default, or a chosen speed, reveals their distance.
     */
    default boolean testsFixesOutside() {
        Detection events = detection();
        return events != null
                && (contentFilter() != null
                        || events.hysteresis() > Detection.DEFAULT_HYSTERESIS
                        || (events.maxSpeed() != Detection.UNSET && Double.isFinite(events.maxSpeed())));
    }

    /** Returns whether the constraint tests the location of a publication, by a geofence or a moving stage. */
    default boolean isFenced() {
        return geofence() != null || moving() != null;
    }

    /**
     * Returns the id of the neighborhood whose status messages the subscriber receives. Without a descriptor, a
     * geofence around an entity has a status too, which says whether the entity has a position.
     */
    default NeighborhoodId described() {
        return descriptor().isEmpty() && geofence() instanceof Geofence.AroundEntity around
                ? around.id()
                : Objects.requireNonNullElse(moving(), neighborhood());
    }

    /** Returns the id by which a grant in the security file names the {@linkplain #described neighborhood}. */
    default NeighborhoodId granted() {
        return Objects.requireNonNullElse(unmarked(), described());
    }

    /**
     * Returns the descriptor from which a resolver computes {@link #neighborhood}. Returns the empty string for a
     * region and for {@code *}, which need no resolving.
     */
    default String routedDescriptor() {
        return neighborhood().hasMembers() ? resolvedDescriptor() : "";
    }

    /**
     * Returns the ids and descriptors of the areas that the edge must obtain from a resolver: the area of a
     * geofence that names an entity, and the area of a moving stage.
     */
    default Map<NeighborhoodId, String> resolvedAreas() {
        if (geofence() instanceof Geofence.Resolved of) {
            return moving() == null
                    ? Map.of(of.id(), of.canonicalText())
                    : Map.of(of.id(), of.canonicalText(), moving(), resolvedDescriptor());
        }
        return moving() == null ? Map.of() : Map.of(moving(), resolvedDescriptor());
    }

    /** Returns whether both constraints set the same conditions, even if their names or regions differ. */
    default boolean demandsSame(Constraint other) {
        if (this instanceof TestedAtEdge tested) {
            return other instanceof TestedAtEdge otherTested && tested.digest().equals(otherTested.digest());
        }
        return !(other instanceof TestedAtEdge) && granted().equals(other.granted());
    }

    /**
     * Returns whether the constraint's area moves with the subscriber or an entity, or changes with the world model.
     */
    default boolean hasChangingArea() {
        return moving() != null || (geofence() != null && !(geofence() instanceof Area));
    }

    /** Returns a constraint with the same conditions and another name. */
    default Constraint named(Name other) {
        return this instanceof TestedAtEdge tested
                ? tested.with(other, neighborhood())
                : of(other, neighborhood(), resolvedDescriptor(), null, null, null);
    }
}
