package io.hereabouts.cluster.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cluster.publish.PointTable.Row;
import io.hereabouts.model.geofence.Location;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class PointTableTest {

    private static final List<String> PREFIXES = List.of("", "a", "a/", "ä/", "\uD83D\uDE8C/", "b'/", "0");

    @AutoClose
    private final PointTable table = new PointTable();

    @Test
    void shouldAgreeWithAMapThroughRandomChanges() {
        Random random = new Random(1);
        Map<String, Row> expected = new HashMap<>();
        for (int step = 0; step < 20_000; step++) {
            String prefix = PREFIXES.get(random.nextInt(PREFIXES.size()));
            String entity = prefix + random.nextInt(2);
            Location point = new Location(random.nextDouble(-180, 180), random.nextInt(-90, 90));
            switch (random.nextInt(4)) {
                case 0 -> {
                    Row row = new Row(entity, random.nextBoolean() ? point : null);
                    table.put(row);
                    expected.put(entity, row);
                }
                case 1 -> {
                    table.remove(entity);
                    expected.remove(entity);
                }
                default -> {
                    assertThat(table.get(entity)).isEqualTo(Optional.ofNullable(expected.get(entity)));
                    assertThat(table.hasPrefix(prefix))
                            .isEqualTo(expected.keySet().stream().anyMatch(id -> id.startsWith(prefix)));
                }
            }
        }
    }

    @Test
    void shouldKeepMoreEntitiesThanFitIntoItsMemory() {
        String prefix = "sensor/".repeat(30);
        for (int i = 0; i < 120_000; i++) {
            table.put(new Row(prefix + i, new Location(i / 1e3, 0)));
        }

        for (int i = 0; i < 120_000; i += 997) {
            assertThat(table.get(prefix + i).map(Row::point)).contains(new Location(i / 1e3, 0));
        }
    }

    @Test
    void shouldStayEmptyAfterItIsClosed() {
        Row row = new Row("a", new Location(1, 2));
        table.put(row);
        assertThat(table.get("a")).contains(row);

        table.close();
        table.put(row);

        assertThat(table.get("a")).isEmpty();
        assertThat(table.hasPrefix("")).isFalse();
    }
}
