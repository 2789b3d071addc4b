/** What every feature of the edge plugs into: life cycle, thread, producers, metrics, health, session events. */
@NullMarked
package io.hereabouts.bridge.runtime;

import org.jspecify.annotations.NullMarked;
