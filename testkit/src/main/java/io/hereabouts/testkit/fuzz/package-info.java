/** The limits that fuzz targets apply to each input. */
@NullMarked
package io.hereabouts.testkit.fuzz;

import org.jspecify.annotations.NullMarked;
