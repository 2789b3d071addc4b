package io.hereabouts.schemas.subscription;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a {@link Constraint} from the user properties of a SUBSCRIBE. The constraint applies to all topic filters of
 * that packet. Thread-safe.
 */
public final class ConstraintParser {

    /** The result of parsing: either {@link Valid} or {@link Invalid}. */
    public sealed interface Result {}

    /**
     * The result for valid user properties.
     *
     * @param descriptor the parsed neighborhood, which the client's ACL must allow; empty without a neighborhood
     */
    public record Valid(Constraint constraint, Optional<NeighborhoodDescriptor> descriptor) implements Result {

        /** Returns a result with another neighborhood, and with the same name and other conditions. */
        public Valid withDescriptor(NeighborhoodDescriptor other) {
            return inNeighborhood(
                    ((Constraint.Named) constraint).id(),
                    other,
                    constraint.geofence(),
                    constraint.contentFilter(),
                    constraint.detection());
        }
    }

    /**
     * The result for invalid user properties, which makes the edge refuse the SUBSCRIBE.
     *
     * @param reason the value of the tag {@code reason} in the counter of refusals
     * @param text the reason string of the SUBACK
     * @param property the name of the user property whose value is invalid; null if the text does not blame one value
     */
    public record Invalid(
            String reason,
            ReasonCode code,
            String text,
            @Nullable String property) implements Result {
        public Invalid(String reason, ReasonCode code, String text) {
            this(reason, code, text, null);
        }

        public Invalid(String reason, String text) {
            this(reason, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, text);
        }

        static Invalid value(String reason, String property, @Nullable String problem) {
            return new Invalid(reason, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, property + ": " + problem, property);
        }
    }

    /** The maximum length of the name of a subscription to events, because every event carries that name. */
    static final int MAX_EVENT_NAME = 256;

    private final DescriptorParser descriptors;
    private final UserPropertyNames names;
    private final List<String> conditionProperties;

    public ConstraintParser(DescriptorLimits limits, UserPropertyNames names) {
        this.descriptors = new DescriptorParser(limits);
        this.names = names;
        this.conditionProperties = List.of(
                names.neighborhood(),
                names.geofence(),
                names.contentFilter(),
                names.detect(),
                names.dwell(),
                names.hysteresis(),
                names.maxSpeed());
    }

    /**
     * Parses the user properties of a SUBSCRIBE.
     *
     * @param properties returns all values of the user property with a given name, in the order of the packet
     */
    public Result parse(Function<String, List<String>> properties) {
        for (String name : conditionProperties) {
            int count = properties.apply(name).size();
            if (count > 1) {
                return new Invalid(
                        name.equals(names.neighborhood()) ? "second_neighborhood" : "repeated_property",
                        name + ": expected one, found " + count);
            }
        }
        List<String> geofenceIds = properties.apply(names.geofenceId());
        List<String> ids = Stream.concat(properties.apply(names.neighborhoodId()).stream(), geofenceIds.stream())
                .toList();
        String idProperty = geofenceIds.isEmpty() ? names.neighborhoodId() : names.geofenceId();
        if (ids.size() > 1) {
            String both =
                    geofenceIds.size() < ids.size() && !geofenceIds.isEmpty() ? " or " + names.neighborhoodId() : "";
            return new Invalid("second_neighborhood_id", idProperty + both + ": expected one, found " + ids.size());
        }
        if (ids.contains("")) {
            return new Invalid("empty_neighborhood_id", idProperty + ": is empty");
        }
        Function<String, Optional<String>> only =
                name -> properties.apply(name).stream().findFirst();
        if (conditionProperties.stream().map(only).allMatch(Optional::isEmpty)) {
            return ids.isEmpty()
                    ? new Valid(new Constraint.Plain(), Optional.empty())
                    : new Invalid(
                            "no_neighborhood",
                            idProperty + ": given without " + names.neighborhood() + ", " + names.geofence() + " or "
                                    + names.contentFilter());
        }
        NameKind kind = geofenceIds.isEmpty() ? NameKind.NEIGHBORHOOD_ID : NameKind.GEOFENCE_ID;
        Result result = parse(ids.isEmpty() ? null : new Constraint.Name(ids.get(0), kind), only);
        return result instanceof Valid valid && valid.constraint.detection() != null ? checkDetection(valid) : result;
    }

    private Result checkDetection(Valid valid) {
        if (!valid.constraint.isFenced()) {
            return Invalid.value(
                    "detect", names.detect(), "needs " + names.geofence() + ", or a neighborhood with a moving stage");
        }
        return valid.constraint.name().orElseThrow().length() > MAX_EVENT_NAME
                ? Invalid.value(
                        "detect",
                        names.detect(),
                        "the subscription's name is longer than " + MAX_EVENT_NAME + " characters")
                : valid;
    }

    private Result parse(Constraint.@Nullable Name id, Function<String, Optional<String>> property) {
        Geofence geofence;
        ContentFilter filter;
        Detection detection;
        try {
            detection = Detection.parse(
                            property.apply(names.detect()),
                            property.apply(names.dwell()),
                            property.apply(names.hysteresis()),
                            property.apply(names.maxSpeed()))
                    .orElse(null);
        } catch (Detection.InvalidDetectionException e) {
            return Invalid.value("detect", names.prefix() + e.property, e.problem);
        }
        try {
            geofence = property.apply(names.geofence())
                    .map(GeofenceCodec::readSent)
                    .orElse(null);
        } catch (IllegalArgumentException e) {
            return Invalid.value("geofence", names.geofence(), e.getMessage());
        }
        try {
            filter = property.apply(names.contentFilter())
                    .map(ContentFilter::compile)
                    .orElse(null);
        } catch (IllegalArgumentException e) {
            return Invalid.value("content_filter", names.contentFilter(), e.getMessage());
        }
        Optional<String> text = property.apply(names.neighborhood());
        if (text.isEmpty()) {
            // A subscription to events uses the region of the whole Earth, because the fix that causes an exit event
            // can be anywhere.
            NeighborhoodId region = detection == null ? regionOf(geofence) : Region.EARTH.id();
            return new Valid(Constraint.of(id, region, "", geofence, filter, detection), Optional.empty());
        }
        try {
            return inNeighborhood(id, descriptors.parse(text.get()), geofence, filter, detection);
        } catch (InvalidDescriptorException e) {
            return Invalid.value("descriptor", names.neighborhood(), e.getMessage());
        }
    }

    private static Valid inNeighborhood(
            Constraint.@Nullable Name id,
            NeighborhoodDescriptor descriptor,
            @Nullable Geofence geofence,
            @Nullable ContentFilter filter,
            @Nullable Detection detection) {
        NeighborhoodId routedBy = descriptor.takesAnyEntity() ? Region.EARTH.id() : descriptor.id();
        return new Valid(
                Constraint.of(id, routedBy, descriptor.canonicalText(), geofence, filter, detection),
                Optional.of(descriptor));
    }

    /**
     * Returns the region by which routers select publications for a geofence; {@code *} if there is no geofence. A
     * geofence whose area can change starts with the whole Earth, and is narrowed to a region later. A shared
     * subscription keeps the whole Earth, because its group must have the same region on all edges.
     */
    private static NeighborhoodId regionOf(@Nullable Geofence geofence) {
        if (geofence == null) {
            return NeighborhoodId.EVERYWHERE;
        }
        return (geofence instanceof Area area ? Region.of(area) : Region.EARTH).id();
    }
}
