/**
 * Metrics, health checks and the HTTP server that exposes them to operators, together with the limits that protect that
 * server from slow or greedy clients. Start reading at {@link io.hereabouts.runtime.ops.OpsEndpoint}.
 */
@NullMarked
package io.hereabouts.runtime.ops;

import org.jspecify.annotations.NullMarked;
