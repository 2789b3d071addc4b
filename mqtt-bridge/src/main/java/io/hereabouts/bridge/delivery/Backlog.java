package io.hereabouts.bridge.delivery;

/**
 * The copies that one client has yet to get.
 *
 * @param inBroker copies that the broker has and the client has not acknowledged
 * @param waiting copies that wait for room at the broker
 * @param waitingBytes bytes of the waiting copies
 */
public record Backlog(int inBroker, int waiting, long waitingBytes) {}
