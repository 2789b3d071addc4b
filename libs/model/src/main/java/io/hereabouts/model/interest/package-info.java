/**
 * Interests, by which edges request publications from routers, and shared subscription groups. Start with
 * {@link io.hereabouts.model.interest.Interest}.
 */
@NullMarked
package io.hereabouts.model.interest;

import org.jspecify.annotations.NullMarked;
