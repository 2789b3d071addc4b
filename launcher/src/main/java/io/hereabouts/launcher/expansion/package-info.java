/** Partition expansion: moves a running system to a generation of Kafka topics with more partitions. */
@NullMarked
package io.hereabouts.launcher.expansion;

import org.jspecify.annotations.NullMarked;
