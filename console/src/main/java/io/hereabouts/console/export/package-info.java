/** Turns the pages of a list into one file, for the console's downloads and for the commands. */
@NullMarked
package io.hereabouts.console.export;

import org.jspecify.annotations.NullMarked;
