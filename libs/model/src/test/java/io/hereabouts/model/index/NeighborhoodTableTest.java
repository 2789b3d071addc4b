package io.hereabouts.model.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.Seeds;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class NeighborhoodTableTest {

    private static final int IDS = 3_000;

    /**
     * Returns an id that collides with others. Many ids share a hash slot at any table size, and some also share the
     * handle, which is the first half of the id.
     */
    private static NeighborhoodId id(int n) {
        return NeighborhoodId.of(String.format("%08x%08x%016x", n % 5, n % 7 * 16, n));
    }

    @ParameterizedTest
    @MethodSource(Seeds.FIXED_AND_RANDOM)
    void shouldHoldWhatAMapHolds(long seed) {
        Random random = new Random(seed);
        NeighborhoodTable table = new NeighborhoodTable(new NeighborhoodRoutes());
        Map<NeighborhoodId, Integer> map = new HashMap<>();
        for (int i = 0; i < 20_000; i++) {
            NeighborhoodId id = id(random.nextInt(IDS));
            int known = table.find(id);
            assertThat(known).isEqualTo(map.getOrDefault(id, NeighborhoodTable.UNKNOWN));
            if (known == NeighborhoodTable.UNKNOWN) {
                map.put(id, table.create(id));
            } else if (random.nextInt(3) > 0) {
                table.remove(known);
                map.remove(id);
            }
        }
        assertThat(new HashSet<>(map.values())).hasSameSizeAs(map.keySet());
        assertThat(map.values()).allMatch(code -> code < table.codes());
        assertThat(table.codes()).isLessThanOrEqualTo(IDS);
        map.forEach((id, code) -> assertThat(table.find(id)).isEqualTo(code));
    }
}
