/**
 * The rules from which trackers derive events. Start reading at {@code CollectionRule}.
 */
@NullMarked
package io.hereabouts.rules.event;

import org.jspecify.annotations.NullMarked;
