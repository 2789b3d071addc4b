/** Messages without entity that are bridged between edges. */
@NullMarked
package io.hereabouts.bridge.plain;

import org.jspecify.annotations.NullMarked;
