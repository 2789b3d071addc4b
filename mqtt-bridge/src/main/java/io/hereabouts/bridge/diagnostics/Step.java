package io.hereabouts.bridge.diagnostics;

import com.fasterxml.jackson.annotation.JsonValue;
import io.hereabouts.bridge.security.Permission;
import java.util.Locale;

/**
 * One condition for a client to get a publication. Immutable.
 *
 * @param text the finding as a sentence for people, without a full stop
 */
public record Step(Check check, Result result, String text) {

    /** What a step is about. If several steps fail, the first in this order is the reason that a user sees. */
    public enum Check {
        PUBLISH_ACL,
        /** Whether {@code edge.strict-entities} lets the publication in. */
        KNOWN_ENTITY,
        SUBSCRIBE_ACL,
        TOPIC_FILTER,
        NO_LOCAL,
        NEIGHBORHOOD,
        MOVING_STAGE,
        GEOFENCE,
        EVENTS,
        MESSAGE_GEOFENCE,
        CONTENT_FILTER,
        SHARED_SUBSCRIPTION,
        SESSION,
        /** Signs that messages are delayed or dropped on their way, although they match. */
        BACKLOG,
        /** Leases, interests and offsets in Kafka, which matter to users only if they fail. */
        ROUTING;

        @JsonValue
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    public enum Result {
        PASSED,
        FAILED,
        /** The condition could not be checked, or the caller is not permitted to know its result. */
        UNKNOWN,
        /** A fact that does not decide whether the client gets the publication. */
        NOTE;

        @JsonValue
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static Step of(Check check, boolean isMet, String text) {
        return new Step(check, isMet ? Result.PASSED : Result.FAILED, text);
    }

    /** Creates a placeholder for a check whose result the caller is not permitted to know. */
    static Step withheld(Check check, String what, Permission needed) {
        return new Step(check, Result.UNKNOWN, "checking " + what + " needs the permission " + needed);
    }
}
