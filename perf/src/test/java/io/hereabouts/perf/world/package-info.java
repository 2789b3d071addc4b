@NullMarked
package io.hereabouts.perf.world;

import org.jspecify.annotations.NullMarked;
