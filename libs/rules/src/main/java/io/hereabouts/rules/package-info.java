/**
 * The one document of rules that all edges and trackers follow. Start reading at {@code RuleSet}.
 */
@NullMarked
package io.hereabouts.rules;

import org.jspecify.annotations.NullMarked;
