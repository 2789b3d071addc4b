package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.filter.ContentFilter;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.geofence.StageArea;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a subscription demands of a publication besides its topic filter: all of neighborhood (spaPS), geofence
 * (GeoBroker) and content filter that it has. Routers select candidates by {@link #neighborhood}; the edge makes the
 * exact tests. {@link ConstraintParser} makes one from a SUBSCRIBE, and {@link SubscriptionCodec} stores it. Immutable.
 *
 * @param id by which the client knows it; it may have one subscription for each on a topic filter. Null only in
 *     {@link #NONE}
 * @param neighborhood of the edge's interest: that of the descriptor, else the region of the geofence, else {@code *}
 * @param descriptor canonical; empty if there is none
 */
public record Constraint(@Nullable Name id, NeighborhoodId neighborhood, String descriptor, AtEdge atEdge) {

    /** What only the edge tests; see the accessors of the constraint. */
    public record AtEdge(
            @Nullable Geofence geofence,
            @Nullable ContentFilter contentFilter,
            @Nullable Detection detection,
            @Nullable NeighborhoodId moving,
            String digest) {}

    /** The constraint of a plain MQTT subscription. */
    public static final Constraint NONE =
            new Constraint(null, NeighborhoodId.EVERYWHERE, "", new AtEdge(null, null, null, null, ""));

    private static final int CIRCLE_BYTES = 2_000;
    private static final int REFERENCE_BYTES = 500;
    private static final int POSITION_BYTES = 200;
    private static final int CHARACTER_BYTES = 100;

    /**
     * @param value of the kind {@code TOPIC}: the prefix as subscribed, {@code hereabouts/in/<name>}, which for events
     *     has one more level, an event or {@code +}, unless a {@code #} stands for that level too
     * @param kind where deliveries have it
     */
    public record Name(String value, NameKind kind) {}

    /** Nothing but a neighborhood. */
    public static Constraint of(String id, NeighborhoodId neighborhood, String descriptor) {
        return of(new Name(id, NameKind.NEIGHBORHOOD_ID), neighborhood, descriptor, null, null, null);
    }

    /** @param id null for a name that depends on nothing but what it demands */
    public static Constraint of(
            @Nullable Name id,
            NeighborhoodId neighborhood,
            String descriptor,
            @Nullable Geofence geofence,
            @Nullable ContentFilter filter,
            @Nullable Detection detection) {
        NeighborhoodId moving =
                NeighborhoodDescriptor.isMoving(descriptor) ? NeighborhoodId.ofCanonical(descriptor) : null;
        String digest = geofence == null && filter == null && detection == null
                ? Objects.toString(moving, "")
                : NeighborhoodId.ofCanonical(descriptor + "\0" + (geofence == null ? "" : GeofenceCodec.write(geofence))
                                + "\0" + (filter == null ? "" : filter.expression())
                                + (detection == null ? "" : "\0" + detection.canonicalText()))
                        .value();
        NameKind kind = descriptor.isEmpty() ? NameKind.GEOFENCE_ID : NameKind.NEIGHBORHOOD_ID;
        Name name = id == null ? new Name(digest.isEmpty() ? neighborhood.value() : digest, kind) : id;
        return new Constraint(name, neighborhood, descriptor, new AtEdge(geofence, filter, detection, moving, digest));
    }

    public @Nullable Geofence geofence() {
        return atEdge.geofence;
    }

    public @Nullable ContentFilter contentFilter() {
        return atEdge.contentFilter;
    }

    /** Null unless it gets only the publications that cause events. */
    public @Nullable Detection detection() {
        return atEdge.detection;
    }

    /** The descriptor's id if it has a moving stage. Without categories there, it is routed by a region. */
    public @Nullable NeighborhoodId moving() {
        return atEdge.moving;
    }

    /** Of all that it demands; empty if routers decide that alone. */
    public String digest() {
        return atEdge.digest;
    }

    public Optional<String> name() {
        return id == null ? Optional.empty() : Optional.of(id.value());
    }

    /** What it demands, as the user properties of a SUBSCRIBE in canonical form, without their prefix. */
    public Map<String, String> properties() {
        UserPropertyNames names = UserPropertyNames.DEFAULT;
        Geofence geofence = geofence();
        ContentFilter contentFilter = contentFilter();
        Detection detection = detection();
        Map<String, String> properties = new LinkedHashMap<>();
        if (!descriptor.isEmpty()) {
            properties.put(names.neighborhood(), descriptor);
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

    /** Whether it was subscribed by a prefix of the topic filter, which its copies have before their topic names. */
    public boolean isByTopic() {
        return id != null && id.kind() == NameKind.TOPIC;
    }

    /**
     * Whether it can find out where publishers are, and so needs the grant for geofences. Without one, exits can do
     * that by a wide hysteresis or a content filter.
     */
    public boolean revealsLocations() {
        return geofence() != null || testsFixesOutside();
    }

    /** Whether its events depend on the distance or the content of fixes that are outside its area. */
    public boolean testsFixesOutside() {
        Detection events = detection();
        return events != null && (contentFilter() != null || events.hysteresis() > Detection.DEFAULT_HYSTERESIS);
    }

    /** Whether it tests the location of a publication, by a geofence or a moving stage. */
    public boolean isFenced() {
        return geofence() != null || moving() != null;
    }

    /** The neighborhood that its status is about: that of its descriptor, if it has one. */
    public NeighborhoodId described() {
        return moving() == null ? neighborhood : moving();
    }

    /** The descriptor of {@link #neighborhood}. */
    String routedDescriptor() {
        return neighborhood.hasMembers() ? descriptor : "";
    }

    /** The neighborhoods whose areas the resolver has to send, with their descriptors. */
    Map<NeighborhoodId, String> resolvedAreas() {
        if (geofence() instanceof Geofence.OfEntity of) {
            return moving() == null
                    ? Map.of(of.id(), of.canonicalText())
                    : Map.of(of.id(), of.canonicalText(), moving(), descriptor);
        }
        return moving() == null ? Map.of() : Map.of(moving(), descriptor);
    }

    /** Whether both demand the same, in whatever region. */
    public boolean demandsSame(Constraint other) {
        return digest().equals(other.digest()) && (!digest().isEmpty() || neighborhood.equals(other.neighborhood));
    }

    /** Whether its area moves or changes. */
    boolean follows() {
        return moving() != null || (geofence() != null && !(geofence() instanceof Area));
    }

    /** The same under another name. */
    public Constraint named(Name other) {
        return new Constraint(other, neighborhood, descriptor, atEdge);
    }

    /** What takes the place of one {@linkplain #isByTopic by topic} while that cannot be served: it matches nothing. */
    Constraint suspended() {
        return of(id, Region.NOWHERE.id(), "", null, null, null);
    }

    public boolean isSuspended() {
        return isByTopic() && digest().isEmpty() && descriptor.isEmpty();
    }

    /** The same, routed by another region. */
    Constraint in(NeighborhoodId region) {
        return new Constraint(id, region, descriptor, atEdge);
    }

    /** About how much memory geofence and content filter take. */
    long bytes() {
        return bytes(geofence())
                + (contentFilter() == null
                        ? 0
                        : (long) CHARACTER_BYTES * contentFilter().expression().length());
    }

    static long bytes(@Nullable Geofence fence) {
        if (fence instanceof StageArea stage) {
            return stage.references().stream()
                    .mapToLong(each -> REFERENCE_BYTES + (long) POSITION_BYTES * each.getNumPoints())
                    .sum();
        }
        return fence instanceof Polygons polygons
                ? (long) POSITION_BYTES * polygons.geometry().getNumPoints()
                : fence == null ? 0 : CIRCLE_BYTES;
    }
}
