package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the rule key and the setting that decide when history is deleted. */
class KeepTest {

    @Test
    void shouldKeepMessagesAndEventsFor90DaysByDefault() throws Exception {
        assertThat(RuleSet.parse("history: {a: {topic: a}, b: {keep: 3650d}}", DescriptorLimits.DEFAULT)
                        .history())
                .containsExactly(
                        new HistoryRule("a", TopicFilter.parse("a"), 90),
                        new HistoryRule("b", TopicFilter.parse("#"), 3_650));
        assertThat(config(Map.of()).keepEventsDays()).isEqualTo(90);
        assertThat(config(Map.of("history.keep-events", "7d")).keepEventsDays()).isEqualTo(7);
    }

    @Test
    void shouldKeepPositionsFor30DaysUnlessTheSettingSaysOtherwise() throws Exception {
        assertThat(config(Map.of()).keepPositionsDays()).isEqualTo(30);
        assertThat(config(Map.of("history.keep-positions", "0d")).keepPositionsDays())
                .isZero();
        assertThatThrownBy(() -> config(Map.of("history.keep-positions", "3h")))
                .hasMessageContainingAll("history.keep-positions", "whole days from 0d to 3650d");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0d", "3651d", "36h", "3m"})
    void shouldRefuseADurationThatIsNotWholeDaysWithinTheLimits(String keep) {
        assertThatThrownBy(() -> RuleSet.parse("history: {a: {keep: " + keep + "}}", DescriptorLimits.DEFAULT))
                .hasMessageContainingAll("keep", "whole days from 1d to 3650d");
        assertThatThrownBy(() -> config(Map.of("history.keep-events", keep)))
                .hasMessageContainingAll("history.keep-events", "whole days from 1d to 3650d");
    }

    @Test
    void shouldRefuseMoreThan16HistoryRules() throws Exception {
        assertThat(RuleSet.parse(rules(16, i -> "#"), DescriptorLimits.DEFAULT).history())
                .hasSize(16);
        assertThatThrownBy(() -> RuleSet.parse(rules(17, i -> "#"), DescriptorLimits.DEFAULT))
                .hasMessageContainingAll("history", "16");
    }

    @Test
    void shouldRefuseRulesThatLetAPublisherCreateManyTables() throws Exception {
        assertThat(RuleSet.parse(rules(16, i -> "+/" + i + "/#"), DescriptorLimits.DEFAULT)
                        .history())
                .hasSize(16);
        assertThat(RuleSet.parse(rules(16, i -> "a/".repeat(i) + "#"), DescriptorLimits.DEFAULT)
                        .history())
                .hasSize(16);
        assertThatThrownBy(() -> RuleSet.parse(rules(7, i -> "+/".repeat(i) + "a/#"), DescriptorLimits.DEFAULT))
                .hasMessageContaining("overlap in more than 64 ways");
    }

    private static String rules(int count, IntFunction<String> topic) {
        return IntStream.range(0, count)
                .mapToObj(i -> "r" + i + ": {topic: '" + topic.apply(i) + "'}")
                .collect(Collectors.joining(", ", "history: {", "}"));
    }

    private static RecorderConfig config(Map<String, String> settings) throws InvalidSettingsException {
        return RecorderConfig.of(
                Settings.load(Optional.empty(), settings, Map.of()),
                KafkaConnection.to("localhost:9092"),
                TopicCatalogue.withPartitions(12));
    }
}
