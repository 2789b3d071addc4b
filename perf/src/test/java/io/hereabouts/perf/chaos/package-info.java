@NullMarked
package io.hereabouts.perf.chaos;

import org.jspecify.annotations.NullMarked;
