/**
 * Wires the other modules into running processes. {@link io.hereabouts.cli.launcher.Wiring} turns the user's settings into
 * the configuration of each component. {@link io.hereabouts.cli.launcher.Component} runs one component, and
 * {@link io.hereabouts.cli.launcher.EmbeddedStack} runs all of them in one process.
 */
@NullMarked
package io.hereabouts.cli.launcher;

import org.jspecify.annotations.NullMarked;
