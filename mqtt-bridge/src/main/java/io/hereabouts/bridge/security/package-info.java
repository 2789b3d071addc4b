/**
 * Applies the grants of the security file on an edge, and loads the data about entities that they need. Start reading
 * at {@link io.hereabouts.bridge.security.Security}.
 */
@NullMarked
package io.hereabouts.bridge.security;

import org.jspecify.annotations.NullMarked;
