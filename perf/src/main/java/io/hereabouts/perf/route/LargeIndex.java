package io.hereabouts.perf.route;

import io.hereabouts.model.entity.EntityId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Many neighborhoods, each with a random choice of the entities; and publications about entities that some neighborhood
 * has. For one thread.
 */
final class LargeIndex {

    private static final int TOPIC_NAMES = 1_000;

    private final FixedRateFixture fixture;
    private final BitSet covered = new BitSet();
    private final SplittableRandom random;

    private LargeIndex(FixedRateFixture fixture, long seed) {
        this.fixture = fixture;
        this.random = new SplittableRandom(seed);
    }

    /**
     * Returns when Kafka has the neighborhoods.
     *
     * @param size entities of a neighborhood, at most as many as there are
     */
    static LargeIndex write(FixedRateFixture fixture, long seed, int neighborhoods, int size, int entities) {
        LargeIndex index = new LargeIndex(fixture, seed);
        for (int n = 0; n < neighborhoods; n++) {
            fixture.add(RouteInputs.neighborhood(n), index.draw(size, entities));
        }
        fixture.inputs().flush();
        return index;
    }

    private List<EntityId> draw(int size, int entities) {
        int[] drawn = IntStream.generate(() -> random.nextInt(entities))
                .distinct()
                .limit(size)
                .toArray();
        Arrays.stream(drawn).forEach(covered::set);
        return Arrays.stream(drawn).mapToObj(RouteInputs::entity).toList();
    }

    /** Publications of some of the entities, each ready to be sent again and again. */
    List<ProducerRecord<byte[], byte[]>> publications(int count, int payloadBytes) {
        int[] candidates = covered.stream().toArray();
        List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int e = candidates[random.nextInt(candidates.length)];
            records.add(fixture.inputs()
                    .publication(RouteInputs.entity(e), "perf/state/" + e % TOPIC_NAMES, payloadBytes, random));
        }
        return records;
    }
}
