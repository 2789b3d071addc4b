package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the shell scripts. The script {@code hereabouts} runs without the product's classes here, so the JVM only
 * prints its flags and exits.
 */
class ScriptIT {

    private static final String C1_ONLY = "-XX:TieredStopAtLevel=1";
    private static final String PARALLEL = "-XX:+UseParallelGC";

    @TempDir
    Path home;

    @BeforeEach
    void install() throws IOException {
        Files.copy(
                Path.of("../..", "hereabouts"),
                Files.createDirectory(home.resolve("bin")).resolve("hereabouts"));
        Files.createDirectories(home.resolve("lib"));
    }

    @Test
    void shouldOptimizeForThroughputUnlessTheWorkIsSmall() throws IOException {
        String small = Files.write(home.resolve("small file"), new byte[1_000]).toString();
        String large = Files.write(home.resolve("large"), new byte[1_000_000]).toString();

        assertThat(flags("", "pub")).contains(C1_ONLY, "-XX:+UseSerialGC");
        assertThat(flags("", "world", "import", small, "--id", "id")).contains(C1_ONLY);
        assertThat(List.of(
                        flags("", "up"),
                        flags("", "world", "import", small, large),
                        flags("", "world", "import", "--manifest", small),
                        flags("", "world", "import", "--config", small, "--sql=select")))
                .allSatisfy(flags -> assertThat(flags)
                        .contains(PARALLEL, "-XX:MaxInlineLevel=9")
                        .doesNotContain(C1_ONLY));
    }

    @Test
    void shouldExitWhenTheHeapIsExhaustedWhateverOptionsTheUserAdds() {
        assertThat(flags("-Xmx64m", "edge")).contains("-XX:+ExitOnOutOfMemoryError");
    }

    @Test
    void shouldLetTheUserOverrideCollectorCompilerAndHeap() {
        assertThat(flags("-XX:+UseG1GC -XX:TieredStopAtLevel=4 -Xmx64m", "pub"))
                .contains("-XX:+UseG1GC", "-XX:TieredStopAtLevel=4", "-XX:MaxHeapSize=67108864");
        assertThat(flags("-XX:+UseTransparentHugePages -XX:+UseGCOverheadLimit", "router"))
                .contains(PARALLEL);
    }

    /** The JVM never grows the young generation beyond {@code NewSize} if the heap starts at its largest size. */
    @Test
    void shouldStartWithASmallYoungGenerationOnlyIfItCanGrow() {
        String smallYoung = "-XX:NewSize=" + (32 << 20);

        assertThat(flags("-XX:MaxRAM=256g", "edge")).contains(smallYoung, "-XX:InitialHeapSize=" + (1 << 30));
        assertThat(flags("-Xmx4g -Xmx256m", "edge")).contains(smallYoung, "-XX:InitialHeapSize=" + (128 << 20));
        assertThat(flags("-Xms1g -Xmx1g", "edge")).contains(PARALLEL).doesNotContain(smallYoung);
    }

    @Test
    void shouldLeaveNoFilesBehindIfStoppedDuringTheTrainingRun() throws IOException {
        Path jdk = home.resolve("jdk");
        Files.createDirectories(jdk.resolve("bin"));
        Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"17\"");
        Files.writeString(
                jdk.resolve("bin/java"),
                """
                #!/usr/bin/env bash
                for option; do [[ $option == -XX:ArchiveClassesAtExit=* ]] && echo incomplete >"${option#*=}"; done
                kill $PPID
                """);
        Files.setPosixFilePermissions(jdk.resolve("bin/java"), PosixFilePermissions.fromString("rwx------"));

        Command.Result result = Command.run(
                List.of("bash", home.resolve("bin/hereabouts").toString(), "up"), Map.of("JAVA_HOME", jdk.toString()));

        assertThat(result.output()).contains("archiving classes");
        assertThat(result.exitCode()).isNotZero();
        assertThat(home.toFile().list()).containsExactlyInAnyOrder("bin", "lib", "jdk");
    }

    /** This needs its own test, because a failed training run only makes later starts slower. */
    @Test
    @Tag("slow")
    void shouldSendAMessageThroughAWholeStackInTheTrainingRun() throws InterruptedException {
        try (ChildProcess run =
                Jvm.of("training", TrainingRun.class).small(256).arguments(home).start()) {
            assertThat(run.awaitExit(Duration.ofMinutes(2))).isZero();
            assertThat(run.output())
                    .contains("1 entity would be imported", "trained")
                    .doesNotContain("incomplete");
        }
    }

    private List<String> flags(String options, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of("bash", home.resolve("bin/hereabouts").toString()));
        command.addAll(List.of(arguments));
        Map<String, String> environment = Map.of(
                "JAVA_HOME",
                System.getProperty("java.home"),
                "HEREABOUTS_JAVA_OPTS",
                options + " -XX:+PrintCommandLineFlags");
        String output = Command.run(command, environment).output();
        assertThat(output).contains("Could not find or load main class");
        return List.of(output.split("\\s+"));
    }
}
