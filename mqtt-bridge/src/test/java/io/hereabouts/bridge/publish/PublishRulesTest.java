package io.hereabouts.bridge.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class PublishRulesTest {

    private final PublishRules rules =
            new PublishRules("entity", id -> !id.value().equals("unknown"));

    @Test
    void shouldKeyAMessageByItsEntity() throws RefusedException {
        assertThat(rules.keyOf("c", "a", List.of("road/1"), entity -> true)).isEqualTo("road/1");
    }

    @Test
    void shouldKeyAMessageWithoutEntityByItsPublisherOnAllTopics() throws RefusedException {
        assertThat(rules.keyOf("c", "a", List.of(), entity -> true))
                .isEqualTo(rules.keyOf("c", "b", List.of(), entity -> true))
                .isNotEqualTo(rules.keyOf("d", "a", List.of(), entity -> true));
    }

    static Stream<Arguments> refusals() {
        return Stream.of(
                Arguments.of(List.of("e", "f"), true, 0x83, "found 2"),
                Arguments.of(List.of(""), true, 0x83, "empty"),
                Arguments.of(List.of("unknown"), true, 0x83, "no entity unknown"),
                Arguments.of(List.of("unknown"), false, 0x87, "publish to a about unknown"),
                Arguments.of(List.of(), false, 0x87, "publish to a"));
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void shouldRefuseNamingWhatIsWrong(List<String> entities, boolean permitted, int code, String text) {
        assertThatThrownBy(() -> rules.keyOf("c", "a", entities, entity -> permitted))
                .hasMessageContaining(text)
                .isInstanceOfSatisfying(
                        RefusedException.class,
                        e -> assertThat(e.reason().code().code()).isEqualTo(code));
    }
}
