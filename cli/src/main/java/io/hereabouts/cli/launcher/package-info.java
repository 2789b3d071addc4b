/**
 * Wires the other modules into running processes. {@link io.hereabouts.cli.launcher.Wiring} turns the user's settings
 * into the configuration of each component, and {@code Services} starts each component from its configuration.
 * {@link io.hereabouts.cli.launcher.Component} runs one component in a process, and
 * {@link io.hereabouts.cli.launcher.EmbeddedStack} runs all of them in one.
 */
@NullMarked
package io.hereabouts.cli.launcher;

import org.jspecify.annotations.NullMarked;
