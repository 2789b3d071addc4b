package io.hereabouts.schemas.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.avro.PartitionExpansionState;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;

class GenerationsTest {

    private static final Generation FIRST = Generation.first(12);
    private static final Generation SECOND = new Generation(2, 20);

    @Test
    void shouldExpandStepByStepAndSayWherePublicationsGo() throws Exception {
        Generations only = Generations.only(FIRST);
        Generations preparing = only.preparing(20);
        Generations switched = preparing.switched();

        assertThat(only.published()).isEqualTo(FIRST);
        assertThat(preparing.published()).isEqualTo(FIRST);
        assertThat(preparing.all()).isEqualTo(List.of(FIRST, SECOND));
        assertThat(switched.published()).isEqualTo(SECOND);
        assertThat(switched.current()).isEqualTo(FIRST);
        assertThat(switched.completed()).isEqualTo(Generations.only(SECOND));
        for (Generations state : List.of(only, preparing, preparing.aborted(), switched, switched.completed())) {
            assertThat(Generations.parse(state.value(), state.headers())).isEqualTo(state);
        }
    }

    @Test
    void shouldNotUseTheNumberOfAGenerationThatWasAbortedAgain() {
        Generations aborted = Generations.only(FIRST).preparing(20).aborted();

        assertThat(aborted.all()).containsExactly(FIRST);
        assertThat(aborted.preparing(20).next()).contains(new Generation(3, 20));
    }

    @Test
    void shouldReadARecordWithoutHeaders() throws Exception {
        Generations preparing = Generations.only(FIRST).preparing(20);

        assertThat(Generations.parse(preparing.value(), new RecordHeaders())).isEqualTo(preparing);
    }

    @Test
    void shouldNameTheTopicsOfEachGeneration() {
        TopicCatalogue topics = TopicCatalogue.withPartitions(12);

        assertThat(topics.publications()).isEqualTo("hereabouts.publications");
        assertThat(topics.at(SECOND).publications()).isEqualTo("hereabouts.publications.g2");
        assertThat(topics.at(SECOND).filters()).isEqualTo("hereabouts.filters.g2");
        assertThat(topics.at(SECOND).partitions()).isEqualTo(20);
        assertThat(topics.at(SECOND).entities()).isEqualTo(topics.entities());
        assertThat(topics.at(SECOND).entityPartitions()).isEqualTo(12);
    }

    @Test
    void shouldRefuseWhatCannotBe() {
        assertThatThrownBy(() -> Generations.only(FIRST).switched()).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new Generations(SECOND, Optional.of(FIRST), false, 2))
                .hasMessage("generation 1 (12 partitions) does not follow generation 2 (20 partitions)");
        assertThatThrownBy(() -> Generation.first(0)).hasMessage("topics.partitions is 0, expected at least 1");
        assertThatThrownBy(() -> Generations.parse(
                        Framing.encode(new PartitionExpansionState(0, 12, 0, 0, false)), new RecordHeaders()))
                .isInstanceOf(UndecodableException.class);
        assertThatThrownBy(() -> Generations.parse(
                        Framing.encode(new PartitionExpansionState(1, 12, 0, 0, true)), new RecordHeaders()))
                .isInstanceOf(UndecodableException.class);
    }
}
