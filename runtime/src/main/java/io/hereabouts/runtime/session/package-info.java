/** Decides from the Kafka topic {@code sessions} which edge owns a client id. */
@NullMarked
package io.hereabouts.runtime.session;

import org.jspecify.annotations.NullMarked;
