/** Benchmarks from MQTT client to MQTT client. */
@NullMarked
package io.hereabouts.perf.e2e;

import org.jspecify.annotations.NullMarked;
