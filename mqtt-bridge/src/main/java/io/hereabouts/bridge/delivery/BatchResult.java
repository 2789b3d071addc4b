package io.hereabouts.bridge.delivery;

import java.util.concurrent.CompletableFuture;

/**
 * How far an edge has dealt with a batch of records from Kafka.
 *
 * @param done completes when they are dealt with, except for what {@link DeliveryDispatcher#uncommitted} says
 * @param capacity completes when more may be read
 * @param watermarks the deliveries seen up to the end of the batch, as {@code SeenDeliveries} writes them
 */
public record BatchResult(CompletableFuture<Void> done, CompletableFuture<Void> capacity, String watermarks) {}
