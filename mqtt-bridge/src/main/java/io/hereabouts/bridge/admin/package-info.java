/** Administration over HTTP: the routes of an edge, and the client that the console and the commands share. */
@NullMarked
package io.hereabouts.bridge.admin;

import org.jspecify.annotations.NullMarked;
