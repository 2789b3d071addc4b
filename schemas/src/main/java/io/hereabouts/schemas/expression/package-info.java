/** Expressions in the Common Expression Language (CEL) that users write, with a bound on the cost of each. */
@NullMarked
package io.hereabouts.schemas.expression;

import org.jspecify.annotations.NullMarked;
