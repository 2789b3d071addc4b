/** Reports on clients, and explains why a client does or does not get a publication. */
@NullMarked
package io.hereabouts.bridge.diagnostics;

import org.jspecify.annotations.NullMarked;
