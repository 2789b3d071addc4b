package io.hereabouts.schemas.kafka;

import io.hereabouts.schemas.avro.PartitionExpansionState;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * The state of a partition expansion: which generations exist, and which generation receives new publications. This
 * state is the only record in the Kafka topic {@code generations}. An expansion calls {@link #preparing},
 * {@link #switched} and {@link #completed}, in this order. Immutable.
 *
 * @param current the generation whose publications the routers are routing
 * @param next the generation that is being prepared; empty if no expansion is in progress
 * @param switching whether new publications already go to the next generation
 * @param highest the highest generation number ever used. The number of an aborted generation is not reused, because
 *     records from its routers may still be on their way to an edge.
 */
public record Generations(Generation current, Optional<Generation> next, boolean switching, int highest) {

    private static final byte[] KEY = "generations".getBytes(StandardCharsets.UTF_8);
    private static final String HIGHEST = "highest";

    /**
     * Creates the state.
     *
     * @throws IllegalArgumentException if {@code switching} is set without a next generation, or if the numbers of
     *     {@code current}, {@code next} and {@code highest} are out of order
     */
    public Generations {
        if (switching && next.isEmpty()) {
            throw new IllegalArgumentException("switching is set, but there is no next generation");
        }
        if (next.isPresent() && next.get().number() <= current.number()) {
            throw new IllegalArgumentException(next.get() + " does not follow " + current);
        }
        if (highest < next.orElse(current).number()) {
            throw new IllegalArgumentException(next.orElse(current) + " is beyond the highest, " + highest);
        }
    }

    /** Returns the state in which only this generation exists, and no expansion is in progress. */
    public static Generations only(Generation current) {
        return new Generations(current, Optional.empty(), false, current.number());
    }

    /** Returns the state after an expansion has started: a next generation exists, but receives no publications yet. */
    public Generations preparing(int partitions) {
        return new Generations(current, Optional.of(following(partitions)), false, highest + 1);
    }

    /** Returns the generation that {@link #preparing} would create. */
    public Generation following(int partitions) {
        return new Generation(highest + 1, partitions);
    }

    /** Returns the state after the expansion has been aborted: only the current generation remains. */
    public Generations aborted() {
        return new Generations(current, Optional.empty(), false, highest);
    }

    /** Returns the state in which new publications go to the next generation. */
    public Generations switched() {
        return new Generations(current, next, true, highest);
    }

    /** Returns the state after the expansion has finished: the next generation has become the only generation. */
    public Generations completed() {
        return only(next.orElseThrow());
    }

    /** Returns the generation to which new publications are written. */
    public Generation published() {
        return switching ? next.orElseThrow() : current;
    }

    /** Returns the current generation and, if there is one, the next. An interest must be active in all of them. */
    public List<Generation> all() {
        return next.map(n -> List.of(current, n)).orElseGet(() -> List.of(current));
    }

    /** Returns the key of the only record in the Kafka topic {@code generations}. */
    public static byte[] key() {
        return KEY.clone();
    }

    /** Encodes this state as the value of its Kafka record. {@code highest} is in the {@link #headers} instead. */
    public byte[] value() {
        return Framing.encode(new PartitionExpansionState(
                current.number(),
                current.partitions(),
                next.map(Generation::number).orElse(0),
                next.map(Generation::partitions).orElse(0),
                switching));
    }

    /** Returns the headers of this state's Kafka record, which carry {@code highest}. */
    public Headers headers() {
        return new RecordHeaders().add(HIGHEST, String.valueOf(highest).getBytes(StandardCharsets.UTF_8));
    }

    public static Generations parse(byte[] value, Headers headers) throws UndecodableException {
        PartitionExpansionState state = Framing.decode(value, PartitionExpansionState.class);
        Header highest = headers.lastHeader(HIGHEST);
        try {
            return new Generations(
                    new Generation(state.getCurrent(), state.getPartitions()),
                    state.getNext() == 0
                            ? Optional.empty()
                            : Optional.of(new Generation(state.getNext(), state.getNextPartitions())),
                    state.getSwitching(),
                    highest == null || highest.value() == null
                            ? Math.max(state.getCurrent(), state.getNext())
                            : Integer.parseInt(new String(highest.value(), StandardCharsets.UTF_8)));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("invalid partition expansion state: " + e.getMessage());
        }
    }
}
