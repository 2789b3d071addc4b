package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConsumerCheckpointTest {

    private static final String MARKS = "1.0.5 1.1.zz";

    @Test
    void shouldGiveOnlyLaggingClientsWhatTheyLack() {
        ConsumerCheckpoint written = new ConsumerCheckpoint(100, MARKS).with(900, Map.of("slow", 120L, "slower", 100L));

        ConsumerCheckpoint read = ConsumerCheckpoint.parse(100, written.text());

        assertThat(read).isEqualTo(written);
        assertThat(read.watermarks()).isEqualTo(MARKS);
        assertThat(read.hasProcessed("slow", 119)).isTrue();
        assertThat(read.hasProcessed("slow", 120)).isFalse();
        assertThat(read.hasProcessed("slower", 100)).isFalse();
        assertThat(read.hasProcessed("another", 899)).isTrue();
        assertThat(read.hasProcessed("another", 900)).isFalse();
    }

    @Test
    void shouldSendNoDuplicatesToClientsWhereOnlyAGroupHoldsTheOffsetBack() {
        ConsumerCheckpoint read = ConsumerCheckpoint.parse(
                100, new ConsumerCheckpoint(100, MARKS).with(900, Map.of()).text());
        assertThat(read.hasProcessed("anybody", 899)).isTrue();
        assertThat(read.hasProcessed("anybody", 900)).isFalse();
    }

    @Test
    void shouldReadWhatAnEarlierBuildWrote() {
        ConsumerCheckpoint read = ConsumerCheckpoint.parse(100, MARKS);
        assertThat(read).isEqualTo(new ConsumerCheckpoint(100, MARKS));
        assertThat(read.text()).isEqualTo(MARKS);
        assertThat(read.hasProcessed("anybody", 100)).isFalse();
        assertThat(ConsumerCheckpoint.parse(100, "").watermarks()).isEmpty();
    }

    @Test
    void shouldCheckpointEarlierWhereLaggingClientsAreTooMany() {
        Map<String, Long> behind = new HashMap<>();
        for (int i = 0; i < 10_000; i++) {
            behind.put("client " + i, 1_000L + i);
        }
        ConsumerCheckpoint point = new ConsumerCheckpoint(1_000, MARKS).with(2_000_000, behind);

        assertThat(point.text().length()).isBetween(ConsumerCheckpoint.MAX_CHARS / 2, ConsumerCheckpoint.MAX_CHARS);
        ConsumerCheckpoint read = ConsumerCheckpoint.parse(1_000, point.text());
        behind.forEach((client, at) -> assertThat(read.hasProcessed(client, at))
                .as("%s lacks %s", client, at)
                .isFalse());
        assertThat(read.hasProcessed("another", read.read() - 1)).isTrue();
        assertThat(read.hasProcessed("another", read.read())).isFalse();
        assertThat(read.read()).isGreaterThan(1_100);
    }

    @Test
    void shouldNotTakeNewRecordsForOldOnesWhereKafkaHasLostSome() {
        ConsumerCheckpoint point = new ConsumerCheckpoint(100, MARKS).with(900, Map.of("slow", 120L));
        assertThat(point.before(900)).isEqualTo(point);
        assertThat(point.before(500).hasProcessed("another", 500)).isFalse();
        assertThat(point.before(500).hasProcessed("another", 499)).isTrue();
        assertThat(point.before(50).hasProcessed("another", 100)).isFalse();
    }

    @Test
    void shouldRefuseWhatItDidNotWrite() {
        assertThatThrownBy(() -> ConsumerCheckpoint.parse(100, MARKS + ";5 x"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'x'");
    }
}
