/**
 * The measurements of the router on a real Kafka, but without MQTT: {@code perf route scale}, and the last part of
 * {@code perf papers berlin}. They write the router's input themselves. Start reading at {@code ScaleBenchmark}.
 */
@NullMarked
package io.hereabouts.perf.route;

import org.jspecify.annotations.NullMarked;
