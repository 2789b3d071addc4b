package io.hereabouts.bridge.delivery;

/** How far the edge has processed its Kafka topic of deliveries. Thread-safe. */
public interface DeliveryProgress {

    /** Whether all records before this offset have been processed. */
    boolean hasRead(long offset);

    /** Whether the publication at this position of {@code publications}, or a later one, has been delivered here. */
    boolean isPast(int generation, int partition, long offset);
}
