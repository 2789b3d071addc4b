/** The world model in memory: the embedded default, fed with change sets. */
@NullMarked
package io.hereabouts.resolver.world.memory;

import org.jspecify.annotations.NullMarked;
