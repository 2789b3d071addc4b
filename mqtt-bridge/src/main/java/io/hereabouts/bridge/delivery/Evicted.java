package io.hereabouts.bridge.delivery;

/**
 * A message that a {@link DeliveryWindow} has evicted.
 *
 * @param written whether the broker has written it to the client
 */
record Evicted<M>(M message, boolean written) {}
