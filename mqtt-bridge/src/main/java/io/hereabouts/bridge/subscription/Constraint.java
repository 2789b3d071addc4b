package io.hereabouts.bridge.subscription;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a subscription demands of a publication besides its topic filter: a neighborhood (spaPS), a geofence (GeoBroker)
 * and a content filter, in any combination. Routers select candidates by {@link #neighborhood}, and the edge makes the
 * remaining tests. {@link ConstraintParser} reads a constraint from a SUBSCRIBE. Immutable.
 */
public sealed interface Constraint {

    /**
     * The name by which a client knows a constraint. A client has one subscription for each name and topic filter.
     *
     * @param value for the kind {@code TOPIC}, the prefix {@code hereabouts/in/<name>} as it was subscribed. For events
     *     the prefix has one more level, an event or {@code +}, unless a {@code #} covers that level.
     * @param kind whether deliveries carry the name in a user property, or before their topic name
     */
    record Name(String value, NameKind kind) {}

    /** The constraint of a plain MQTT subscription, which demands nothing. */
    record Plain() implements Constraint {
        @Override
        public NeighborhoodId neighborhood() {
            return NeighborhoodId.EVERYWHERE;
        }
    }

    /** Any constraint except {@link Plain}. */
    sealed interface Named extends Constraint {
        Name id();
    }

    /** Demands only that the entity is in a neighborhood, which routers decide alone. */
    record InNeighborhood(Name id, NeighborhoodId neighborhood, String descriptor) implements Named {}

    /**
     * Demands at least one thing that only the edge can test.
     *
     * @param digest a hash of all demands, which does not depend on the name or on the region
     */
    record TestedAtEdge(
            Name id,
            NeighborhoodId neighborhood,
            String descriptor,
            @Nullable Geofence geofence,
            @Nullable ContentFilter contentFilter,
            @Nullable Detection detection,
            @Nullable NeighborhoodId moving,
            String digest)
            implements Named {

        TestedAtEdge with(Name name, NeighborhoodId routedBy) {
            return new TestedAtEdge(name, routedBy, descriptor, geofence, contentFilter, detection, moving, digest);
        }
    }

    /** Matches nothing. It stands in for a subscription from the devices file that cannot be served at present. */
    record Suspended(Name id) implements Named {
        @Override
        public NeighborhoodId neighborhood() {
            return Region.NOWHERE.id();
        }
    }

    /** Creates a constraint that demands only a neighborhood. */
    static Constraint of(String id, NeighborhoodId neighborhood, String descriptor) {
        return of(new Name(id, NameKind.NEIGHBORHOOD_ID), neighborhood, descriptor, null, null, null);
    }

    /**
     * Creates the kind of constraint that these demands need.
     *
     * @param id null to derive the name from the demands
     * @param descriptor in canonical form; empty if there is none
     */
    static Named of(
            @Nullable Name id,
            NeighborhoodId neighborhood,
            String descriptor,
            @Nullable Geofence geofence,
            @Nullable ContentFilter filter,
            @Nullable Detection detection) {
        NeighborhoodId moving =
                NeighborhoodDescriptor.isMoving(descriptor) ? NeighborhoodId.ofCanonical(descriptor) : null;
        NeighborhoodId digest = geofence == null && filter == null && detection == null
                ? moving
                : NeighborhoodId.ofCanonical(descriptor + "\0" + (geofence == null ? "" : GeofenceCodec.write(geofence))
                        + "\0" + (filter == null ? "" : filter.expression())
                        + (detection == null ? "" : "\0" + detection.canonicalText()));
        NameKind kind = descriptor.isEmpty() ? NameKind.GEOFENCE_ID : NameKind.NEIGHBORHOOD_ID;
        Name name = id == null
                ? new Name(Objects.requireNonNullElse(digest, neighborhood).value(), kind)
                : id;
        if (digest != null) {
            return new TestedAtEdge(
                    name, neighborhood, descriptor, geofence, filter, detection, moving, digest.value());
        }
        return neighborhood.equals(Region.NOWHERE.id())
                ? new Suspended(name)
                : new InNeighborhood(name, neighborhood, descriptor);
    }

    /** What routers select by: the neighborhood of the descriptor, else the region of the geofence, else {@code *}. */
    NeighborhoodId neighborhood();

    /** The neighborhood descriptor in canonical form; empty if there is none. */
    default String descriptor() {
        return "";
    }

    default @Nullable Geofence geofence() {
        return null;
    }

    default @Nullable ContentFilter contentFilter() {
        return null;
    }

    /** The events that the subscription asks for; null if it receives every matching publication. */
    default @Nullable Detection detection() {
        return null;
    }

    /** The id of the descriptor if that has a moving stage. A moving stage without categories is routed by a region. */
    default @Nullable NeighborhoodId moving() {
        return null;
    }

    default Optional<String> name() {
        return this instanceof Named named ? Optional.of(named.id().value()) : Optional.empty();
    }

    /** Returns the demands as the user properties of a SUBSCRIBE, in canonical form and without a property prefix. */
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
            if (detection.events().contains(Event.DWELL)) {
                properties.put(names.dwell(), Decimals.format(detection.dwell()));
            }
        }
        return properties;
    }

    /** Whether the client has subscribed by a topic prefix from the devices file, which its copies then carry too. */
    default boolean isByTopic() {
        return this instanceof Named named && named.id().kind() == NameKind.TOPIC;
    }

    default boolean isSuspended() {
        return this instanceof Suspended;
    }

    /** Whether a subscriber can learn where publishers are, and therefore needs the grant for geofences. */
    default boolean revealsLocations() {
        return geofence() != null || testsFixesOutside();
    }

    /** Whether events depend on the distance or the content of fixes outside the area. */
    default boolean testsFixesOutside() {
        Detection events = detection();
        return events != null && (contentFilter() != null || events.hysteresis() > Detection.DEFAULT_HYSTERESIS);
    }

    /** Whether the location of a publication is tested, by a geofence or a moving stage. */
    default boolean isFenced() {
        return geofence() != null || moving() != null;
    }

    /** The neighborhood whose status the subscriber receives. */
    default NeighborhoodId described() {
        return Objects.requireNonNullElse(moving(), neighborhood());
    }

    /** The descriptor that a resolver needs for {@link #neighborhood}; empty for a region and for {@code *}. */
    default String routedDescriptor() {
        return neighborhood().hasMembers() ? descriptor() : "";
    }

    /** The neighborhoods whose areas a resolver has to send to the edge, with their descriptors. */
    default Map<NeighborhoodId, String> resolvedAreas() {
        if (geofence() instanceof Geofence.OfEntity of) {
            return moving() == null
                    ? Map.of(of.id(), of.canonicalText())
                    : Map.of(of.id(), of.canonicalText(), moving(), descriptor());
        }
        return moving() == null ? Map.of() : Map.of(moving(), descriptor());
    }

    /** Whether both constraints demand the same, whatever their names and regions are. */
    default boolean demandsSame(Constraint other) {
        if (this instanceof TestedAtEdge tested) {
            return other instanceof TestedAtEdge otherTested && tested.digest().equals(otherTested.digest());
        }
        return !(other instanceof TestedAtEdge) && neighborhood().equals(other.neighborhood());
    }

    /** Whether the area moves with the subscriber, or changes with the world model. */
    default boolean hasChangingArea() {
        return moving() != null || (geofence() != null && !(geofence() instanceof Area));
    }

    /** Returns the same demands under another name. */
    default Constraint named(Name other) {
        return this instanceof TestedAtEdge tested
                ? tested.with(other, neighborhood())
                : of(other, neighborhood(), descriptor(), null, null, null);
    }
}
