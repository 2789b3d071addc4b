/**
 * The HTTP routes by which an edge is administered: {@link io.hereabouts.bridge.admin.EdgeRoutes}. Their client is
 * {@link io.hereabouts.edgeapi.Edges}.
 */
@NullMarked
package io.hereabouts.bridge.admin;

import org.jspecify.annotations.NullMarked;
