package io.hereabouts.cli.damage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.kafka.RetainedKey;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.ControlRecordType;
import org.apache.kafka.common.record.EndTransactionMarker;
import org.apache.kafka.common.record.MemoryRecords;
import org.apache.kafka.common.record.RecordBatch;
import org.apache.kafka.common.record.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartitionLogTest {

    private static final int LEADER_EPOCH = 3;

    @TempDir
    Path kafka;

    private Path partition;

    @BeforeEach
    void createThePartition() throws IOException {
        partition = Files.createDirectory(kafka.resolve("t-0"));
    }

    @Test
    void shouldLoseAtMostTheBatchThatHasAWrongBit() throws IOException {
        byte[] intact = batches(0, 1, 2, 3);
        int batchBytes = intact.length / 4;
        for (int bit = 8 * batchBytes; bit < 16 * batchBytes; bit++) {
            byte[] damaged = intact.clone();
            damaged[bit / 8] ^= (byte) (1 << bit % 8);
            Files.write(segment(0), damaged);

            repair(4);

            Map<Long, String> keys = read(segment(0));
            keys.remove(1L, "key 1");
            assertThat(keys).as("bit %d", bit).isEqualTo(Map.of(0L, "key 0", 2L, "key 2", 3L, "key 3"));
            assertThat(gaps(4, true)).isEmpty();
        }
    }

    @Test
    void shouldNameEveryRetainedMessageOfADamagedBatch() throws IOException {
        SimpleRecord[] records = IntStream.range(0, 9)
                .mapToObj(i -> new RetainedKey("valve/" + i, i == 0 ? "pump" : "\u0001client"))
                .map(key -> new SimpleRecord(key.bytes(), new byte[4]))
                .toArray(SimpleRecord[]::new);
        byte[] bytes = Utils.toArray(
                MemoryRecords.withRecords(Compression.NONE, records).buffer());
        bytes[bytes.length - 2] ^= 1;
        Files.write(segment(0), bytes);

        assertThat(repair(9)).singleElement().asString().contains("'valve/0 pump', 'valve/1', ", "'valve/8')");
    }

    @Test
    void shouldAcceptTheOffsetsThatCompactionHasSkipped() throws IOException {
        Files.write(segment(0), batches(2, 7));
        Files.write(segment(10), new byte[0]);
        Files.write(segment(20), batches(20));

        assertThat(gaps(21, true)).isEmpty();
    }

    @Test
    void shouldLeaveAnInterruptedWriteToKafkaOnlyAfterACrash() throws IOException {
        byte[] bytes = batches(0, 1);
        Files.write(segment(0), Arrays.copyOf(bytes, bytes.length - 5));

        assertThat(gaps(1, false)).isEmpty();
        assertThat(gaps(2, false)).as("the record was flushed").hasSize(1);
        assertThat(gaps(0, true)).hasSize(1);

        Files.write(segment(2), batches(2));
        assertThat(gaps(1, false))
                .as("Kafka flushes a full segment in the background")
                .isEmpty();
        assertThat(gaps(2, false)).hasSize(1);
    }

    @Test
    void shouldNameTheTransactionWhoseMarkerIsDamaged() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(batches(0));
        bytes.writeBytes(Utils.toArray(MemoryRecords.withTransactionalRecords(
                        1, Compression.NONE, 7, (short) 0, 0, LEADER_EPOCH, new SimpleRecord(new byte[1]))
                .buffer()));
        byte[] marker = Utils.toArray(MemoryRecords.withEndTransactionMarker(
                        2, 0, LEADER_EPOCH, 7, (short) 0, new EndTransactionMarker(ControlRecordType.COMMIT, 0))
                .buffer());
        marker[marker.length - 2] ^= 1;
        bytes.writeBytes(marker);
        Files.write(segment(0), bytes.toByteArray());

        assertThat(repair(3))
                .singleElement()
                .asString()
                .contains("the record at offset 2 is damaged", "the transaction from offset 1 on may be lost too");
    }

    @Test
    void shouldKeepTheEndOffsetOfAPartitionThatIsMissing() throws IOException {
        Files.delete(partition);

        assertThat(repair(42))
                .containsExactly("t-0/00000000000000000000.log: the records from offset 0 to 41 are missing");

        assertThat(records(segment(0)).batches()).map(RecordBatch::nextOffset).containsExactly(42L);
    }

    @Test
    void shouldMissAnOlderSegmentThatACleanStopHasListed() throws IOException {
        Files.write(segment(0), batches(0, 1));
        Files.write(segment(2), batches(2));
        Files.writeString(kafka.resolve(".kafka_cleanshutdown"), "first stop");
        Checksums.write(kafka);
        Files.delete(segment(0));

        assertThat(gaps(3, true).values()).containsExactly(List.of(new Gap(0, 0, 0, 2, OptionalLong.empty())));

        Files.writeString(kafka.resolve(".kafka_cleanshutdown"), "a later stop, of an older release");
        assertThat(gaps(3, true)).isEmpty();
    }

    private Map<SegmentFile, List<Gap>> gaps(long flushedOffset, boolean wasStoppedCleanly) throws IOException {
        return new PartitionLog(new TopicPartition("t", 0), partition, LEADER_EPOCH, flushedOffset)
                .findGaps(Checksums.read(kafka), wasStoppedCleanly, Long.MAX_VALUE);
    }

    /** Returns the descriptions of the removed gaps. */
    private List<String> repair(long flushedOffset) throws IOException {
        List<String> lines = new ArrayList<>();
        for (var found : gaps(flushedOffset, true).entrySet()) {
            for (Gap gap : found.getValue()) {
                lines.add(found.getKey().describe(gap));
            }
            found.getKey().rewriteWithout(found.getValue());
        }
        return lines;
    }

    private Path segment(long baseOffset) {
        return partition.resolve("%020d.log".formatted(baseOffset));
    }

    private static byte[] batches(long... offsets) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (long offset : offsets) {
            SimpleRecord record = new SimpleRecord(0, ("key " + offset).getBytes(UTF_8), new byte[3]);
            bytes.writeBytes(Utils.toArray(
                    MemoryRecords.withRecords(offset, Compression.lz4().build(), LEADER_EPOCH, record)
                            .buffer()));
        }
        return bytes.toByteArray();
    }

    /** Reads the keys by offset with Kafka's own reader. */
    private static Map<Long, String> read(Path segment) throws IOException {
        Map<Long, String> keys = new TreeMap<>();
        for (RecordBatch batch : records(segment).batches()) {
            batch.ensureValid();
            batch.forEach(record -> keys.put(record.offset(), Utils.utf8(record.key())));
        }
        return keys;
    }

    private static MemoryRecords records(Path segment) throws IOException {
        return MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(segment)));
    }
}
