/**
 * Completes the options of an import by looking at the file. The command line and the console both use this package,
 * so the same file and options give the same entities in both.
 */
@NullMarked
package io.hereabouts.resolver.importing.guess;

import org.jspecify.annotations.NullMarked;
