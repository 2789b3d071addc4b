package io.hereabouts.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.admin.TransactionsCheck.OpenTransaction;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class TransactionsCheckTest {

    private static final long PRODUCER = 7;
    private static final List<TransactionDescription> COMMITTED = List.of(new TransactionDescription(
            1, TransactionState.COMPLETE_COMMIT, PRODUCER, 1, 10_000, OptionalLong.empty(), Set.of()));

    @Test
    void shouldReportATransactionThatStaysOpenAfterItsCommit() {
        assertThat(TransactionsCheck.hanging(openAt(5), COMMITTED, openAt(5))).isEqualTo(openAt(5));
    }

    @Test
    void shouldNotReportAProducerWhoseCoordinatorAnsweredBetweenTwoTransactions() {
        assertThat(TransactionsCheck.hanging(openAt(5), COMMITTED, openAt(9))).isEmpty();
    }

    @Test
    void shouldNotReportTheTransactionOfAnotherApplication() {
        assertThat(TransactionsCheck.hanging(openAt(5), List.of(), openAt(5))).isEmpty();
    }

    private static List<OpenTransaction> openAt(long offset) {
        return List.of(new OpenTransaction(new TopicPartition("__consumer_offsets", 0), PRODUCER, offset));
    }
}
