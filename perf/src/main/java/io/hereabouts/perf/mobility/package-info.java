/** A discrete-event simulation of the scenarios of the MFT-PubSub paper. */
@NullMarked
package io.hereabouts.perf.mobility;

import org.jspecify.annotations.NullMarked;
