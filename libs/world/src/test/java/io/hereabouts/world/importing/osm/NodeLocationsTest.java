package io.hereabouts.world.importing.osm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class NodeLocationsTest {

    @Test
    void shouldFindWhatIsNeededOfManyRunsAndNothingElse() throws IOException {
        Random random = new Random(17);
        TreeSet<Long> needed = new TreeSet<>();
        Map<Long, Integer> placed = new HashMap<>();
        // With runs of 2,000 ids, the 20,000 ids, which include duplicates, fill ten or more runs.
        try (NodeLocations locations = new NodeLocations(2_000)) {
            for (int i = 0; i < 20_000; i++) {
                long id = random.nextInt(30_000) - 100L + (random.nextBoolean() ? 0 : 1L << 33);
                needed.add(id);
                locations.need(id);
            }
            assertThat(locations.prepare()).isEqualTo(needed.size());
            for (long id = -200; id < 31_000; id++) {
                for (long node : new long[] {id, id + (1L << 33)}) {
                    int lon = random.nextInt();
                    if (random.nextInt(10) > 0) {
                        locations.put(node, lon, -lon);
                        placed.put(node, lon);
                    }
                }
            }
            for (long id = -200; id < 31_000; id++) {
                for (long node : new long[] {id, id + (1L << 33)}) {
                    Integer lon = needed.contains(node) ? placed.get(node) : null;
                    long place = locations.place(node);
                    if (lon == null) {
                        assertThat(place).as("node %d", node).isEqualTo(NodeLocations.ABSENT);
                    } else {
                        assertThat(NodeLocations.lon(place)).isEqualTo(lon / 1e7);
                        assertThat(NodeLocations.lat(place)).isEqualTo(-lon / 1e7);
                    }
                }
            }
        }
    }

    @Test
    void shouldHaveNoPlaceIfNothingIsNeeded() throws IOException {
        try (NodeLocations locations = new NodeLocations()) {
            assertThat(locations.prepare()).isZero();
            locations.put(1, 2, 3);
            assertThat(locations.place(1)).isEqualTo(NodeLocations.ABSENT);
        }
    }
}
