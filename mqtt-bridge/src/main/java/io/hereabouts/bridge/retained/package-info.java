/** Retained publications about entities. */
@NullMarked
package io.hereabouts.bridge.retained;

import org.jspecify.annotations.NullMarked;
