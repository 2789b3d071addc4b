/** The command that replays historical readings. */
@NullMarked
package io.hereabouts.cli.replay;

import org.jspecify.annotations.NullMarked;
