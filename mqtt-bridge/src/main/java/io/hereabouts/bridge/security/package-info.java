/** Authentication and authorization by the security file. */
@NullMarked
package io.hereabouts.bridge.security;

import org.jspecify.annotations.NullMarked;
