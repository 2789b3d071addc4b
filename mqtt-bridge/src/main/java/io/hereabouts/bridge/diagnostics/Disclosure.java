package io.hereabouts.bridge.diagnostics;

import io.hereabouts.bridge.security.HttpAuthenticator.Caller;
import io.hereabouts.bridge.security.Permission;

/**
 * The data that an explanation may depend on. A caller can invent publications and bisect, so even an answer of yes or
 * no discloses all data that it depends on. Every explanation may depend on the subscriptions and the location of the
 * client that it is about, and on the state of edges and routers.
 *
 * @param world the world model: the members of neighborhoods, and the properties and geometries of entities
 * @param others other clients, and the last fixes of moving things
 */
public record Disclosure(boolean world, boolean others) {

    public static final Disclosure ALL = new Disclosure(true, true);

    /** Returns the most that the caller's permissions allow. */
    public static Disclosure to(Caller caller) {
        return new Disclosure(caller.may(Permission.READ_WORLD), caller.may(Permission.ADMINISTER));
    }
}
