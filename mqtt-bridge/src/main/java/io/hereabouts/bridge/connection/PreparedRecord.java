package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.publish.RefusedException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One of the Kafka records that result from a PUBLISH, before it is written. A message that is refused, or that only
 * reports a location, is such a record too, so that it counts toward the rate limit.
 *
 * @param bytes the size that is charged to the rate limit and to backpressure
 * @param isReplayed whether the record needs a {@linkplain PublishIntake#replayPermit replay permit}
 * @param write authorizes the record and passes it to Kafka's producer, without blocking or throwing. Call it at most
 *     once, on the connection's event loop. The result completes when the record is stored. If it fails with a
 *     {@link RefusedException}, the client gets that error. After any other failure the client must be disconnected, so
 *     that it sends the message again.
 */
public record PreparedRecord(int bytes, boolean isReplayed, Supplier<CompletableFuture<Void>> write) {}
