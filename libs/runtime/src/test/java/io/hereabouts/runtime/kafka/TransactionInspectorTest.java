package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionInspectorTest {
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);

    @ParameterizedTest
    @CsvSource({
        "ONGOING, 5, true, true, false",
        "PREPARE_COMMIT, 6, true, true, false",
        "PREPARE_COMMIT, 5, true, false, false",
        "PREPARE_COMMIT, 5, true, true, true",
        "ONGOING, 4, true, true, true",
        "ONGOING, 6, false, true, true",
        "COMPLETE_COMMIT, 6, false, true, true"
    })
    void shouldFindThatATransactionOfEpoch5HangsOnlyIfNoMarkerCanEndIt(
            TransactionState state, int epoch, boolean listsPartition, boolean markersBumpEpoch, boolean hangs) {
        var open = new TransactionInspector.PartitionProducer(
                EVENTS, new ProducerState(7, 5, 0, 0, OptionalInt.empty(), OptionalLong.of(0)));
        var coordinator = new TransactionDescription(
                1, state, 7, epoch, 10_000, OptionalLong.empty(), listsPartition ? Set.of(EVENTS) : Set.of());

        assertThat(open.isAbandonedBy(coordinator, markersBumpEpoch)).isEqualTo(hangs);
    }
}
