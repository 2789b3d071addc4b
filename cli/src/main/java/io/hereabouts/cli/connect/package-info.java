/** The commands that connect a user's Kafka topics: {@code sink} and {@code source}. */
@NullMarked
package io.hereabouts.cli.connect;

import org.jspecify.annotations.NullMarked;
