/** The web console and the HTTP API. {@link io.hereabouts.console.Console} wires the features in the subpackages. */
@NullMarked
package io.hereabouts.console;

import org.jspecify.annotations.NullMarked;
