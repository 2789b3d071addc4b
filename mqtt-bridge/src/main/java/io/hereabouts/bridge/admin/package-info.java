/**
 * The HTTP routes by which an edge is administered: {@link io.hereabouts.bridge.admin.EdgeRoutes}. Their client is
 * {@link io.hereabouts.edgeapi.admin.Edges}.
 */
@NullMarked
package io.hereabouts.bridge.admin;

import org.jspecify.annotations.NullMarked;
