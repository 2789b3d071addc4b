/** Wills about entities and on bridged topics. */
@NullMarked
package io.hereabouts.bridge.will;

import org.jspecify.annotations.NullMarked;
