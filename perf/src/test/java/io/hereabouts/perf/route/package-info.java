@NullMarked
package io.hereabouts.perf.route;

import org.jspecify.annotations.NullMarked;
