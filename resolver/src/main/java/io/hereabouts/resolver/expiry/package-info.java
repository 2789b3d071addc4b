/**
 * Removes from Kafka the state of edges whose lease has expired, and what is left of old generations. Start reading at
 * {@link io.hereabouts.resolver.expiry.EdgeExpiry}.
 */
@NullMarked
package io.hereabouts.resolver.expiry;

import org.jspecify.annotations.NullMarked;
