/** What an operator can ask about a client. */
@NullMarked
package io.hereabouts.bridge.diagnostics;

import org.jspecify.annotations.NullMarked;
