package io.hereabouts.edgeapi.admin;

import io.hereabouts.edgeapi.security.HttpAuthenticator.Caller;
import io.hereabouts.edgeapi.security.Permission;

/**
 * The kinds of data that an explanation may reveal to its caller.
 *
 * <p>Even an answer of yes or no reveals the data that it depends on, because a caller can repeat the question with
 * invented publications. A check is therefore skipped unless its data may be revealed. The subscriptions and the
 * location of the explained client, and the state of edges and routers, may always be revealed.
 *
 * @param world whether the world model may be revealed: the members of neighborhoods, and the properties and geometries
 *     of entities
 * @param others whether other clients and the last fixes of moving things may be revealed
 */
public record Disclosure(boolean world, boolean others) {

    public static final Disclosure ALL = new Disclosure(true, true);

    /** Returns the disclosure that the caller's permissions allow. */
    public static Disclosure to(Caller caller) {
        return new Disclosure(caller.may(Permission.READ_WORLD), caller.may(Permission.ADMINISTER));
    }
}
