/**
 * Loads and validates settings and configuration files. {@link io.hereabouts.runtime.settings.StackSettings} lists all
 * settings, and is the place to start reading. {@link io.hereabouts.runtime.settings.Settings} loads them from a file,
 * the environment and the command line, and {@link io.hereabouts.runtime.settings.StrictObject} reads YAML and JSON
 * files.
 */
@NullMarked
package io.hereabouts.runtime.settings;

import org.jspecify.annotations.NullMarked;
