/**
 * Tells people why an entity or a location is in a neighborhood, or why it is not. {@link
 * io.hereabouts.resolver.explaining.Membership} is the entry point.
 */
@NullMarked
package io.hereabouts.resolver.explaining;

import org.jspecify.annotations.NullMarked;
