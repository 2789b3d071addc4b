package io.hereabouts.bridge.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;

class ProducerFailureTest {

    private static final long LATER = ProducerFailure.FATAL_AFTER.toNanos();

    private final ProducerFailure failure = new ProducerFailure();
    private final KafkaException cause = new KafkaException("in an error state");

    @Test
    void shouldBeFatalWhenTheProducerKeepsRejectingRecords() {
        failure.rejected(cause, 0);
        failure.rejected(cause, LATER - 1);
        assertThat(failure.fatal()).isEmpty();

        failure.rejected(cause, LATER);
        assertThat(failure.fatal()).get().asString().contains("in an error state");
    }

    @Test
    void shouldNotBeFatalWhenTheProducerHasAcceptedARecordInBetween() {
        failure.rejected(cause, 0);
        failure.accepted();
        failure.rejected(cause, LATER);

        assertThat(failure.fatal()).isEmpty();
    }
}
