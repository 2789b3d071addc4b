/**
 * Limits on the work of geometric operations. The work is counted before JTS runs, because JTS cannot be interrupted.
 * Start with {@link io.hereabouts.model.cost.WorkBudget}.
 */
@NullMarked
package io.hereabouts.model.cost;

import org.jspecify.annotations.NullMarked;
