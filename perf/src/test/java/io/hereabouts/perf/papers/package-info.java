@NullMarked
package io.hereabouts.perf.papers;

import org.jspecify.annotations.NullMarked;
