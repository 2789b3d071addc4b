package io.hereabouts.resolver.ownership;

/**
 * A record of the Kafka topic {@code interests} that is being worked on.
 *
 * @param partition of {@code interests}
 * @param offset in that partition
 */
public record InputOffset(int partition, long offset) {}
