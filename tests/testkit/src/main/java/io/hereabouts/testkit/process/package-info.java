/**
 * The process harness for tests: child JVMs, signals, external commands, network faults, and the HTTP endpoints of a
 * process. Start with {@link io.hereabouts.testkit.process.Jvm} and {@link io.hereabouts.testkit.process.ChildProcess}.
 */
@NullMarked
package io.hereabouts.testkit.process;

import org.jspecify.annotations.NullMarked;
