/** Keeps the documentation in step with the code. */
@NullMarked
package io.hereabouts.testkit.docs;

import org.jspecify.annotations.NullMarked;
