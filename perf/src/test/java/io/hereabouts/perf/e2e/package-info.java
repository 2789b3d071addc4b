@NullMarked
package io.hereabouts.perf.e2e;

import org.jspecify.annotations.NullMarked;
