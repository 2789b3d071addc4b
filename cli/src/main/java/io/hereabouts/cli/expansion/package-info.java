/**
 * Partition expansion, which moves a running system to a generation of Kafka topics with more partitions. Start with
 * {@link io.hereabouts.cli.expansion.PartitionExpansion}.
 */
@NullMarked
package io.hereabouts.cli.expansion;

import org.jspecify.annotations.NullMarked;
