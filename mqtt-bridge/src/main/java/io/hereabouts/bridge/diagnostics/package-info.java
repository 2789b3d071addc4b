/**
 * Reports on clients, and checks whether a client would receive a publication, as far as its edge can tell. Start
 * reading at {@link io.hereabouts.bridge.diagnostics.ClientReports}.
 */
@NullMarked
package io.hereabouts.bridge.diagnostics;

import org.jspecify.annotations.NullMarked;
