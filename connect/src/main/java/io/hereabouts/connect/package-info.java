/** Connects a user's Kafka topics: a sink writes a subscription to one, a source makes publications of one. */
@NullMarked
package io.hereabouts.connect;

import org.jspecify.annotations.NullMarked;
