@NullMarked
package io.hereabouts.perf.history;

import org.jspecify.annotations.NullMarked;
