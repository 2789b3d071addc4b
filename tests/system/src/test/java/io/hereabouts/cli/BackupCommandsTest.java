package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.DataDirectoryLock;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryMove;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.process.Ports;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.compressors.CompressorStreamFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code backup} and {@code restore} on the files of a stopped system. {@link BackupIT} has a running one. */
final class BackupCommandsTest {

    private static final String SEGMENT = "kafka/hereabouts.rules-0/00000000000000000000.log";

    @TempDir
    Path directory;

    private Path data() {
        return directory.resolve("data");
    }

    private Path archive() {
        return directory.resolve("backup.tar.zst");
    }

    private Path restored() {
        return directory.resolve("restored");
    }

    @BeforeEach
    void writeData() throws IOException {
        byte[] records = new byte[300_000];
        new Random(1).nextBytes(records);
        Files.createDirectories(data().resolve("kafka/hereabouts.rules-0"));
        Files.write(data().resolve(SEGMENT), records);
        Files.writeString(data().resolve("kafka/meta.properties"), "version=1");
        Files.writeString(data().resolve("edge-id"), "edge-1");
        Files.writeString(Files.createDirectory(data().resolve("secrets")).resolve("token"), "secret");
        Files.createDirectory(data().resolve("tracker"));
    }

    @Test
    void shouldRestoreAStoppedSystemPrivatelyAndNameWhatIsNotCovered() throws Exception {
        Files.writeString(data().resolve("notes.txt"), "");

        CommandResult saved = backup("--set=webhooks.secrets-directory=/etc/secrets");

        assertThat(saved.code()).as(saved.err()).isZero();
        assertThat(saved.err())
                .contains("PostGIS", "pg_dump", "notes.txt", "/etc/secrets")
                .doesNotContain("own Kafka");
        assertThat(restore().code()).isZero();
        for (String name : new String[] {SEGMENT, "edge-id", "secrets/token"}) {
            assertThat(restored().resolve(name)).hasSameBinaryContentAs(data().resolve(name));
        }
        try (Stream<Path> files = Files.walk(restored())) {
            Stream<Path> all = Stream.concat(Stream.of(archive()), files);
            for (Path path : all.filter(each -> !each.endsWith(".lock")).toList()) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                        .as("%s", path)
                        .endsWith("------");
            }
        }
    }

    @Test
    void shouldCoverOnlyTheHistoryBesideAnOwnKafkaAndRefuseToCoverNothing() throws Exception {
        Directories.delete(data().resolve("kafka"));
        assertThat(backup().err()).contains("neither Kafka's data nor a history");
        assertThat(archive()).doesNotExist();
        try (HistoryDatabase history = HistoryDatabase.embedded(data().resolve("history"))) {
            assertThat(HistoryMove.isUsed(history)).isFalse();
        }

        assertThat(backup().err()).contains("your own Kafka", "sessions").doesNotContain("pg_dump");

        assertThat(restore().code()).isZero();
        assertThat(restored().resolve("history/history.db")).isNotEmptyFile();
    }

    @Test
    void shouldKeepThePreviousBackupAndLeaveNoPartOfOneThatFails() throws Exception {
        Files.writeString(archive(), "previous");
        assertThat(backup().err()).contains("exists", "--force");
        Path history = Files.createDirectory(data().resolve("history"));
        Files.writeString(history.resolve("history.db"), "no database".repeat(100));

        CommandResult failed = backup("--force");

        assertThat(failed.code()).isEqualTo(1);
        assertThat(failed.err()).contains("no backup was made", "history.db");
        assertThat(archive()).hasContent("previous");
        assertThat(directory.toFile().list()).containsExactlyInAnyOrder("data", "backup.tar.zst");
        Directories.delete(history);
        assertThat(backup("--force").code()).isZero();
        assertThat(restore().code()).isZero();
    }

    @Test
    void shouldReplaceTheBackupThatALinkLeadsTo(@TempDir Path otherDisk) throws Exception {
        Path previous = Files.writeString(otherDisk.resolve("nightly"), "previous");
        Files.createSymbolicLink(archive(), previous);

        assertThat(backup("--force").code()).isZero();

        assertThat(archive()).isSymbolicLink();
        assertThat(restore().code()).isZero();
    }

    @Test
    void shouldRefuseABackupThatIsCutOrChangedAnywhere() throws Exception {
        backup();
        byte[] whole = Files.readAllBytes(archive());
        for (int at : new int[] {0, 2, 40, whole.length / 2, whole.length - 30, whole.length - 4, whole.length - 1}) {
            Files.write(archive(), Arrays.copyOf(whole, at));
            assertRefused("cut at " + at);
            byte[] changed = whole.clone();
            changed[at] ^= 1;
            Files.write(archive(), changed);
            assertRefused("changed at " + at);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"../escaped", "kafka/../../escaped", "ABSOLUTE", ".lock", "link", "twice", "no end"})
    void shouldRefuseEntriesThatNoBackupHas(String name) throws Exception {
        Path outside = directory.resolve("escaped");
        try (var tar = new TarArchiveOutputStream(
                new CompressorStreamFactory().createCompressorOutputStream("zstd", Files.newOutputStream(archive())))) {
            tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
            byte type = name.equals("link") ? TarConstants.LF_SYMLINK : TarConstants.LF_NORMAL;
            for (String each : new String[] {
                name.replace("ABSOLUTE", outside.toString()),
                "twice",
                name.equals("no end") ? "last" : "end-of-hereabouts-backup"
            }) {
                tar.putArchiveEntry(new TarArchiveEntry(each, type, /* preserveAbsolutePath= */ true));
                tar.closeArchiveEntry();
            }
        }

        assertRefused(name);

        assertThat(outside).doesNotExist();
    }

    @Test
    void shouldRestoreOnlyIntoAnEmptyDirectoryThatNothingUses() throws Exception {
        backup();
        Path own = Files.writeString(Files.createDirectory(restored()).resolve("own"), "");
        assertThat(restore().err()).contains("is not empty");
        assertThat(restored().toFile().list()).containsExactly("own");
        Files.delete(own);
        try (DataDirectoryLock _ = DataDirectoryLock.acquire(restored())) {
            assertThat(restore().err()).contains("in use by another Hereabouts process");
        }
    }

    @Test
    void shouldNotStartAfterAKilledRestoreUntilItIsRepeated() throws Exception {
        backup();
        Files.createDirectories(restored().resolve(".restoring/kafka"));

        assertThatThrownBy(() -> EmbeddedStack.launch(
                        Settings.load(
                                Optional.empty(), Map.of("data", restored().toString()), Map.of()),
                        new SimpleMeterRegistry()))
                .hasMessageContaining("run 'hereabouts restore' again");
        Map<String, String> separate = Map.of(
                "data", restored().toString(),
                "kafka.bootstrap-servers", "127.0.0.1:" + Ports.free(),
                "kafka.start-timeout", "1s",
                "console.port", "0",
                "http.port", "0");
        assertThatThrownBy(() -> Component.start(
                        Component.Kind.CONSOLE, Settings.load(Optional.empty(), separate, Map.of()), waitsFor -> {}))
                .hasMessageContaining("run 'hereabouts restore' again");

        assertThat(restore().code()).isZero();
        assertThat(restored().resolve(".restoring")).doesNotExist();
    }

    private void assertRefused(String description) {
        CommandResult result = restore();
        assertThat(result.code()).as(description + ": " + result.err()).isEqualTo(2);
        assertThat(result.err()).as(description).contains("nothing was restored");
        assertThat(restored().toFile().list()).as(description).containsExactly(".lock");
    }

    private CommandResult backup(String... more) {
        return CommandResult.of(new String[] {"backup", archive().toString(), "--set=data=" + data()}, more);
    }

    private CommandResult restore() {
        return CommandResult.of(new String[] {"restore", archive().toString(), "--set=data=" + restored()});
    }
}
