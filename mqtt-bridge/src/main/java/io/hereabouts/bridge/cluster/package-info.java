/** Cluster membership: the edge's lease, and the change of generation. */
@NullMarked
package io.hereabouts.bridge.cluster;

import org.jspecify.annotations.NullMarked;
