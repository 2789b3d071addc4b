@NullMarked
package io.hereabouts.perf.harness;

import org.jspecify.annotations.NullMarked;
