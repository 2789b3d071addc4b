/**
 * Explains in sentences why an entity or a location is in a neighborhood, or why it is not. Start reading at
 * {@link io.hereabouts.world.explaining.MembershipExplainer}.
 */
@NullMarked
package io.hereabouts.world.explaining;

import org.jspecify.annotations.NullMarked;
