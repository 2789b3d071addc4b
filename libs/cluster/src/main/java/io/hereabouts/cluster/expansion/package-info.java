/**
 * Partition expansion, which moves a running system to a generation of Kafka topics with more partitions. Start with
 * {@link io.hereabouts.cluster.expansion.PartitionExpansion}.
 */
@NullMarked
package io.hereabouts.cluster.expansion;

import org.jspecify.annotations.NullMarked;
