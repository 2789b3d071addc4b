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
 * Which generations there are, and which of them publications go to: what the only record of the Kafka topic {@code
 * generations} says. A partition expansion goes through {@link #preparing}, {@link #switched} and {@link #completed},
 * in this order. Immutable.
 *
 * @param current the one that routers route
 * @param next the one that is being prepared
 * @param switching whether publications go to the next one
 * @param highest the highest number that a generation ever had. That of one which was aborted is not reused: records of
 *     its routers may still be on its way to an edge
 */
public record Generations(Generation current, Optional<Generation> next, boolean switching, int highest) {

    private static final byte[] KEY = "generations".getBytes(StandardCharsets.UTF_8);
    private static final String HIGHEST = "highest";

    /** @throws IllegalArgumentException if there is no next one to switch to, or the numbers do not ascend */
    public Generations {
        if (switching && next.isEmpty()) {
            throw new IllegalArgumentException("switching to no generation");
        }
        if (next.isPresent() && next.get().number() <= current.number()) {
            throw new IllegalArgumentException(next.get() + " does not follow " + current);
        }
        if (highest < next.orElse(current).number()) {
            throw new IllegalArgumentException(next.orElse(current) + " is beyond the highest, " + highest);
        }
    }

    /** Only this generation: no expansion is under way. */
    public static Generations only(Generation current) {
        return new Generations(current, Optional.empty(), false, current.number());
    }

    /** A next generation is there to be filled. */
    public Generations preparing(int partitions) {
        return new Generations(current, Optional.of(following(partitions)), false, highest + 1);
    }

    /** The generation that would be prepared next. */
    public Generation following(int partitions) {
        return new Generation(highest + 1, partitions);
    }

    /** The next generation is aborted. */
    public Generations aborted() {
        return new Generations(current, Optional.empty(), false, highest);
    }

    /** From now on publications go to the next generation. */
    public Generations switched() {
        return new Generations(current, next, true, highest);
    }

    /** The next generation is the only one. */
    public Generations completed() {
        return only(next.orElseThrow());
    }

    /** The one that publications are written to. */
    public Generation published() {
        return switching ? next.orElseThrow() : current;
    }

    /** Those that filters are written to: in all of them an interest has to be active. */
    public List<Generation> all() {
        return next.map(n -> List.of(current, n)).orElseGet(() -> List.of(current));
    }

    /** Key of the record. */
    public static byte[] key() {
        return KEY.clone();
    }

    /** Value of the record. */
    public byte[] value() {
        return Framing.encode(new PartitionExpansionState(
                current.number(),
                current.partitions(),
                next.map(Generation::number).orElse(0),
                next.map(Generation::partitions).orElse(0),
                switching));
    }

    /** Headers of the record. */
    public Headers headers() {
        return new RecordHeaders().add(HIGHEST, String.valueOf(highest).getBytes(StandardCharsets.UTF_8));
    }

    /** What a record says. */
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
