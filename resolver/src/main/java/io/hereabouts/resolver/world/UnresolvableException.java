package io.hereabouts.resolver.world;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;

/**
 * A descriptor that is well formed and yet cannot be resolved in this world. The message names the JSON path, what is
 * wrong and what was expected, fit for a reason string.
 */
public final class UnresolvableException extends Exception {

    private static final long serialVersionUID = 1L;

    /** The kinds of refusal. */
    public enum Reason {
        /** A reference names an entity that the world does not have. */
        UNKNOWN_REFERENCE,
        /** A stage refers to entities that have no geometry, such as vehicles. */
        NO_GEOMETRY,
        /** The neighborhood has more entities than allowed, or more references. */
        TOO_MANY_ENTITIES,
        /** The resolution took longer than allowed. */
        TOO_SLOW,
        /** Comparing a reference with one entity would take too much time or memory. */
        TOO_COMPLEX
    }

    private final Reason reason;
    private final String path;

    private UnresolvableException(Reason reason, String path, String problem) {
        super(path + ": " + problem);
        this.reason = reason;
        this.path = path;
    }

    /** The path names only the list: the order within it is that of the canonical descriptor, not the sender's. */
    public static UnresolvableException unknownReference(int stage, EntityId id) {
        return new UnresolvableException(
                Reason.UNKNOWN_REFERENCE, "$.stages[" + stage + "].references", "unknown entity '" + id + "'");
    }

    /** @param key {@code references} or {@code from} */
    static UnresolvableException noGeometry(int stage, String key, EntityId id) {
        return new UnresolvableException(
                Reason.NO_GEOMETRY,
                "$.stages[" + stage + "]." + key,
                "entity '" + id + "' has no geometry to compare with; for the surroundings of a moving client, use the"
                        + " geofence AROUND");
    }

    /** The neighborhood is larger than {@code limits} allow. */
    public static UnresolvableException tooManyEntities(long entities, ResolutionLimits limits) {
        return new UnresolvableException(
                Reason.TOO_MANY_ENTITIES,
                "$",
                "neighborhood has " + entities + " entities, the limit is " + limits.maxEntities());
    }

    /** With what this stage names or has found, the entities that are references take more memory than allowed. */
    static UnresolvableException tooManyReferences(int stage, int references) {
        return new UnresolvableException(
                Reason.TOO_MANY_ENTITIES,
                "$.stages[" + stage + "]",
                "the geometries of " + references + " references take too much memory, expected fewer or simpler ones");
    }

    /** The resolution took longer than {@code limits} allow. */
    public static UnresolvableException tooSlow(ResolutionLimits limits) {
        return new UnresolvableException(
                Reason.TOO_SLOW,
                "$",
                "resolution took longer than the limit of " + limits.maxTime().toMillis() + " ms");
    }

    static UnresolvableException tooComplex(int stage, TooComplexException cause) {
        return new UnresolvableException(
                Reason.TOO_COMPLEX, "$.stages[" + stage + "]", String.valueOf(cause.getMessage()));
    }

    public Reason reason() {
        return reason;
    }

    /** JSON path of what is wrong. */
    public String path() {
        return path;
    }
}
