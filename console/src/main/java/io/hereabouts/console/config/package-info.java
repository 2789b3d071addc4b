/** The settings of the console, checked once. */
@NullMarked
package io.hereabouts.console.config;

import org.jspecify.annotations.NullMarked;
