package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.kafka.EpochVersionHeaders;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;

/** Tests the record headers. They are part of the wire format, so the tests spell out their names and bytes. */
class RecordHeadersTest {

    @Test
    void shouldWriteEpochAndVersionAsEightBytesBigEndian() {
        Headers headers = new RecordHeaders();
        EpochVersionHeaders.headers(0x0102, Long.MAX_VALUE).forEach(headers::add);

        assertThat(headers.lastHeader("epoch").value()).containsExactly(0, 0, 0, 0, 0, 0, 1, 2);
        assertThat(headers.lastHeader("version").value()).containsExactly(0x7f, -1, -1, -1, -1, -1, -1, -1);
        assertThat(EpochVersionHeaders.epoch(headers)).hasValue(0x0102);
        assertThat(EpochVersionHeaders.version(headers)).hasValue(Long.MAX_VALUE);
    }

    @Test
    void shouldFindNoEpochOrVersionWithoutValidHeaders() {
        assertThat(EpochVersionHeaders.epoch(new RecordHeaders())).isEmpty();
        assertThat(EpochVersionHeaders.epoch(new RecordHeaders().add("epoch", null)))
                .isEmpty();
        assertThat(EpochVersionHeaders.version(new RecordHeaders().add("version", new byte[7])))
                .isEmpty();
    }

    @Test
    void shouldKeepADeadLetterAsItCame() {
        ConsumerRecord<byte[], byte[]> failed = new ConsumerRecord<>("source", 3, 17, new byte[] {1}, new byte[] {2});
        failed.headers().add("own", new byte[] {9});

        ProducerRecord<byte[], byte[]> dead = DeadLetters.record("dead", failed, "undecodable", null);

        assertThat(dead.topic()).isEqualTo("dead");
        assertThat(dead.key()).containsExactly(1);
        assertThat(dead.value()).containsExactly(2);
        assertThat(dead.headers().lastHeader("own").value()).containsExactly(9);
        assertThat(text(dead, "reason")).isEqualTo("undecodable");
        assertThat(text(dead, "detail")).isEqualTo("null");
        assertThat(text(dead, "source-topic")).isEqualTo("source");
        assertThat(text(dead, "source-partition")).isEqualTo("3");
        assertThat(text(dead, "source-offset")).isEqualTo("17");
        assertThat(failed.headers()).as("the failed record is not changed").hasSize(1);
    }

    @Test
    void shouldOmitWhatIsTooLargeAsADeadLetter() {
        byte[] whole = new byte[TopicCatalogue.MAX_VALUE_BYTES];
        ConsumerRecord<byte[], byte[]> fits = new ConsumerRecord<>("source", 3, 17, null, whole);
        assertThat(DeadLetters.record("dead", fits, "undecodable", null).value())
                .isSameAs(whole);

        ConsumerRecord<byte[], byte[]> failed = new ConsumerRecord<>("source", 3, 18, new byte[] {1}, whole);
        failed.headers().add("own", new byte[] {9});
        ProducerRecord<byte[], byte[]> dead =
                DeadLetters.record("dead", failed, "undecodable", "a key such as " + "x".repeat(100_000));

        assertThat(dead.key()).isNull();
        assertThat(dead.value()).isNull();
        assertThat(dead.headers().lastHeader("own")).isNull();
        assertThat(text(dead, "omitted")).isEqualTo("too large");
        assertThat(text(dead, "source-offset")).isEqualTo("18");
        assertThat(text(dead, "detail")).startsWith("a key such as x").hasSizeLessThan(1_100);
    }

    private static String text(ProducerRecord<byte[], byte[]> record, String header) {
        return new String(record.headers().lastHeader(header).value(), StandardCharsets.UTF_8);
    }
}
