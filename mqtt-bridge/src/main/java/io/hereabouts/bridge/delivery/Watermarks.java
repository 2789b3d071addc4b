package io.hereabouts.bridge.delivery;

import io.hereabouts.runtime.truncation.Truncation;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * The state for deduplicating deliveries: the highest offset seen for each partition of {@code publications}.
 *
 * <p>One offset for each partition is enough, because a router sends the deliveries of a partition in the order of
 * their offsets, and after a failover only repeats them from an earlier offset. These offsets are the same in the
 * deliveries of all edges, so a session can take its watermarks to another edge.
 *
 * <p>After a log truncation, Kafka uses offsets again, but in a higher leader epoch. Deliveries are therefore compared
 * by their leader epoch first. Not thread-safe.
 */
public final class Watermarks {

    private static final int FIELDS = 3;

    /**
     * The partitions of {@code publications}, sorted. Each value has the generation in its upper 32 bits, and the
     * partition number in its lower 32 bits.
     */
    private long[] sources = {};

    private long[] leaderEpochs = {};
    private long[] offsets = {};

    /** Creates watermarks from the result of {@link #toList}. */
    public static Watermarks of(List<Long> triples) {
        Watermarks watermarks = new Watermarks();
        for (int i = 0; i + FIELDS <= triples.size(); i += FIELDS) {
            watermarks.advance(
                    source(triples.get(i).intValue(), triples.get(i + 1).intValue()),
                    triples.get(i + 1) >> Integer.SIZE,
                    triples.get(i + 2));
        }
        return watermarks;
    }

    /** Returns whether the publication at this offset, or a later one in the same partition, has been seen. */
    public boolean covers(int generation, int partition, long offset) {
        int at = Arrays.binarySearch(sources, source(generation, partition));
        return at >= 0 && offset <= offsets[at];
    }

    public boolean covers(SourcePosition position) {
        return covers(position.generation(), position.partition(), position.offset());
    }

    /** Returns whether no offset of {@code other} is higher. Ignores leader epochs. */
    public boolean coversAll(Watermarks other) {
        return IntStream.range(0, other.sources.length).allMatch(i -> other.offsets[i] <= offsetIn(other.sources[i]));
    }

    private long offsetIn(long source) {
        int at = Arrays.binarySearch(sources, source);
        return at < 0 ? -1 : offsets[at];
    }

    public boolean covers(Delivery delivery) {
        int at = Arrays.binarySearch(sources, source(delivery.getGeneration(), delivery.getPartition()));
        return at >= 0 && !isNew(at, delivery.getLeaderEpoch(), delivery.getOffset());
    }

    private boolean isNew(int at, long leaderEpoch, long offset) {
        return leaderEpoch == leaderEpochs[at] ? offset > offsets[at] : leaderEpoch > leaderEpochs[at];
    }

    /** Returns the log truncation that a delivery reveals, if the delivery is new although its offset has been seen. */
    public Optional<Truncation> truncationBefore(Delivery delivery, TopicCatalogue topics) {
        int at = Arrays.binarySearch(sources, source(delivery.getGeneration(), delivery.getPartition()));
        if (at < 0 || delivery.getLeaderEpoch() <= leaderEpochs[at] || delivery.getOffset() > offsets[at]) {
            return Optional.empty();
        }
        String topic = topics.at(new Generation(delivery.getGeneration(), topics.partitions()))
                .publications();
        return Optional.of(new Truncation(
                new TopicPartition(topic, delivery.getPartition()),
                (int) leaderEpochs[at],
                delivery.getOffset(),
                offsets[at] + 1));
    }

    /**
     * Marks the delivery's publication as seen. Returns false if it had been seen before, which makes it a duplicate.
     */
    public boolean advance(Delivery delivery) {
        return advance(
                source(delivery.getGeneration(), delivery.getPartition()),
                delivery.getLeaderEpoch(),
                delivery.getOffset());
    }

    /** Marks the publication at this position, and all earlier ones in its partition, as seen. */
    public void advance(SourcePosition position) {
        advance(source(position.generation(), position.partition()), /* leaderEpoch= */ 0, position.offset());
    }

    /** Advances to the offsets of {@code other} as {@link #advance(SourcePosition)} does, without their epochs. */
    public void advanceOffsets(Watermarks other) {
        for (int i = 0; i < other.sources.length; i++) {
            advance(other.sources[i], /* leaderEpoch= */ 0, other.offsets[i]);
        }
    }

    /** Returns new watermarks that cover only what both this object and {@code other} cover. */
    public Watermarks lowest(Watermarks other) {
        Watermarks lowest = copy();
        Arrays.setAll(lowest.offsets, i -> Math.min(offsets[i], other.offsetIn(sources[i])));
        return lowest;
    }

    /** Marks the publication at this position, and all later ones in its partition, as not seen. */
    public void truncate(SourcePosition from) {
        int at = Arrays.binarySearch(sources, source(from.generation(), from.partition()));
        if (at >= 0) {
            offsets[at] = Math.min(offsets[at], from.offset() - 1);
        }
    }

    private boolean advance(long source, long leaderEpoch, long offset) {
        int at = Arrays.binarySearch(sources, source);
        if (at < 0) {
            sources = inserted(sources, ~at, source);
            leaderEpochs = inserted(leaderEpochs, ~at, leaderEpoch);
            offsets = inserted(offsets, ~at, offset);
            return true;
        }
        if (!isNew(at, leaderEpoch, offset)) {
            return false;
        }
        if (leaderEpochs[at] != leaderEpoch) {
            leaderEpochs = leaderEpochs.clone();
            leaderEpochs[at] = leaderEpoch;
        }
        offsets[at] = offset;
        return true;
    }

    /** Returns equal watermarks that share as much memory as possible with {@code other}. Neither may change later. */
    public Watermarks sharedWith(Watermarks other) {
        if (!Arrays.equals(sources, other.sources) || !Arrays.equals(leaderEpochs, other.leaderEpochs)) {
            return this;
        }
        sources = other.sources;
        leaderEpochs = other.leaderEpochs;
        return Arrays.equals(offsets, other.offsets) ? other : this;
    }

    public Watermarks copy() {
        return merged(this);
    }

    /** Returns new watermarks that have, for each partition, the later position of this object and {@code other}. */
    public Watermarks merged(Watermarks other) {
        Watermarks merged = new Watermarks();
        // These two arrays can be shared, because they are replaced and never changed.
        merged.sources = sources;
        merged.leaderEpochs = leaderEpochs;
        merged.offsets = offsets.clone();
        for (int i = 0; i < other.sources.length; i++) {
            merged.advance(other.sources[i], other.leaderEpochs[i], other.offsets[i]);
        }
        return merged;
    }

    /**
     * Returns the watermarks as a flat list of triples: generation, partition and offset. The upper 32 bits of the
     * partition hold the leader epoch.
     */
    public List<Long> toList() {
        List<Long> triples = new ArrayList<>(FIELDS * sources.length);
        for (int i = 0; i < sources.length; i++) {
            long partition = (leaderEpochs[i] << Integer.SIZE) | Integer.toUnsignedLong((int) sources[i]);
            Collections.addAll(triples, sources[i] >> Integer.SIZE, partition, offsets[i]);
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
