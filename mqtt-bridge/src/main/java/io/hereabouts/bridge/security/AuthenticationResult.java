package io.hereabouts.bridge.security;

import io.hereabouts.schemas.mqtt.ReasonCode;

/** The result of authenticating a CONNECT. */
public sealed interface AuthenticationResult permits AuthenticationResult.Admitted, AuthenticationResult.Denied {

    /** The client is admitted with this ACL. */
    record Admitted(Admission admission, Acl acl) implements AuthenticationResult {}

    /**
     * It may not.
     *
     * @param reason tag of the counter
     * @param code of the CONNACK
     * @param text for the client: it does not say whether there is such a user
     * @param detail for the operator
     */
    record Denied(String reason, ReasonCode code, String text, String detail) implements AuthenticationResult {}
}
