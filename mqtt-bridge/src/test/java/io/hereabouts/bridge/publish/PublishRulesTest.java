package io.hereabouts.bridge.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.config.BridgedTopics;
import io.hereabouts.bridge.publish.PublishRules.Accept;
import io.hereabouts.bridge.publish.PublishRules.Facts;
import io.hereabouts.bridge.publish.PublishRules.Refuse;
import io.hereabouts.model.entity.EntityId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class PublishRulesTest {

    /** A message, whether its client may publish it, and whether Kafka is down. */
    private record Case(Facts facts, boolean permitted, boolean kafkaDown) {}

    private static PublishRules rules(boolean kafkaDown) {
        return new PublishRules("entity", 100, id -> !id.value().equals("unknown"), () -> kafkaDown, Optional::empty);
    }

    private static PublishRules.Decision decide(Case c) {
        return rules(c.kafkaDown()).decide(c.facts(), entity -> c.permitted());
    }

    @Test
    void shouldTakeWhatIsInOrder() {
        assertThat(decide(new Case(new Facts("a", 1, 100, 0, List.of("road/1")), true, false)))
                .isEqualTo(new Accept(EntityId.of("road/1")));
    }

    @Test
    void shouldTakeWhatFitsIntoARecord() {
        assertThat(decide(new Case(new Facts("a", 1, 100, 1_999_900, List.of("road/1")), true, false)))
                .isEqualTo(new Accept(EntityId.of("road/1")));
    }

    @Test
    void shouldTakeQos2WhileKafkaIsDown() {
        assertThat(decide(new Case(new Facts("a", 2, 1, 0, List.of("road/1")), true, true)))
                .isEqualTo(new Accept(EntityId.of("road/1")));
    }

    @Test
    void shouldBridgeMessagesWithoutEntityUnlessTheyAreTooLargeOrKafkaIsDown() {
        assertThat(rules(false).checkBridged(new Facts("a", 1, 100, 1_999_900, List.of())))
                .isEmpty();
        assertThat(rules(true).checkBridged(new Facts("a", 0, 1, 0, List.of()))).isEmpty();
        assertThat(rules(true).checkBridged(new Facts("a", 2, 1, 0, List.of()))).isEmpty();
        assertThat(rules(true).checkBridged(new Facts("a", 1, 1, 0, List.of())))
                .hasValueSatisfying(refused -> assertThat(refused.code().code()).isEqualTo(0x97));
        assertThat(rules(false).checkBridged(new Facts("a", 0, 101, 0, List.of())))
                .hasValueSatisfying(refused -> {
                    assertThat(refused.code().code()).isEqualTo(0x95);
                    assertThat(refused.text()).contains("bridge.topics");
                });
    }

    @Test
    void shouldCarryTopicsThatAFilterMatchesAndNoneOfTheBrokersOwn() {
        BridgedTopics topics = BridgedTopics.of(List.of("a/#", "+/b"));
        assertThat(List.of("a", "a/x/y", "c/b")).allMatch(topics::matches);
        assertThat(List.of("c/b/d", "$SYS/b")).noneMatch(topics::matches);
        assertThat(BridgedTopics.of(List.of("#")).matches("$SYS/x")).isFalse();
        assertThat(BridgedTopics.NONE.matches("a")).isFalse();
        assertThatThrownBy(() -> BridgedTopics.of(List.of("a/#/b"))).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> BridgedTopics.of(List.of("$share/g/a")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("$share/g/a");
    }

    static Stream<Arguments> refusals() {
        return Stream.of(
                Arguments.of(
                        new Case(new Facts("a", 1, 100, 1_999_901, List.of("e")), true, false),
                        0x95,
                        "payload, topic and properties have 2000001 bytes"),
                Arguments.of(new Case(new Facts("a", 2, 1, 0, List.of("e")), false, true), 0x87, "publish to a"),
                Arguments.of(new Case(new Facts("a", 1, 1, 0, List.of("e", "f")), true, false), 0x83, "found 2"),
                Arguments.of(new Case(new Facts("a", 1, 1, 0, List.of("")), true, false), 0x83, "empty"),
                Arguments.of(new Case(new Facts("a", 1, 101, 0, List.of("e")), true, false), 0x95, "101 bytes"),
                Arguments.of(new Case(new Facts("a", 1, 1, 0, List.of("e")), false, false), 0x87, "publish to a"),
                Arguments.of(new Case(new Facts("a", 1, 1, 0, List.of("unknown")), true, false), 0x83, "unknown"),
                Arguments.of(new Case(new Facts("a", 1, 1, 0, List.of("e")), true, true), 0x97, "Kafka"));
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void shouldRefuseNamingWhatIsWrong(Case facts, int code, String text) {
        Refuse refuse = (Refuse) decide(facts);
        assertThat(refuse.code().code()).isEqualTo(code);
        assertThat(refuse.text()).contains(text);
    }
}
