/** Finds edges whose lease has expired, and removes their state from Kafka. */
@NullMarked
package io.hereabouts.resolver.expiry;

import org.jspecify.annotations.NullMarked;
