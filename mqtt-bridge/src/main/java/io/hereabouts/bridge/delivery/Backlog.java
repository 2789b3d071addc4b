package io.hereabouts.bridge.delivery;

/**
 * The copies not yet delivered to one client.
 *
 * @param inFlight copies that the client has not acknowledged
 * @param waiting copies that have not been sent
 */
public record Backlog(int inFlight, int waiting) {}
