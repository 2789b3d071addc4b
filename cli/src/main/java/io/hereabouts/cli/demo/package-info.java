/**
 * The buses, detectors and subscribers that {@code hereabouts demo} runs in a generated town. Start with
 * {@link io.hereabouts.cli.demo.Demo}.
 */
@NullMarked
package io.hereabouts.cli.demo;

import org.jspecify.annotations.NullMarked;
