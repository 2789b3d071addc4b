/** Administration over HTTP: what an edge serves, and the client that the console and the commands share. */
@NullMarked
package io.hereabouts.bridge.admin;

import org.jspecify.annotations.NullMarked;
