/** Commands that run the stack or one of its components. */
@NullMarked
package io.hereabouts.cli.run;

import org.jspecify.annotations.NullMarked;
