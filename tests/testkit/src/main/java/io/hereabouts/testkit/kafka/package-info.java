/** Real Kafka brokers for tests. Start with {@link io.hereabouts.testkit.kafka.TestKafka}. */
@NullMarked
package io.hereabouts.testkit.kafka;

import org.jspecify.annotations.NullMarked;
