package io.hereabouts.bridge.delivery;

/**
 * The copies not yet delivered to one client.
 *
 * @param inBroker copies that the broker has and the client has not acknowledged
 * @param waiting copies that wait for a free slot in the delivery window
 * @param waitingBytes bytes of the waiting copies
 */
public record Backlog(int inBroker, int waiting, long waitingBytes) {}
