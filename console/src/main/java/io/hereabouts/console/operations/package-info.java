/** Reports on edges, clients and routers, for operators. */
@NullMarked
package io.hereabouts.console.operations;

import org.jspecify.annotations.NullMarked;
