package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

class TrackerStatusTest {

    @Test
    void shouldReadItsMetadataAndIgnoreThatOfVersion2() {
        var status = new TrackerStatus(
                "1@host", 7, Optional.of("why"), Optional.empty(), List.of(new RuleProblem("silence", "a b", "fails")));

        assertThat(TrackerStatus.of(List.of(offset(status.toMetadata()), offset("3fa2\nfull: x"), offset(""))))
                .containsExactly(status);
    }

    /** Kafka refuses a commit with more metadata, and the tracker would then forward its events again and again. */
    @Test
    void shouldFitIntoTheMetadataOfAnOffset() {
        String text = "€".repeat(10_000);
        var problem = new RuleProblem("collections", "customers", text);

        String metadata = new TrackerStatus(
                        "1@host", 7, Optional.of(text), Optional.of(text), Collections.nCopies(100, problem))
                .toMetadata();

        assertThat(metadata.getBytes(StandardCharsets.UTF_8)).hasSizeLessThanOrEqualTo(4_096);
        assertThat(TrackerStatus.of(List.of(offset(metadata))).get(0).problems())
                .singleElement()
                .asString()
                .endsWith("(the tracker's log has 99 more problems)");
    }

    private static OffsetAndMetadata offset(String metadata) {
        return new OffsetAndMetadata(0, metadata);
    }
}
