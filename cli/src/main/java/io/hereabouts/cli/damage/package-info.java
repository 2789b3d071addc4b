/**
 * Finds damaged files in the directory of the embedded Kafka, and repairs them. Start at {@link
 * io.hereabouts.cli.damage.KafkaDirectory}.
 */
@NullMarked
package io.hereabouts.cli.damage;

import org.jspecify.annotations.NullMarked;
