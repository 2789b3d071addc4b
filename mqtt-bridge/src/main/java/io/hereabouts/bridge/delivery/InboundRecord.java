package io.hereabouts.bridge.delivery;

/**
 * A record of the edge's Kafka topic.
 *
 * @param appendedAt when Kafka appended it, milliseconds since 1970
 * @param hops how often edges have rerouted it; 0 for what the router chose this edge for
 * @param offset of the record in its partition
 */
@SuppressWarnings("ArrayRecordComponent") // passed on once, never compared
public record InboundRecord(byte[] key, byte[] value, long appendedAt, int hops, long offset) {}
