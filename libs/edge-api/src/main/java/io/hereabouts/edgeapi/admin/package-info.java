/**
 * The client and the JSON documents of the HTTP routes by which edges are administered. Start reading at
 * {@link io.hereabouts.edgeapi.admin.Edges}.
 */
@NullMarked
package io.hereabouts.edgeapi.admin;

import org.jspecify.annotations.NullMarked;
