/** Metrics and health over HTTP. */
@NullMarked
package io.hereabouts.schemas.ops;

import org.jspecify.annotations.NullMarked;
