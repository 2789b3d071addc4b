/** Kafka topics: names, settings, keys, headers and partitions; client settings; reading and following. */
@NullMarked
package io.hereabouts.schemas.kafka;

import org.jspecify.annotations.NullMarked;
