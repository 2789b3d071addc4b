/**
 * The commands that use the console's HTTP API: {@code state}, {@code history} and {@code rules}. Start reading at
 * {@code ConsoleClient}.
 */
@NullMarked
package io.hereabouts.cli.console;

import org.jspecify.annotations.NullMarked;
