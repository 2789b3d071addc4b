/** The edge's configuration, checked once. */
@NullMarked
package io.hereabouts.bridge.config;

import org.jspecify.annotations.NullMarked;
