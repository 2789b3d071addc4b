/** The buses, detectors and subscribers that {@code hereabouts demo} runs in a generated town. */
@NullMarked
package io.hereabouts.launcher.demo;

import org.jspecify.annotations.NullMarked;
