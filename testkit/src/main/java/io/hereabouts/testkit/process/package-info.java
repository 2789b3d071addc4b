/** The process harness: child JVMs, signals, commands, network faults, and the HTTP endpoints of a process. */
@NullMarked
package io.hereabouts.testkit.process;

import org.jspecify.annotations.NullMarked;
