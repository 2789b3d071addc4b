/**
 * Guesses the format of a table and the meaning of its columns from its first rows. Imports of the world model and
 * replays share these rules, so that both give an entity the same id. Start reading at
 * {@link io.hereabouts.runtime.table.TableSample}.
 */
@NullMarked
package io.hereabouts.runtime.table;

import org.jspecify.annotations.NullMarked;
