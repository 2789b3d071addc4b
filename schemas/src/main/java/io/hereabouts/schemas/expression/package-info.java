/**
 * The expressions that users write in the Common Expression Language (CEL): content filters, stage filters, publish
 * rules, alarms and distances. The cost of each expression is bounded when it is compiled. Start with
 * {@link io.hereabouts.schemas.expression.ContentFilter}.
 */
@NullMarked
package io.hereabouts.schemas.expression;

import org.jspecify.annotations.NullMarked;
