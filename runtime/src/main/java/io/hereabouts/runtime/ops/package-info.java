/** Metrics and health over HTTP. */
@NullMarked
package io.hereabouts.runtime.ops;

import org.jspecify.annotations.NullMarked;
