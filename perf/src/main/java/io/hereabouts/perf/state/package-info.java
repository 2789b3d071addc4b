/** The benchmark of the latest state in a console. */
@NullMarked
package io.hereabouts.perf.state;

import org.jspecify.annotations.NullMarked;
