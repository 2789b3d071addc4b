/** The chaos test: a seeded schedule of faults under load, with delivery accounting against an oracle. */
@NullMarked
package io.hereabouts.perf.chaos;

import org.jspecify.annotations.NullMarked;
