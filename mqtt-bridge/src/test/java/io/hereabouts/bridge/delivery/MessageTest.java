package io.hereabouts.bridge.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class MessageTest {

    private static Publication.Builder valid() {
        return Publication.newBuilder(ScriptedLog.publication("id", 1, 0));
    }

    static Stream<Publication.Builder> inexpressible() {
        return Stream.of(
                valid().setTopic("a/#"),
                valid().setTopic(""),
                valid().setTopic("a/\uffff"),
                valid().setContentType(Character.toString(0x1FFFE)),
                valid().setResponseTopic("+"),
                valid().setQos(3),
                valid().setQos(-1),
                valid().setPublicationId("\0"),
                valid().setContentType("€".repeat(21_846)),
                valid().setCorrelationData(ByteBuffer.allocate(65_536)),
                valid().setUserProperties(List.of(new UserProperty("k", "\0"))));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("inexpressible")
    void shouldRejectWhatNoPublishCanCarry(Publication.Builder publication) {
        assertThatThrownBy(() -> Message.of("car", publication.build(), 0)).isInstanceOf(UndecodableException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a\nb"})
    void shouldRejectAKeyThatIsNoUserProperty(String key) {
        assertThatThrownBy(() -> Message.of(key, valid().build(), 0)).isInstanceOf(UndecodableException.class);
    }

    @Test
    void shouldKeepTheCorrelationDataOfAResultFromSubscribers() throws Exception {
        Publication request = valid().setCorrelationData(UTF_8.encode("1 2")).build();
        Publication.Builder result = Publication.newBuilder(request).setTopic("$hereabouts/aggregates/flow/district");

        assertThat(Message.of("car", request, 0).publication().getCorrelationData())
                .isEqualTo(UTF_8.encode("1 2"));
        assertThat(Message.of("district", result.build(), 0).publication())
                .isEqualTo(result.setCorrelationData(null).build());
    }

    @Test
    void shouldAcceptTheLongestFieldsAndAKeyWithoutEntity() throws Exception {
        Publication longest = valid().setContentType("€".repeat(21_845))
                .setCorrelationData(ByteBuffer.allocate(65_535))
                .build();

        assertThat(Message.of("car", longest, 0).hasEntity()).isTrue();
        assertThat(Message.of(Keys.withoutEntity("a"), longest, 0).hasEntity()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"3, TRUE", "1, FALSE"})
    void shouldLetContentFiltersTestTheContentThatAnEmptyMessageClears(int level, ContentFilter.Verdict expected)
            throws Exception {
        var cleared = ClearedContent.of(
                List.of(new UserProperty("kind", "storm")), UTF_8.encode("{\"level\":" + level + "}"));
        Publication empty = valid().setPayload(ByteBuffer.allocate(0))
                .setUserProperties(cleared.addTo(List.of()))
                .build();
        ContentFilter severe = ContentFilter.compile("payload.level > 2 && user_properties.kind == 'storm'");

        assertThat(Message.of("warning", empty, 0).content().test(severe)).isEqualTo(expected);
    }

    @Test
    void shouldRefuseAGeofenceThatIsExpensiveToTestForEachSubscriber() {
        assertThatThrownBy(() -> Message.of(
                        "car",
                        valid().setGeofence(HostileGeometries.comb(1_800)).build(),
                        0))
                .hasMessageContaining("too complex for a message");
    }
}
