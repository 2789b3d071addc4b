package io.hereabouts.bridge.delivery;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Deduplicates the deliveries to this edge. The router sends those of one source partition in the order of its offsets,
 * and after a fail-over resends from an earlier offset: so a watermark for each partition is enough. Owned by one
 * thread; any may read the watermarks.
 */
final class DeliveryDeduplicator {

    /** Stays below Kafka's limit on offset metadata. */
    private static final int MAX_WATERMARKS_CHARS = 3_500;

    private static final int RADIX = Character.MAX_RADIX;

    private record Source(int generation, int partition) {}

    private final Map<Source, Long> highest = new ConcurrentHashMap<>();

    /**
     * Whether this delivery, or a later one from its partition, has already come, so that nothing new can come up to
     * this offset.
     */
    public boolean isPast(int generation, int partition, long offset) {
        Long before = highest.get(new Source(generation, partition));
        return before != null && offset <= before;
    }

    /** True the first time; false for a duplicate. */
    public boolean isNew(int generation, int partition, long offset) {
        if (isPast(generation, partition, offset)) {
            return false;
        }
        highest.put(new Source(generation, partition), offset);
        return true;
    }

    /**
     * The watermarks as text for {@link #restore}. With more than some hundred source partitions it is empty: a
     * router's duplicates are then not detected after a restart.
     */
    public String watermarks() {
        String text = highest.entrySet().stream()
                .map(watermark -> Integer.toString(watermark.getKey().generation(), RADIX) + "."
                        + Integer.toString(watermark.getKey().partition(), RADIX) + "."
                        + Long.toString(watermark.getValue(), RADIX))
                .collect(Collectors.joining(" "));
        return text.length() > MAX_WATERMARKS_CHARS ? "" : text;
    }

    /**
     * Begins with these watermarks.
     *
     * @throws IllegalArgumentException if that is not what {@link #watermarks} wrote
     */
    public void restore(String watermarks) {
        for (String watermark : watermarks.isEmpty() ? new String[0] : watermarks.split(" ", -1)) {
            String[] parts = watermark.split("\\.", -1);
            if (parts.length != 3) {
                throw new IllegalArgumentException("'" + watermark + "' is not generation.partition.offset");
            }
            highest.put(
                    new Source(Integer.parseInt(parts[0], RADIX), Integer.parseInt(parts[1], RADIX)),
                    Long.parseLong(parts[2], RADIX));
        }
    }
}
