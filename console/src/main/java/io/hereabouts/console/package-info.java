/** The web console and the HTTP API. */
@NullMarked
package io.hereabouts.console;

import org.jspecify.annotations.NullMarked;
