/**
 * The infrastructure that all features of an edge share: the life cycle, fencing, health checks, the edge loop, Kafka
 * producers, metrics and quotas. Start reading at {@link io.hereabouts.bridge.runtime.EdgeLifecycle} and
 * {@link io.hereabouts.bridge.runtime.EdgeLoop}.
 */
@NullMarked
package io.hereabouts.bridge.runtime;

import org.jspecify.annotations.NullMarked;
