package io.hereabouts.bridge.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Framing;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.Test;

class RetainedVersionTest {
    private static final RetainedKey PLAIN = new RetainedKey("a", Keys.ofPublisher("p"));

    private final RetainedTable table = new RetainedTable(1_000_000);
    private long nextOffset;

    private RetainedTable.Change append(RetainedKey key, List<Header> headers, String payload) throws Exception {
        var record = new ConsumerRecord<>(
                "retained",
                0,
                nextOffset++,
                key.bytes(),
                Framing.encode(RetainedRecord.publication("a", payload, null)));
        headers.forEach(record.headers()::add);
        RetainedVersion version = RetainedVersion.of(record);
        return payload.isEmpty() ? table.clear(key, version) : table.put(Retained.of(key, version, record));
    }

    private static List<Header> at(int partition, long offset) {
        return new SourcePosition(1, partition, offset).headers();
    }

    @Test
    void shouldLetTheLaterValueOrClearOfAnotherPublisherWin() throws Exception {
        append(PLAIN, at(0, 900), "first");
        assertThat(append(PLAIN, at(1, 5), "second")).isEqualTo(RetainedTable.Change.APPLIED);
        assertThat(append(PLAIN, at(2, 5), "")).isEqualTo(RetainedTable.Change.APPLIED);
        assertThat(append(PLAIN, at(3, 0), "third")).isEqualTo(RetainedTable.Change.APPLIED);
    }

    @Test
    void shouldNotLetARewrittenRecordReplaceTheValueOfAnotherPublisher() throws Exception {
        append(PLAIN, at(0, 9), "online");
        assertThat(append(PLAIN, at(0, 8), "offline")).isEqualTo(RetainedTable.Change.OLDER);
        List<Header> rewritten = Objects.requireNonNull(table.version(PLAIN)).headers();
        append(PLAIN, at(1, 5), "other");
        assertThat(append(PLAIN, rewritten, "online")).isEqualTo(RetainedTable.Change.OLDER);
    }

    @Test
    void shouldOrderARecordWithoutAPartitionByItsOffset() throws Exception {
        List<Header> ofVersion1 = List.of(SourcePosition.header("generation", 1), SourcePosition.header("offset", 99));
        RetainedKey ofEntity = new RetainedKey("a", "car");
        append(ofEntity, ofVersion1, "old");

        assertThat(append(ofEntity, at(3, 98), "older")).isEqualTo(RetainedTable.Change.OLDER);
        assertThat(append(ofEntity, at(3, 100), "newer")).isEqualTo(RetainedTable.Change.APPLIED);
    }
}
