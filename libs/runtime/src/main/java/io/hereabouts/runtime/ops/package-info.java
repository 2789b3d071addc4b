/**
 * Metrics, health checks and the HTTP endpoint that exposes them to operators. Start reading at
 * {@link io.hereabouts.runtime.ops.OpsEndpoint}.
 */
@NullMarked
package io.hereabouts.runtime.ops;

import org.jspecify.annotations.NullMarked;
