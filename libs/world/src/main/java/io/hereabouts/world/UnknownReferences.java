package io.hereabouts.world;

/** The handling of a reference that is missing from the world model, or that moves but may not be followed. */
public enum UnknownReferences {
    /** The resolution fails. This is used for new subscriptions, so that the subscriber learns of the mistake. */
    REFUSE,
    /**
     * The reference is left out, and a stage with ALL or NONE that depends on it is empty. This is used for active
     * neighborhoods, whose reference may have been deleted or changed since the first resolution.
     */
    LEAVE_OUT
}
