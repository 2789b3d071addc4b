/** The fixture of integration tests: a stack of running components. Start reading at {@link SharedStack}. */
@NullMarked
package io.hereabouts.testkit.stack;

import org.jspecify.annotations.NullMarked;
