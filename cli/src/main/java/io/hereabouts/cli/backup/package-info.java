/**
 * Backs up the data directory of {@code up}, also while it runs, and restores it. Start at {@link
 * io.hereabouts.cli.backup.Backup}.
 */
@NullMarked
package io.hereabouts.cli.backup;

import org.jspecify.annotations.NullMarked;
