/** Reads, searches and edits the world model, and keeps the index of it that the other features share. */
@NullMarked
package io.hereabouts.console.world;

import org.jspecify.annotations.NullMarked;
