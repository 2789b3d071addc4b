package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * Deduplication state: the highest offset seen of each partition of {@code publications}. A router sends the deliveries
 * of one partition in the order of their offsets, and after a failover resends from an earlier one, so that is enough.
 * The offsets are the same in the deliveries of all edges, which lets a session go on in another edge's Kafka topic.
 * Not thread-safe.
 */
public final class Watermarks {

    private static final int FIELDS = 3;

    /** The sorted source partitions, each with its generation in the upper 32 bits. */
    private long[] sources = {};

    private long[] offsets = {};

    /** Reads what {@link #toList} wrote. */
    public static Watermarks of(List<Long> triples) {
        Watermarks watermarks = new Watermarks();
        for (int i = 0; i + FIELDS <= triples.size(); i += FIELDS) {
            watermarks.advance(
                    source(triples.get(i).intValue(), triples.get(i + 1).intValue()), triples.get(i + 2));
        }
        return watermarks;
    }

    /** Whether this publication, or a later one of its partition, has been seen. */
    public boolean covers(int generation, int partition, long offset) {
        return covers(source(generation, partition), offset);
    }

    public boolean covers(Delivery delivery) {
        return covers(delivery.getGeneration(), delivery.getPartition(), delivery.getOffset());
    }

    private boolean covers(long source, long offset) {
        int at = Arrays.binarySearch(sources, source);
        return at >= 0 && offset <= offsets[at];
    }

    /** Records the delivery; false if it is a duplicate. */
    public boolean advance(Delivery delivery) {
        return advance(source(delivery.getGeneration(), delivery.getPartition()), delivery.getOffset());
    }

    /** Records a position. */
    public void advance(SourcePosition position) {
        advance(source(position.generation(), position.partition()), position.offset());
    }

    private boolean advance(long source, long offset) {
        int at = Arrays.binarySearch(sources, source);
        if (at < 0) {
            sources = inserted(sources, ~at, source);
            offsets = inserted(offsets, ~at, offset);
            return true;
        }
        boolean isNew = offset > offsets[at];
        offsets[at] = Math.max(offset, offsets[at]);
        return isNew;
    }

    public Watermarks copy() {
        return merged(this);
    }

    /** Returns new watermarks with the higher offset of each partition. */
    Watermarks merged(Watermarks other) {
        Watermarks merged = new Watermarks();
        merged.sources = sources.clone();
        merged.offsets = offsets.clone();
        for (int i = 0; i < other.sources.length; i++) {
            merged.advance(other.sources[i], other.offsets[i]);
        }
        return merged;
    }

    /** Generation, partition and offset of each watermark. */
    public List<Long> toList() {
        List<Long> triples = new ArrayList<>(FIELDS * sources.length);
        for (int i = 0; i < sources.length; i++) {
            Collections.addAll(triples, sources[i] >> Integer.SIZE, (long) (int) sources[i], offsets[i]);
        }
        return triples;
    }

    private static long source(int generation, int partition) {
        return ((long) generation << Integer.SIZE) | Integer.toUnsignedLong(partition);
    }

    private static long[] inserted(long[] values, int at, long value) {
        long[] longer = Arrays.copyOf(values, values.length + 1);
        System.arraycopy(values, at, longer, at + 1, values.length - at);
        longer[at] = value;
        return longer;
    }
}
