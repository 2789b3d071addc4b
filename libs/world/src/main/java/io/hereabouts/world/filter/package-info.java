/**
 * Turns a resolved neighborhood into a spatial filter, whose slices match the partitions of the publications. Start
 * reading at {@link io.hereabouts.world.filter.FilterBuilder}.
 */
@NullMarked
package io.hereabouts.world.filter;

import org.jspecify.annotations.NullMarked;
