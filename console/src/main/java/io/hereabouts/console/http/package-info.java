/** Authenticates and checks requests. A feature adds its endpoints to {@link io.hereabouts.console.http.Routes}. */
@NullMarked
package io.hereabouts.console.http;

import org.jspecify.annotations.NullMarked;
