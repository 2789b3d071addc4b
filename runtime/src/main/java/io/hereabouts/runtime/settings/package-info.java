/** Settings from files, environment and command line. */
@NullMarked
package io.hereabouts.runtime.settings;

import org.jspecify.annotations.NullMarked;
