package io.hereabouts.bridge.devices;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.device.DeviceRules;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnrecognizedMessagesTest {

    private static final String LARGE = "{\"a\":\"" + "é".repeat(SampleMessage.MAX_PAYLOAD_BYTES) + "\"}";

    private long now;
    private DeviceRules rules = DeviceRules.NONE;
    private final UnrecognizedMessages messages =
            new UnrecognizedMessages(() -> rules, () -> Instant.ofEpochMilli(now), 42);

    /** In each flood, {@code N} is a number and {@code W} a word that differ from message to message. */
    @ParameterizedTest
    @CsvSource({
        "W/W, flooder, ''",
        "gps/vanN, flooder, ''",
        "flood/N, clientN, ''",
        "flood/W, W, ''",
        "W/sensor/noise/state, W, ''",
        "W/W, W, mallory"
    })
    void shouldKeepOneMessageOfANewDeviceDuringAFlood(String topic, String client, String user) {
        for (int i = 0; i < 30_000; i++) {
            String word = Integer.toString(i)
                    .chars()
                    .collect(
                            StringBuilder::new,
                            (text, digit) -> text.append((char) (digit + 49)),
                            StringBuilder::append)
                    .toString();
            String number = String.valueOf(i);
            add(
                    topic.replace("W", word).replace("N", number),
                    client.replace("W", word).replace("N", number),
                    user,
                    "");
            if (i == 15_000) {
                add("gps/van70", "device", "", "{}");
            }
        }

        List<Unrecognized> listed = messages.list();

        assertThat(listed)
                .hasSizeLessThanOrEqualTo(UnrecognizedMessages.MAX_GROUPS * UnrecognizedMessages.SAMPLES_PER_GROUP)
                .anyMatch(each -> each.message().client().equals("device"));
    }

    @Test
    void shouldCountAllMessagesAndKeepTheLatestUntilTheyAreOld() {
        for (int i = 0; i < 10; i++) {
            add("gps/17", "a", "", "fix " + i);
        }

        assertThat(messages.list())
                .map(each -> each.message().payload())
                .containsExactlyInAnyOrder("fix 6", "fix 7", "fix 8", "fix 9");
        assertThat(messages.list().stream().mapToLong(Unrecognized::count).sum())
                .isEqualTo(10);
        now += UnrecognizedMessages.MAX_AGE.toMillis();
        assertThat(messages.list()).map(each -> each.message().payload()).containsExactly("fix 9");
    }

    @Test
    void shouldForgetWhatARuleCoversAndSayWhyARuleFails() throws Exception {
        add("gps/17", "a", "", "{\"id\":17}");
        add("gps/18", "b", "", "{}");
        add("chat", "c", "", "hello");
        add("other", "d", "", "");

        apply("[{topic: 'gps/+', entity: '{/id}'}, {topic: chat}]");

        assertThat(messages.list())
                .map(each -> each.message().topic() + " " + each.failure())
                .containsExactlyInAnyOrder("gps/18 Failure[pattern=gps/+, reason=/id has no value]", "other null");
    }

    @Test
    void shouldKeepTheBeginningOfALargePayloadUntilARuleMayCoverIt() throws Exception {
        add("big", "a", "", LARGE);
        SampleMessage kept = messages.list().get(0).message();
        assertThat(kept.truncated()).isTrue();
        assertThat(LARGE)
                .startsWith(kept.payload())
                .hasSizeGreaterThan(10 * kept.payload().length());

        apply("[{topic: big, entity: '{/id}'}]");
        assertThat(messages.list()).isEmpty();

        add("big", "a", "", LARGE);
        assertThat(messages.list()).singleElement().matches(each -> each.failure() != null);
    }

    @Test
    void shouldKeepTheLatestLargePayloadOfAGroupWhole() {
        add("feed", "a", "", "1".repeat(100_000));
        add("feed", "a", "", "2".repeat(100_000));
        add("feed", "a", "", "small");

        assertThat(messages.list())
                .map(each -> each.message().payload().length())
                .containsExactly(256, 100_000, 5);
    }

    @ParameterizedTest
    @CsvSource({"97, 8193", "97, 50000", "97, 1048576", "28, 1048576", "0, 1048576"})
    void shouldKeepAFeedWholeAndBoundMemoryAndAnswerDuringAFloodOfLargePayloads(byte content, int size)
            throws Exception {
        List<WeakReference<byte[]>> flood = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            byte[] payload = new byte[size];
            Arrays.fill(payload, content);
            flood.add(new WeakReference<>(payload));
            messages.add("flood/" + (char) ('a' + i % 10) + (char) ('a' + i / 10), "m", "", ByteBuffer.wrap(payload));
            if (i == 100) {
                add("feed", "city", "", "x".repeat(500_000));
            }
        }

        System.gc();
        List<Unrecognized> listed = messages.list();

        assertThat(flood.stream().filter(each -> !each.refersTo(null)).count() * size)
                .isLessThan(SampleMessage.LARGE_PAYLOADS_BYTES);
        assertThat(new ObjectMapper().writeValueAsBytes(listed).length)
                .isLessThan(SampleMessage.LARGE_PAYLOADS_BYTES + 300_000);
        assertThat(listed.get(0).message().payload().length()).isEqualTo(500_000);
    }

    @Test
    void shouldEncodeABinaryPayload() {
        ByteBuffer payload = ByteBuffer.wrap(new byte[] {(byte) 0xff, 0});

        messages.add("cam", "a", "", payload);

        assertThat(messages.list().get(0).message().bytes()).isEqualTo(payload);
    }

    @Test
    void shouldKeepNeitherSystemTopicsNorHugeNames() {
        add("hereabouts/x", "a", "", "");
        add("hereabouts-doctor/x", "a", "", "");
        add("x", "a".repeat(2_000), "", "");

        assertThat(messages.list()).isEmpty();
    }

    private void add(String topic, String client, String user, String payload) {
        now++;
        messages.add(topic, client, user, ByteBuffer.wrap(payload.getBytes(UTF_8)));
    }

    private void apply(String publish) throws InvalidDocumentException {
        rules = RuleSet.parse("publish: " + publish, DescriptorLimits.DEFAULT).devices();
        messages.rulesChanged();
    }
}
