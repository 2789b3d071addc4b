/** Benchmarks of the router on Kafka, without MQTT. */
@NullMarked
package io.hereabouts.perf.route;

import org.jspecify.annotations.NullMarked;
