package io.hereabouts.edgeapi;

import com.fasterxml.jackson.annotation.JsonValue;
import io.hereabouts.security.Permission;
import java.util.Locale;

/**
 * The result of one check in an explanation of why a client does or does not receive a publication. Immutable.
 *
 * @param text the finding as a readable sentence, without a final period
 */
public record Step(Check check, Result result, String text) {

    /** The condition that a step checks. If several steps fail, the first in this order is shown as the reason. */
    public enum Check {
        PUBLISH_ACL,
        /** With {@code edge.strict-entities}, the publication's entity must exist in the world model. */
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
        /** Signs that matching messages are delayed or dropped on their way to the client. */
        BACKLOG,
        /** The state of leases, interests and offsets in Kafka. Users need to see such a step only if it fails. */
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

    /** Creates a step with an unknown result, for a check that the caller lacks the permission to see. */
    public static Step withheld(Check check, String what, Permission needed) {
        return new Step(check, Result.UNKNOWN, "checking " + what + " needs the permission " + needed);
    }
}
