package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the assembled command with a temporary directory of its own. If this process may mount file systems, that
 * directory has the option {@code noexec}.
 */
@EnabledOnOs(OS.LINUX)
class HostIT {

    private static final Path HOME = Launcher.home();

    @TempDir
    Path directory;

    private Path temporary;
    private boolean isMounted;

    @BeforeEach
    void mount() throws IOException {
        temporary = Files.createDirectory(directory.resolve("tmp"));
        isMounted = Command.run(List.of("mount", "-t", "tmpfs", "-o", "noexec", "tmpfs", temporary.toString()))
                        .exitCode()
                == 0;
    }

    @AfterEach
    void unmount() {
        if (isMounted) {
            Command.run(List.of("umount", "-l", temporary.toString())).requireSuccess();
        }
    }

    @Test
    void shouldLoadAllNativeLibrariesFromTheInstallation() throws Exception {
        int port = Ports.free();
        try (ShellCommand up = start("up --set topics.partitions=1 --set kafka.port=" + port
                + " --set mqtt.port=0 --set http.port=0 --set console.port=0")) {
            awaitConsole(up);
            writeWithEachCompression(KafkaConnection.to("127.0.0.1:" + port));

            String libraries = HOME.toRealPath() + "/native/";
            assertThat(Files.readAllLines(Path.of("/proc", String.valueOf(up.pid()), "maps")))
                    .filteredOn(line -> line.contains(libraries))
                    .asString()
                    .contains("librocksdbjni", "libsqlitejdbc", "liblz4", "libzstd", "libsnappy");
            kill(up);
        }

        assertThat(temporary).isEmptyDirectory();
    }

    /** Fails for a new dependency with a native library, which the assembly and the script do not know yet. */
    @Test
    void shouldUnpackTheNativeLibrariesOfEveryJar() throws IOException {
        for (File jar : HOME.resolve("lib").toFile().listFiles()) {
            try (ZipFile zip = new ZipFile(jar)) {
                List<Path> libraries = zip.stream()
                        .map(ZipEntry::getName)
                        .filter(name -> name.endsWith(".so"))
                        .map(HOME.resolve("native")::resolve)
                        .toList();
                assertThat(libraries.isEmpty() || libraries.stream().anyMatch(Files::exists))
                        .as("%s is unpacked", jar)
                        .isTrue();
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldDeleteWhatAKilledDemoHasLeft() throws Exception {
        try (ShellCommand killed = start("demo --port 0 --console-port 0")) {
            await().atMost(Duration.ofMinutes(2)).until(() -> {
                try (Stream<Path> demos = Files.list(temporary)) {
                    return demos.anyMatch(demo -> Files.exists(demo.resolve("kafka")));
                }
            });
            kill(killed);
        }

        try (ShellCommand demo = start("demo --port 0 --console-port 0 --field --for 3s")) {
            assertThat(demo.awaitExit()).as("%s", demo).isZero();
        }

        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    void shouldRefuseAnInstallationThatCannotExecuteLibraries() throws IOException {
        assumeTrue(isMounted, "cannot mount a file system with noexec");
        Path script = temporary.resolve("hereabouts");
        Command.run(List.of("install", HOME + "/bin/hereabouts", script.toString()))
                .requireSuccess();

        Command.Result result = Command.run(List.of("bash", script.toString(), "up"));

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.output()).hasLineCount(1).contains("noexec", "move Hereabouts to another file system");
    }

    private ShellCommand start(String arguments) throws IOException {
        return new ShellCommand(
                "exec \"$SCRIPT\" " + arguments,
                directory,
                Map.of(
                        "SCRIPT",
                        HOME + "/bin/hereabouts",
                        "HEREABOUTS_JAVA_OPTS",
                        Launcher.JAVA_OPTIONS + " -Djava.io.tmpdir=" + temporary));
    }

    private static void awaitConsole(ShellCommand command) {
        await().atMost(Duration.ofMinutes(3))
                .until(() -> !command.isAlive() || command.output().contains("console: "));
        assertThat(command.isAlive()).as("%s", command).isTrue();
    }

    private static void kill(ShellCommand command) throws InterruptedException {
        ProcessHandle.of(command.pid()).orElseThrow().destroyForcibly();
        command.awaitExit();
    }

    /** A Kafka broker decompresses each batch to validate it. */
    private static void writeWithEachCompression(KafkaConnection kafka) throws Exception {
        try (Admin admin = Admin.create(kafka.base("test"))) {
            admin.createTopics(List.of(new NewTopic("compressed", 1, (short) 1)))
                    .all()
                    .get();
        }
        for (String compression : List.of("lz4", "zstd", "snappy")) {
            Map<String, Object> settings = kafka.producer("test");
            settings.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, compression);
            try (var producer = new KafkaProducer<byte[], byte[]>(settings)) {
                producer.send(new ProducerRecord<>("compressed", new byte[1_000]))
                        .get();
            }
        }
    }
}
