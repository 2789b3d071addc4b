/** Code shared by all benchmarks: options, results and reports, child processes, clients of MQTT and PostGIS. */
@NullMarked
package io.hereabouts.perf.harness;

import org.jspecify.annotations.NullMarked;
