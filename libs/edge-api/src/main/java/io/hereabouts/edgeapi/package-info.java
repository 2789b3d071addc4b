/**
 * The client and the JSON documents of the HTTP routes by which edges are administered. Start reading at
 * {@link io.hereabouts.edgeapi.Edges}.
 */
@NullMarked
package io.hereabouts.edgeapi;

import org.jspecify.annotations.NullMarked;
