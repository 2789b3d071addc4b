/** Heap and lookup time of the filter index, against a map and the state stores of Kafka Streams. */
@NullMarked
package io.hereabouts.perf.route.index;

import org.jspecify.annotations.NullMarked;
