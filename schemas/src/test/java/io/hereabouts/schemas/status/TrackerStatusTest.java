package io.hereabouts.schemas.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TrackerStatusTest {

    /** 100 collections, 100 silence rules, 100 alarms and 50 webhooks. */
    private static final int MOST_RULES = 350;

    @Test
    void shouldReadItsMetadataAndIgnoreOtherMetadata() {
        var problem = new RuleProblem("silence", "a b", "fails");
        var status = new TrackerStatus(
                "1@host", 7, Optional.of("why"), Optional.empty(), TrackerStatus.byHash(List.of(problem)));

        assertThat(TrackerStatus.of(List.of(offset(status.toMetadata()), offset("3fa2\nfull: x"), offset(""))))
                .containsExactly(status);
        assertThat(status.problemOf("silence", "a b")).contains(problem);
        assertThat(status.problemOf("alarms", "a b")).isEmpty();
    }

    /** Kafka refuses a commit with more metadata, and the tracker would then forward its events again and again. */
    @ParameterizedTest
    @ValueSource(ints = {1, 20, 10_000})
    void shouldFitEveryRuleWithAProblemIntoTheMetadataOfAnOffset(int characters) {
        String text = "€".repeat(characters);
        List<RuleProblem> problems = IntStream.range(0, MOST_RULES)
                .mapToObj(n -> new RuleProblem("collections", "€".repeat(125) + n, n + text))
                .toList();

        TrackerStatus read = writtenAndRead(text, problems);

        assertThat(problems)
                .allMatch(each -> read.problemOf(each.key(), each.name()).isPresent());
    }

    @Test
    void shouldKeepATextThatManyRulesShare() {
        List<RuleProblem> problems = IntStream.range(0, MOST_RULES)
                .mapToObj(n -> new RuleProblem("collections", "site-" + n, "x".repeat(300) + n % 3))
                .toList();

        assertThat(writtenAndRead("", problems).problems()).isEqualTo(TrackerStatus.byHash(problems));
    }

    private static TrackerStatus writtenAndRead(String text, List<RuleProblem> problems) {
        String metadata = new TrackerStatus(
                        "1@" + "h".repeat(255), 7, Optional.of(text), Optional.of(text), TrackerStatus.byHash(problems))
                .toMetadata();
        assertThat(metadata.getBytes(StandardCharsets.UTF_8)).hasSizeLessThanOrEqualTo(4_096);
        return TrackerStatus.of(List.of(offset(metadata))).get(0);
    }

    private static OffsetAndMetadata offset(String metadata) {
        return new OffsetAndMetadata(0, metadata);
    }
}
