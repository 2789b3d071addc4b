/** Content filters: expressions in the Common Expression Language (CEL) over a message. */
@NullMarked
package io.hereabouts.bridge.filter;

import org.jspecify.annotations.NullMarked;
