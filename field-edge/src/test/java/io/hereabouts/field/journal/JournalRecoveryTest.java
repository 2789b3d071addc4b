package io.hereabouts.field.journal;

import static io.hereabouts.field.journal.RelayedRecords.framed;
import static io.hereabouts.field.journal.RelayedRecords.publication;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.field.journal.JournalStore.Row;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JournalRecoveryTest {
    private static final int RUN = 2;

    @TempDir
    Path directory;

    private Path journal;

    @BeforeEach
    void chooseDirectory() {
        journal = directory.resolve("journal");
    }

    /** Appends to a new write-ahead log. Opening the journal moves all earlier entries into a table file. */
    private void append(int count) {
        try (JournalStore store = new JournalStore(journal)) {
            store.put(Map.of("session", Codec.encode("kept")), /* durable= */ true);
            for (int i = 0; i < count; i++) {
                append(store, "reading-" + store.end(), "");
            }
        }
    }

    private static void append(JournalStore store, String payload, String pin) {
        Entry entry = new Entry(RUN, store.versions().get(RUN) + 1, "t", 0, framed(publication(payload)));
        store.append(new Row(store.end(), entry, 0, "id" + store.end(), pin), !pin.isEmpty() && !payload.isEmpty());
    }

    private Path file(String glob) throws IOException {
        return JournalRecovery.list(journal, glob).get(0);
    }

    private void edit(String glob, UnaryOperator<byte[]> change) throws IOException {
        Files.write(file(glob), change.apply(Files.readAllBytes(file(glob))));
    }

    private static byte[] flipped(byte[] bytes, int at) {
        byte[] copy = bytes.clone();
        copy[at] ^= (byte) (1 << (at % 8));
        return copy;
    }

    private void flipInLog(String text) throws IOException {
        edit("*.log", bytes -> flipped(bytes, new String(bytes, ISO_8859_1).indexOf(text)));
    }

    /** Checks that the damage is reported once and the backlog can be uploaded and trimmed. Returns its offsets. */
    private List<Long> recoveredBacklog(int damagedCopies) {
        new JournalStore(journal).close();
        try (JournalStore store = new JournalStore(journal)) {
            List<Integer> runs = List.copyOf(store.versions().runs());
            List<Row> rows = runs.stream()
                    .flatMap(run ->
                            store.after(run, store.uploaded().get(run), Integer.MAX_VALUE, Long.MAX_VALUE).stream())
                    .toList();
            assertThat(store.damage()).hasSize(damagedCopies);
            assertThat(store.backlog()).isEqualTo(rows.size());
            assertThat(rows)
                    .allMatch(row ->
                            store.offsetOf(row.id()).orElseThrow() == row.offset() && row.offset() < store.end());
            runs.forEach(run -> store.uploaded(run, store.versions().get(run)));
            trim(store);
            assertThat(List.of(store.backlog(), store.backlogBytes(), store.bytes()))
                    .containsOnly(0L);
            return rows.stream().map(Row::offset).sorted().toList();
        }
    }

    private static void trim(JournalStore store) {
        while (store.trim(Long.MAX_VALUE)) {
            assertThat(store.failure()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 9, 299})
    void shouldLoseOnlyTheDamagedEntryAndKeepTheDamagedFile(long offset) throws IOException {
        append(300);
        flipInLog("reading-" + offset);
        Path kept = directory.resolve("journal.damaged-1").resolve(file("*.log").getFileName());
        byte[] damaged = Files.readAllBytes(file("*.log"));

        assertThat(recoveredBacklog(1)).hasSize(299).doesNotContain(offset);
        assertThat(kept).hasBinaryContent(damaged);
    }

    @Test
    void shouldLoseAtMostOneBatchWhicheverByteOfTheLogIsDamaged() throws IOException {
        append(300);
        byte[] intact = Files.readAllBytes(file("*.log"));
        for (int at = 32_500; at < 33_100; at++) {
            Files.write(file("*.log"), flipped(intact, at));
            assertThat(WriteAheadLog.read(file("*.log")).size())
                    .as("byte %d", at)
                    .isBetween(300, 301);
        }
    }

    @Test
    void shouldReadOnAfterAZeroedSectorInAJournalWithoutSyncMark() throws IOException {
        append(300);
        Files.delete(file(SyncMark.FILE));
        edit("*.log", bytes -> {
            Arrays.fill(bytes, 1_024, 1_536, (byte) 0);
            return bytes;
        });

        assertThat(recoveredBacklog(1)).hasSizeBetween(295, 298);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4_096})
    void shouldNotReportAWriteThatAPowerLossHasTorn(int zeros) throws IOException {
        append(10);
        byte[] mark = Files.readAllBytes(file(SyncMark.FILE));
        append(5);
        edit(SyncMark.FILE, later -> mark);
        edit("*.log", bytes -> Arrays.copyOf(Arrays.copyOf(bytes, bytes.length - 20), bytes.length - 20 + zeros));

        assertThat(recoveredBacklog(0)).hasSize(14);
    }

    @Test
    void shouldNotTakeThePayloadOfATornRecordForRecords() throws IOException {
        append(5);
        byte[] records = Files.readAllBytes(file("*.log"));
        try (JournalStore store = new JournalStore(journal)) {
            store.append(new Row(5, new Entry(RUN, 6, "t", 0, records), 0, "", ""), /* isPinned= */ false);
        }
        edit("*.log", bytes -> Arrays.copyOf(bytes, bytes.length - 20));

        assertThat(WriteAheadLog.read(file("*.log"))).isEmpty();
    }

    @Test
    void shouldReportALogThatLacksSyncedEntries() throws IOException {
        append(10);
        edit("*.log", bytes -> Arrays.copyOf(bytes, bytes.length - 20));

        assertThat(recoveredBacklog(1)).hasSize(9);
    }

    @ParameterizedTest
    @ValueSource(strings = {"*.log", "*.sst"})
    void shouldRecoverTheOtherFilesIfOneIsMissing(String glob) throws IOException {
        append(10);
        append(10);
        append(10);
        Files.delete(file(glob));

        assertThat(recoveredBacklog(1)).hasSize(20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CURRENT", "MANIFEST-*"})
    void shouldRecoverAllEntriesIfTheListOfFilesIsDamaged(String glob) throws IOException {
        append(10);
        append(10);
        edit(glob, bytes -> flipped(bytes, 10));

        assertThat(recoveredBacklog(1)).hasSize(20);
    }

    @Test
    void shouldRecoverATableFileThatATruncatedManifestOmits() throws IOException {
        append(10);
        append(10);
        edit("MANIFEST-*", bytes -> Arrays.copyOf(bytes, bytes.length - 60));

        assertThat(recoveredBacklog(1)).hasSize(20);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20, 40, 60, 90})
    void shouldLoseAtMostOneBlockOfATableFile(int percent) throws IOException {
        append(1_000);
        append(10);
        edit("*.sst", bytes -> flipped(bytes, bytes.length * percent / 100));

        assertThat(recoveredBacklog(1)).hasSizeGreaterThan(960);
    }

    @Test
    void shouldRecoverASecondTime() throws IOException {
        append(300);
        flipInLog("reading-9");
        append(0);
        edit("CURRENT", bytes -> new byte[0]);

        assertThat(recoveredBacklog(2)).hasSize(299);
    }

    @Test
    void shouldNotReuseOffsetsIfAllEntriesSinceAnEarlierRecoveryAreLost() throws IOException {
        append(20);
        flipInLog("reading-9");
        long lostOffset;
        try (JournalStore store = new JournalStore(journal)) {
            lostOffset = store.end();
            append(store, "victim", "");
        }
        flipInLog("victim");

        try (JournalStore store = new JournalStore(journal)) {
            assertThat(store.end()).isGreaterThan(lostOffset);
        }
    }

    @Test
    void shouldKeepSessionsAndRetainedMessagesAndBringNothingBack() throws IOException {
        append(10);
        try (JournalStore store = new JournalStore(journal)) {
            append(store, "old", "replaced");
            append(store, "old", "cleared");
            store.put(Map.of("ended", Codec.encode("session")), /* durable= */ true);
        }
        try (JournalStore store = new JournalStore(journal)) {
            append(store, "new", "replaced");
            append(store, "", "cleared");
            store.put(Collections.singletonMap("ended", null), /* durable= */ true);
            store.uploaded(RUN, 14);
            trim(store);
        }
        try (JournalStore store = new JournalStore(journal)) {
            append(store, "victim", "");
        }
        flipInLog("victim");

        try (JournalStore store = new JournalStore(journal)) {
            assertThat(store.values("session", String.class)).containsExactly("kept");
            assertThat(store.values("ended", String.class)).isEmpty();
            assertThat(store.read(0, Long.MAX_VALUE))
                    .containsExactly(store.pinned("replaced"))
                    .map(Row::offset)
                    .containsExactly(12L);
            assertThat(store.end()).isGreaterThan(14);
            assertThat(store.damage()).hasSize(1);
            Files.move(Path.of(store.damage().get(0).copy()), directory.resolve("archive"));
            assertThat(store.damage()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFinishAnInterruptedRecovery(boolean betweenTheRenames) throws Exception {
        append(20);
        flipInLog("reading-9");
        JournalRecovery.ensureIntact(journal);
        Files.move(journal, directory.resolve("journal.recovering"));
        if (!betweenTheRenames) {
            Files.move(directory.resolve("journal.damaged-1"), journal);
        }

        assertThat(recoveredBacklog(1)).hasSize(19);
    }

    @Test
    void shouldStayBrokenAfterFindingDamageWhileRunning() throws IOException {
        append(1_000);
        try (JournalStore store = new JournalStore(journal)) {
            edit("*.sst", bytes -> flipped(bytes, bytes.length / 2));
            assertThatThrownBy(() -> store.read(0, Long.MAX_VALUE)).hasMessageContaining("Cannot read the journal");

            append(store, "later", "");

            assertThat(store.isBroken()).isTrue();
        }
    }

    @Test
    void shouldSkipAStoredPublicationThatExceedsTheLimitsOfThisVersion() {
        Entry entry = new Entry(RUN, 1, "t", 0, framed(publication("57").setTopic("a/".repeat(30_000))));

        assertThat(ParsedRow.of(new Row(0, entry, 0, "id", ""), UserPropertyNames.DEFAULT))
                .isEmpty();
    }
}
