package io.hereabouts.bridge.delivery;

import java.util.concurrent.CompletableFuture;

/**
 * How far an edge has processed a batch of records from Kafka.
 *
 * @param done completes when they are processed, except for what {@link DeliveryDispatcher#uncommitted} says
 * @param capacity completes when backpressure ends
 * @param watermarks the deduplication watermarks at the end of the batch, as {@link DeliveryDeduplicator} encodes them
 */
public record BatchResult(CompletableFuture<Void> done, CompletableFuture<Void> capacity, String watermarks) {}
