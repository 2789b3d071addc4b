package io.hereabouts.bridge.delivery;

/**
 * A record of the edge's Kafka topic.
 *
 * @param appendedAt when Kafka took it, milliseconds since 1970
 * @param hops how often edges have handed it on; 0 for what the router chose this edge for
 * @param offset of the record in its partition
 */
@SuppressWarnings("ArrayRecordComponent") // handed over once, never compared
public record InboundRecord(byte[] key, byte[] value, long appendedAt, int hops, long offset) {}
