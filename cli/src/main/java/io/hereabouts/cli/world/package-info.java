/** Commands that change and query the world model. */
@NullMarked
package io.hereabouts.cli.world;

import org.jspecify.annotations.NullMarked;
