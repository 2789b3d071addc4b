package io.hereabouts.rules.event;

import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import java.util.Optional;
import java.util.regex.Pattern;

/** The value of a collection's key {@code geofences}, which selects the entities that are its geofences. */
public sealed interface GeofenceSource {

    /** The members of a neighborhood, at their geometries in the world model. */
    record Fixed(NeighborhoodDescriptor descriptor) implements GeofenceSource {}

    /** The entities whose ids match a pattern, at the positions that they have last reported. */
    record Moving(EntityPattern pattern) implements GeofenceSource {

        /** Finds a wildcard of a topic filter, or a {@code *} that is not at the end. Neither would match as meant. */
        private static final Pattern MISTAKEN_WILDCARD = Pattern.compile("\\*.|(^|/)[+#](/|$)");

        private static Moving parse(String text) {
            if (MISTAKEN_WILDCARD.matcher(text).find()) {
                throw new IllegalArgumentException("expected an entity id, or a prefix followed by '*', as in truck/*");
            }
            return new Moving(EntityPattern.parse(text));
        }
    }

    /** Reads the key from a collection's entry. Returns empty if it has a problem, which is then recorded there. */
    static Optional<GeofenceSource> read(StrictObject entry, DescriptorParser parser) {
        if (!entry.hasObjectWith("geofences", "moving")) {
            return RuleKeys.descriptor(
                            entry.require("geofences"),
                            "geofences",
                            parser,
                            ", or a pattern such as {moving: 'truck/*'}")
                    .map(Fixed::new);
        }
        StrictObject geofences = entry.object("geofences").orElseThrow();
        Optional<GeofenceSource> moving = geofences.parsed("moving", Moving::parse);
        geofences.refuseUnknownKeys();
        // Both a property and an expression would need the world model, which need not list a moving entity.
        if (entry.text("distance").filter(RuleKeys::isPositiveNumber).isEmpty()) {
            entry.problem("distance", "expected a number above 0, the radius of the moving geofences in meters");
        }
        if (entry.has("properties")) {
            entry.problem("properties", "moving geofences have no properties");
        }
        return moving;
    }
}
