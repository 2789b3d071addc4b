/** When wills are published. */
@NullMarked
package io.hereabouts.bridge.will;

import org.jspecify.annotations.NullMarked;
