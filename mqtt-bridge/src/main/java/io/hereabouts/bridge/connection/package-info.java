/** Applies the rules of the edge to the packets of each connection, and passes the results to the other features. */
@NullMarked
package io.hereabouts.bridge.connection;

import org.jspecify.annotations.NullMarked;
