package io.hereabouts.world.importing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class IdHashSetTest {

    @Test
    void shouldKnowWhatASetKnows() {
        Random random = new Random(7);
        IdHashSet seen = new IdHashSet();
        Set<String> oracle = new HashSet<>();
        for (int i = 0; i < 20_000; i++) {
            String id = "way/" + random.nextInt(10_000);
            assertThat(seen.add(id)).as(id).isEqualTo(oracle.add(id));
        }
    }
}
