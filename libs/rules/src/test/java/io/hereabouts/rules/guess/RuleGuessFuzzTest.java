package io.hereabouts.rules.guess;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithLength;
import com.code_intelligence.jazzer.mutation.annotation.WithUtf8Length;
import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.runtime.mqtt.PayloadText;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.MqttStrings;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fuzzes the guess of publish rules. Any messages give valid rules that match them, in bounded time and memory. */
class RuleGuessFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofMillis(500), 64L << 20);

    /** The ready rules are compiled at their first use, which must not count toward the limits. */
    @BeforeAll
    static void loadReadyRules() {
        var message = new SampleMessage("traccar", "", "", "2024-03-01T10:15:00Z", "{}", false, false);
        assertThat(RuleGuess.of(List.of(new Unrecognized(message, 1, null)))).hasSize(1);
    }

    static Stream<Arguments> seeds() {
        String fix = "{'lat':1.5,'lon':2.5,";
        return Stream.of(
                seed("gps/van7", fix + "'ts':1709288100,'acc':5}"),
                seed("{a}/'\"\\/ /\u2028/\ufeff/😀: x", fix + "'a}b_id':1,'\\u0000':2,'\\ud800':3}"),
                seed(" / ", "{'':{'':1},'id':'\\u001b[2J','pos':'1.5,2.5'}"),
                seed("/".repeat(100), "{'coordinates':[1e999,1e-999999999],'time':'9999-12-31T23:59:59'}"),
                seed("a/" + "7".repeat(900), "{'lat':1e99999999999,'lon':1}"),
                seed("語".repeat(300), "{'" + "語".repeat(90) + "_id':7}"),
                seed("a", "{" + fields("'time%1$d':'1/1/1%1$03d 1:1','lat%1$d':%1$d,'lon%1$d':1", 150) + "}"),
                seed("a", ("{'" + "k".repeat(99) + "':").repeat(8) + "{" + fields("'%d':1", 800) + "}".repeat(9)),
                seed("a", "[".repeat(SampleMessage.SMALL_PAYLOAD_BYTES)),
                seed("messages/1", "[{'ident':1,'position.speed':1}" + ",1".repeat(4_000) + "]"),
                seed("a", "{'\\u0000{':[{'in':{'a/b~(':{'id':1}},'0':{'coordinates':[1.5,2.5]}}]}"),
                seed("a", "{'$ @':{'':{'pos':'1.5,2.5'},'#':{'pos':1}}}"),
                arguments("cam/7", "cam/8", new byte[] {(byte) 0xff, 0, 1}));
    }

    private static String fields(String format, int count) {
        return IntStream.range(0, count).mapToObj(format::formatted).collect(Collectors.joining(","));
    }

    private static Arguments seed(String topic, String payload) {
        return arguments(topic, topic + "1", payload.replace('\'', '"').getBytes(UTF_8));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldGuessValidRulesWithinLimits(
            @NotNull @WithUtf8Length(max = 1_024) String topic,
            @NotNull @WithUtf8Length(max = 1_024) String otherTopic,
            byte @NotNull @WithLength(max = SampleMessage.SMALL_PAYLOAD_BYTES) [] payload) {
        PayloadText text = PayloadText.of(ByteBuffer.wrap(payload), /* isCut= */ false);
        List<Unrecognized> messages = Stream.of(topic, otherTopic)
                .filter(RuleGuessFuzzTest::isPublishable)
                .map(name -> new SampleMessage(
                        name, otherTopic, "", "2024-03-01T10:15:00Z", text.text(), text.isBinary(), false))
                .map(message -> new Unrecognized(message, 1, null))
                .toList();
        LIMITS.check(() -> {
            for (RuleGuess guess : RuleGuess.of(messages)) {
                assertThat(guess.samples()).allMatch(sample -> sample.preview().matches());
                assertThatNoException()
                        .isThrownBy(() -> RuleSet.parse("publish:\n  - " + guess.yaml(), DescriptorLimits.DEFAULT));
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "[]", "{\"a\":{\"b\":{}}}", "1e9"})
    @Tag("extended")
    void shouldGuessFromTheLargestPayloadsOfManyEdgesWithinLimits(String item) {
        String list = "[" + (item + ",").repeat(SampleMessage.MAX_PAYLOAD_BYTES / (item.length() + 1) - 2) + item + "]";
        List<Unrecognized> messages = IntStream.range(0, 20)
                .mapToObj(i ->
                        new SampleMessage("t" + (char) ('a' + i), "", "", "2024-03-01T10:15:00Z", list, false, false))
                .map(message -> new Unrecognized(message, 1, null))
                .toList();

        new InputLimits(Duration.ofSeconds(20), 3L << 30)
                .check(() -> assertThat(RuleGuess.of(messages)).allMatch(guess -> guess.refusal() != null));
    }

    private static boolean isPublishable(String topic) {
        try {
            MqttStrings.requireValid(topic);
            return !TopicName.parse(topic).isReserved();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }
}
