package io.hereabouts.bridge.retained;

import static io.hereabouts.bridge.retained.RetainedRecord.at;
import static io.hereabouts.bridge.retained.RetainedRecord.kept;
import static io.hereabouts.bridge.retained.RetainedRecord.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.retained.RetainedTable.Change;
import io.hereabouts.runtime.http.BoundingBox;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RetainedTableTest {

    private static final RetainedKey KEY = new RetainedKey("a", "e");

    private final RetainedTable table = new RetainedTable(10_000);

    @Test
    void shouldKeepTheLastByTheOrderOfPublicationsWhateverComesLast() {
        assertThat(table.put(kept("a", "e", 5))).isEqualTo(Change.APPLIED);
        assertThat(table.put(kept("a", "e", 4))).isEqualTo(Change.OLDER);
        assertThat(table.put(kept("a", "e", 5))).isEqualTo(Change.SAME);
        assertThat(table.clear(KEY, version(3))).isEqualTo(Change.OLDER);
        assertThat(table.ofEntity("e")).singleElement().hasToString("a about e at " + at(5));
    }

    @Test
    void shouldRememberAClearAgainstWhatIsOlder() {
        table.put(kept("a", "e", 5));
        assertThat(table.clear(KEY, version(7))).isEqualTo(Change.APPLIED);
        assertThat(table.isEmpty()).isTrue();
        assertThat(table.put(kept("a", "e", 6))).isEqualTo(Change.OLDER);
        assertThat(table.version(KEY)).isEqualTo(version(7));
        assertThat(table.put(kept("a", "e", 8))).isEqualTo(Change.APPLIED);
        assertThat(table.bytes()).isPositive();
        table.forget(KEY);
        assertThat(table.bytes()).isZero();
        assertThat(table.ofEntity("e")).isEmpty();
    }

    @Test
    void shouldChargeOnlyTheGrowthOfAPublicationThatReplacesOneOfTheSameUserOrOfNone() throws Exception {
        byte[] framed = kept("a", "e", 5).framed();
        table.put(kept("a", "e", 5));
        assertThat(table.growth("alice", KEY, framed.length + 1)).isOne();

        var record = RetainedRecord.record(framed);
        record.headers().add("user", "alice".getBytes(StandardCharsets.UTF_8));
        table.put(Retained.of(KEY, version(6), record));
        assertThat(table.growth("alice", KEY, framed.length)).isZero();
        assertThat(table.growth("bob", KEY, framed.length)).isEqualTo(table.bytes());

        table.clear(KEY, version(7));
        assertThat(table.memory().available("alice")).isEqualTo(table.memory().available("bob"));
    }

    @Test
    void shouldListTheStandingMessagesOfABoxUntilTheyEnd() throws Exception {
        long end = RetainedRecord.APPENDED_AT + 60_000;
        table.put(fromSource("a", "CIRCLE (179.9 0, 500)", 1));
        table.put(fromSource("b", "ENVELOPE (-179, -178, 1, 0)", 2));
        table.put(fromSource("elsewhere", "CIRCLE (8 49, 500)", 3));
        table.put(kept("without", "e", 4));

        assertThat(standing(end - 1)).containsExactly("a", "b");
        assertThat(standing(end)).isEmpty();

        table.put(kept("a", "e", 5));
        assertThat(standing(0)).containsExactly("b");
        table.clear(new RetainedKey("b", "e"), version(6));
        assertThat(standing(0)).isEmpty();
    }

    private Stream<String> standing(long now) {
        return table.catalog()
                .standingIn(new BoundingBox(170, -5, -170, 5), RetainedKey.before(""), now)
                .map(message -> message.key().topic());
    }

    private static Retained fromSource(String topic, String geofence, long offset) throws UndecodableException {
        var publication = Publication.newBuilder(RetainedRecord.publication(topic, "x", 60L))
                .setEdge("")
                .setGeofence(geofence)
                .build();
        return Retained.of(
                new RetainedKey(topic, "e"), version(offset), RetainedRecord.record(Framing.encode(publication)));
    }

    @Test
    void shouldNotTakeWhatIsNoPublicationToItsTopic() {
        byte[] framed = Framing.encode(RetainedRecord.publication("b", "x", null));
        assertThatThrownBy(() -> Retained.of(KEY, version(1), RetainedRecord.record(framed)))
                .isInstanceOf(UndecodableException.class);
        assertThatThrownBy(() -> Retained.of(KEY, version(1), RetainedRecord.record(new byte[] {1, 2})))
                .isInstanceOf(UndecodableException.class);
    }

    /**
     * In any order of records, the record with the highest position wins for each key, and only the winners count
     * toward the table's memory.
     */
    @Test
    void shouldEndTheSameInWhateverOrder() {
        for (long seed : new long[] {1, 2, System.nanoTime()}) {
            System.out.println("retained table: seed " + seed);
            Random random = new Random(seed);
            RetainedTable shuffled = new RetainedTable(Long.MAX_VALUE);
            Map<RetainedKey, Long> highest = new HashMap<>();
            Map<RetainedKey, Boolean> cleared = new HashMap<>();
            for (int i = 0; i < 2_000; i++) {
                RetainedKey key = new RetainedKey("t" + random.nextInt(3), "e" + random.nextInt(20));
                long offset = random.nextInt(100_000) * 100L + i % 100;
                boolean clears = random.nextInt(4) == 0;
                if (clears) {
                    shuffled.clear(key, version(offset));
                } else {
                    shuffled.put(kept(key.topic(), key.entity(), offset));
                }
                if (offset > highest.getOrDefault(key, -1L)) {
                    highest.put(key, offset);
                    cleared.put(key, clears);
                }
            }
            long bytes = 0;
            for (Map.Entry<RetainedKey, Long> each : highest.entrySet()) {
                Retained retained = shuffled.get(each.getKey());
                assertThat(retained == null).isEqualTo(cleared.get(each.getKey()));
                if (retained != null) {
                    assertThat(retained.position()).isEqualTo(at(each.getValue()));
                    assertThat(shuffled.ofEntity(each.getKey().entity())).contains(retained);
                    bytes += Retained.bytes(retained.key(), retained.framed().length);
                }
            }
            assertThat(shuffled.bytes()).isEqualTo(bytes);
        }
    }
}
