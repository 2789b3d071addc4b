/**
 * Detects and reports log truncation: a Kafka partition loses its last records, and uses their offsets again. Start
 * reading at {@link io.hereabouts.runtime.truncation.TruncationWatch}.
 */
@NullMarked
package io.hereabouts.runtime.truncation;

import org.jspecify.annotations.NullMarked;
