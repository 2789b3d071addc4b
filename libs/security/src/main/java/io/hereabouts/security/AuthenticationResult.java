package io.hereabouts.security;

import io.hereabouts.schemas.mqtt.ReasonCode;

/** The result of authenticating a CONNECT. */
public sealed interface AuthenticationResult permits AuthenticationResult.Admitted, AuthenticationResult.Denied {

    record Admitted(Admission admission, Acl acl) implements AuthenticationResult {}

    /**
     * The client is refused.
     *
     * @param reason the value of the tag {@code reason} in the counter of refusals
     * @param code the reason code of the CONNACK
     * @param text the reason string for the client, which does not reveal whether the user exists
     * @param detail the explanation for the audit log
     */
    record Denied(String reason, ReasonCode code, String text, String detail) implements AuthenticationResult {

        /** The result if too many checks are pending, or if a check has timed out. */
        public static final Denied BUSY =
                new Denied("busy", ReasonCode.SERVER_BUSY, "too many logins, try again later", "not checked");
    }
}
