package io.hereabouts.bridge.hivemq;

import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Optional;

/** A PUBLISH, will or CONNECT has a property that is refused. */
final class RefusedException extends Exception {

    private static final long serialVersionUID = 1L;

    final transient PublishRules.Refuse refusal;

    RefusedException(PublishRules.Reason reason, ReasonCode code, String text) {
        this(new PublishRules.Refuse(reason, code, text));
    }

    RefusedException(PublishRules.Refuse refusal) {
        super(refusal.text(), null, false, false);
        this.refusal = refusal;
    }

    /** With reason code 0x83. */
    static RefusedException invalid(PublishRules.Reason reason, String text) {
        return new RefusedException(reason, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, text);
    }

    /** For a location from a client whose location the security file pins. */
    static RefusedException pinned() {
        return new RefusedException(
                PublishRules.Reason.NOT_AUTHORIZED,
                ReasonCode.NOT_AUTHORIZED,
                "not authorized to report a location: that of this user is pinned");
    }

    static void throwIfPresent(Optional<PublishRules.Refuse> refusal) throws RefusedException {
        if (refusal.isPresent()) {
            throw new RefusedException(refusal.get());
        }
    }
}
