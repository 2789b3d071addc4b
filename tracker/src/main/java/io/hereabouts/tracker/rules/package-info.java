/** Keeps the rules resolved against the world model. Start reading at {@code RuleResolver}. */
@NullMarked
package io.hereabouts.tracker.rules;

import org.jspecify.annotations.NullMarked;
