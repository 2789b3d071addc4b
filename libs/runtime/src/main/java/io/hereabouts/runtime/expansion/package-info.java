/**
 * Partition expansion, which moves a running system to a generation of Kafka topics with more partitions. Start with
 * {@link io.hereabouts.runtime.expansion.PartitionExpansion}.
 */
@NullMarked
package io.hereabouts.runtime.expansion;

import org.jspecify.annotations.NullMarked;
