package io.hereabouts.world;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;

/**
 * Thrown if a well-formed descriptor cannot be resolved against the world model. The message is suitable as an MQTT
 * Reason String: it names the JSON path, the problem and what was expected.
 */
public final class UnresolvableException extends Exception {

    private static final long serialVersionUID = 1L;

    public enum Reason {
        /** A reference names an entity that is not in the world model. */
        UNKNOWN_REFERENCE,
        /** A stage names an entity without a geometry as a reference, and the resolution may not use positions. */
        MOVING_REFERENCE,
        /** A stage takes its references from earlier stages, and none of them has a geometry. */
        NO_GEOMETRY,
        /** The neighborhood has too many entities, or the geometries of its references take too much memory. */
        TOO_MANY_ENTITIES,
        /** The resolution exceeded its time limit. */
        TOO_SLOW,
        /** Comparing a reference with one entity would take too much time or memory. */
        TOO_COMPLEX,
        /** The positions of moving entities have not been read yet. Unlike with the other reasons, retrying helps. */
        UNAVAILABLE
    }

    private final Reason reason;
    private final String path;

    private UnresolvableException(Reason reason, String path, String problem) {
        super(path + ": " + problem);
        this.reason = reason;
        this.path = path;
    }

    /**
     * Returns the exception for a reference that is not in the world model. The JSON path has no index into the list of
     * references, because the canonical descriptor may order them differently than the subscriber did.
     */
    public static UnresolvableException unknownReference(int stage, EntityId id) {
        return new UnresolvableException(
                Reason.UNKNOWN_REFERENCE, "$.stages[" + stage + "].references", "unknown entity '" + id + "'");
    }

    /**
     * Returns the exception for a reference that has no geometry.
     *
     * @param reason {@code MOVING_REFERENCE} or {@code NO_GEOMETRY}
     * @param advice the end of the message, beginning with punctuation
     */
    static UnresolvableException noGeometry(Reason reason, int stage, EntityId id, String advice) {
        String key = reason == Reason.MOVING_REFERENCE ? "references" : "from";
        return new UnresolvableException(
                reason, "$.stages[" + stage + "]." + key, "entity '" + id + "' has no geometry" + advice);
    }

    public static UnresolvableException positionsUnavailable() {
        return new UnresolvableException(
                Reason.UNAVAILABLE, "$", "the positions have not been read from the Kafka topic state yet; try again");
    }

    public static UnresolvableException tooManyEntities(long entities, ResolutionLimits limits) {
        return new UnresolvableException(
                Reason.TOO_MANY_ENTITIES,
                "$",
                "neighborhood has " + entities + " entities, the limit is " + limits.maxEntities());
    }

    static UnresolvableException exceeds(Reason reason, String problem) {
        return new UnresolvableException(reason, "$", problem);
    }

    /** Returns the exception for a rule's neighborhood that is larger than what the other rules leave to it. */
    public static UnresolvableException tooManyTogether(int entities, int free) {
        return new UnresolvableException(
                Reason.TOO_MANY_ENTITIES,
                "$",
                "neighborhood has " + entities + " entities, but the other rules leave only " + free
                        + " of neighborhood.max-entities");
    }

    /**
     * Returns the exception for references whose geometries take too much memory.
     *
     * @param stage the index of the stage at which the limit was exceeded
     */
    static UnresolvableException tooManyReferences(int stage, int references) {
        return new UnresolvableException(
                Reason.TOO_MANY_ENTITIES,
                "$.stages[" + stage + "]",
                "the geometries of " + references + " references take too much memory, expected fewer or simpler ones");
    }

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

    /**
     * Returns the JSON path of the part of the descriptor that caused the failure, such as
     * {@code $.stages[0].references}.
     */
    public String path() {
        return path;
    }

    /** Returns whether the descriptor has exceeded a limit on size, time or complexity. */
    public boolean isCostly() {
        return reason() == Reason.TOO_MANY_ENTITIES || reason() == Reason.TOO_SLOW || reason() == Reason.TOO_COMPLEX;
    }
}
