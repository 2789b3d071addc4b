/**
 * Guesses how a table is written and what its columns mean, from its first rows. Imports of the world model and replays
 * share these rules, so that both give an entity the same id.
 */
@NullMarked
package io.hereabouts.runtime.table;

import org.jspecify.annotations.NullMarked;
