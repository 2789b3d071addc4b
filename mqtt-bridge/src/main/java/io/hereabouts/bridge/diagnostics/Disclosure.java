package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.security.HttpAuthenticator.Caller;
import io.hereabouts.bridge.security.Permission;

/**
 * The data that an explanation may depend on. A caller can invent publications and bisect, so even an answer of yes or
 * no discloses all data that it depends on.
 */
public enum Disclosure {
    /** The client's own subscriptions and location, and the state of edges and routers. */
    OWN,
    /** Also the world model: the members of neighborhoods and the areas of entities. */
    WORLD,
    /** Also the last fixes of moving things, which may be outside of all that the client is granted. */
    ALL;

    /** Returns the most that the caller's permissions allow. */
    public static Disclosure to(Caller caller) {
        if (caller.may(Permission.ADMINISTER)) {
            return ALL;
        }
        return caller.may(Permission.READ_WORLD) ? WORLD : OWN;
    }
}
