/**
 * The leases of the edges in the Kafka topic {@code edges}, which tell every process which edges are alive. Start
 * reading at {@code EdgesLog}.
 */
@NullMarked
package io.hereabouts.cluster.lease;

import org.jspecify.annotations.NullMarked;
