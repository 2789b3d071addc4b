/** Options, errors and output shared by the commands. */
@NullMarked
package io.hereabouts.cli.common;

import org.jspecify.annotations.NullMarked;
