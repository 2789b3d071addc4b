package io.hereabouts.bridge.subscription;

import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Reads the constraint from the user properties of a SUBSCRIBE; it holds for all its topic filters. Thread-safe. */
public final class ConstraintParser {

    /** What the user properties ask for. */
    public sealed interface Result {}

    /** @param descriptor what an ACL has to grant; empty without a neighborhood */
    public record Valid(Constraint constraint, Optional<NeighborhoodDescriptor> descriptor) implements Result {}

    /**
     * @param reason tag of the counter
     * @param text reason string of the SUBACK
     */
    public record Invalid(String reason, String text) implements Result {}

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;

    private final DescriptorParser descriptors;

    public ConstraintParser(DescriptorLimits limits) {
        this.descriptors = new DescriptorParser(limits);
    }

    /** @param properties the values of the user properties with a name, in order */
    public Result parse(Function<String, List<String>> properties) {
        List<String> texts = properties.apply(NAMES.neighborhood());
        List<String> ids = properties.apply(NAMES.neighborhoodId());
        if (texts.isEmpty()) {
            return ids.isEmpty()
                    ? new Valid(Constraint.NONE, Optional.empty())
                    : new Invalid(
                            "no_neighborhood", NAMES.neighborhoodId() + ": given without " + NAMES.neighborhood());
        }
        if (texts.size() > 1) {
            return new Invalid("second_neighborhood", NAMES.neighborhood() + ": expected one, found " + texts.size());
        }
        if (ids.size() > 1) {
            return new Invalid(
                    "second_neighborhood_id", NAMES.neighborhoodId() + ": expected one, found " + ids.size());
        }
        if (!ids.isEmpty() && ids.get(0).isEmpty()) {
            return new Invalid("empty_neighborhood_id", NAMES.neighborhoodId() + ": is empty");
        }
        try {
            NeighborhoodDescriptor descriptor = descriptors.parse(texts.get(0));
            String id = ids.isEmpty() ? descriptor.id().value() : ids.get(0);
            return new Valid(
                    new Constraint.Neighborhood(id, descriptor.id(), descriptor.canonicalText()),
                    Optional.of(descriptor));
        } catch (InvalidDescriptorException e) {
            return new Invalid("descriptor", NAMES.neighborhood() + ": " + e.getMessage());
        }
    }
}
