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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the script {@code hereabouts}. The script runs without the product's classes here, so the JVM only prints its
 * flags and exits.
 */
class ScriptIT {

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
    void shouldUseG1EvenWhereTheJvmWouldChooseTheSerialCollector() {
        assertThat(flags("-XX:ActiveProcessorCount=1 -XX:+UseGCOverheadLimit", "edge"))
                .contains("-XX:+UseG1GC");
    }

    @Test
    void shouldExitWhenTheHeapIsExhaustedWhateverOptionsTheUserAdds() {
        assertThat(flags("-Xmx64m", "edge")).contains("-XX:+ExitOnOutOfMemoryError");
    }

    /** No tags match this selection, which makes the JVM warn on every machine. */
    @Test
    void shouldKeepWarningsOfTheJvmOutOfStandardOutput() {
        Path out = home.resolve("out");

        Command.Result result = Command.run(
                List.of("bash", "-c", "bash \"$0\" backup - >\"$1\"", home + "/bin/hereabouts", out.toString()),
                Map.of("JAVA_HOME", System.getProperty("java.home"), "HEREABOUTS_JAVA_OPTS", "-Xlog:gc+jni+pagesize"));

        assertThat(out).isEmptyFile();
        assertThat(result.output()).contains("No tag set matches");
    }

    @Test
    void shouldLetTheUserOverrideCollectorCompilerAndHeap() {
        assertThat(flags("-XX:+UseParallelGC -XX:CICompilerCount=2 -Xmx64m", "pub"))
                .contains("-XX:+UseParallelGC", "-XX:CICompilerCount=2", "-XX:MaxHeapSize=67108864");
    }

    @Test
    void shouldKeepTheHeapOfAnImportSmallUnlessTheUserSizesIt() {
        assertThat(flags("", "world", "import")).contains("-XX:MaxNewSize=50331648");
        assertThat(flags("-Xmx64m", "world", "import")).doesNotContain("-XX:MaxNewSize=50331648");
    }

    /** The real JVM runs, but the amount of memory in its answer is replaced, because a cgroup would need root. */
    @ParameterizedTest
    @CsvSource({"65536K, 192", "512M, 192", "1024M, 384", "2048M, 1152", "4096M, 2048", "128G, 2048"})
    void shouldFitTheHeapIntoTheMemoryLimit(String memory, long heapMegabytes) throws IOException {
        String java = "'%s/bin/java' -XX:+PrintCommandLineFlags \"$@\" 2>&1 | sed 's/ Memory: [0-9]*[MG]$/ Memory: %s/'"
                .formatted(System.getProperty("java.home"), memory);

        assertThat(runWithJava("up", java).output()).contains("-XX:MaxHeapSize=" + (heapMegabytes << 20) + " ");
    }

    /** On a Mac without a JDK, {@code java} is a program that only prints an error. */
    @Test
    void shouldShowTheErrorOfAJavaThatDoesNotRun() throws IOException {
        Command.Result result = runWithJava("up", "echo 'Unable to locate a Java Runtime.' >&2; exit 1");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.output()).contains("Unable to locate a Java Runtime.", "install Java 25 or newer");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.8.0_402", "17.0.15", "24"})
    void shouldRefuseAnOldJava(String version) throws IOException {
        Command.Result result = runWithJava("up", "echo 'java version \"" + version + "\"' >&2");

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.output()).contains(version, "install Java 25 or newer");
    }

    @Test
    void shouldLeaveNoFilesBehindIfStoppedDuringTheTrainingRun() throws IOException {
        Command.Result result = runWithJava("--archive-classes", """
                [ "${!#}" != -version ] || exec echo 'openjdk version "25"'
                for option; do [[ $option == -XX:AOTCacheOutput=* ]] && echo incomplete >"${option#*=}"; done
                kill $PPID
                """);

        assertThat(result.output()).contains("archiving classes");
        assertThat(result.exitCode()).isNotZero();
        assertThat(home.toFile().list()).containsExactlyInAnyOrder("bin", "lib", "jdk");
    }

    @Test
    void shouldFailAndShowJavasOutputIfTheTrainingRunFails() throws IOException {
        Command.Result result = runWithJava("--archive-classes", """
                [ "${!#}" != -version ] || exec echo 'openjdk version "25"'
                echo 'There is insufficient memory'
                exit 1
                """);

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.output()).contains("insufficient memory", "has not archived the classes");
        assertThat(home.toFile().list()).containsExactlyInAnyOrder("bin", "lib", "jdk");
    }

    @Test
    void shouldArchiveClassesOnlyOnRequestAndThenUseTheArchive() throws IOException {
        String java = """
                [ "${!#}" != -version ] || exec echo 'openjdk version "25"'
                for option; do [[ $option == -XX:AOTCacheOutput=* ]] && echo classes >"${option#*=}"; done
                echo "$@"
                """;

        assertThat(runWithJava("demo", java).output())
                .contains("Hereabouts demo")
                .doesNotContain("-XX:AOTCache");
        runWithJava("--archive-classes", java).requireSuccess();

        assertThat(runWithJava("demo", java).output()).contains("-XX:AOTCache=");
        assertThat(home.toFile().list()).containsExactlyInAnyOrder("bin", "lib", "jdk", "lib-25.aot");
    }

    @Test
    void shouldListTheJarsInTheSameOrderOnEveryMachine() throws IOException {
        for (String jar : List.of("b.jar", "Z.jar", "a.jar")) {
            Files.createFile(home.resolve("lib").resolve(jar));
        }

        String output = runWithJava("demo", "echo 'openjdk version \"25\"' \"$CLASSPATH\"")
                .output();

        assertThat(output).containsPattern("/lib/Z.jar:[^:]+/lib/a.jar:[^:]+/lib/b.jar$");
    }

    @Test
    void shouldAppendThePluginsExceptInTheTrainingRun() throws IOException {
        Files.createFile(home.resolve("lib/z.jar"));
        Files.createFile(Files.createDirectory(home.resolve("plugins")).resolve("a.jar"));
        String java = "echo 'openjdk version \"25\"' \"$CLASSPATH\"";

        assertThat(runWithJava("edge", java).output()).containsPattern("/lib/z.jar:[^:]+/plugins/a.jar$");
        assertThat(runWithJava("--archive-classes", java).output())
                .contains("/lib/z.jar")
                .doesNotContain("a.jar");
    }

    @Test
    void shouldRefuseADirectoryOfPluginsThatDoesNotExist() {
        Command.Result result = Command.run(
                List.of("bash", home + "/bin/hereabouts", "edge"),
                Map.of("JAVA_HOME", System.getProperty("java.home"), "HEREABOUTS_PLUGINS", home + "/typo"));

        assertThat(result.output()).contains("HEREABOUTS_PLUGINS is", "expected one readable directory");
    }

    @ParameterizedTest
    @CsvSource({"2, true", "16, false"})
    void shouldTuneTheCompilerOnlyOnFewCores(int cores, boolean isTuned) {
        String flags = Command.run(
                        List.of("bash", home.resolve("bin/hereabouts").toString(), "edge"),
                        Map.of(
                                "JAVA_HOME",
                                System.getProperty("java.home"),
                                "JAVA_TOOL_OPTIONS",
                                "-XX:ActiveProcessorCount=" + cores,
                                "HEREABOUTS_JAVA_OPTS",
                                "-XX:+PrintCommandLineFlags -version"))
                .output();

        assertThat(flags.contains("-XX:MaxInlineLevel=9")).as(flags).isEqualTo(isTuned);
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

    /** Runs {@code hereabouts} with the given shell script in place of {@code java}. */
    private Command.Result runWithJava(String argument, String script) throws IOException {
        Path jdk = home.resolve("jdk");
        Path java = Files.createDirectories(jdk.resolve("bin")).resolve("java");
        Files.writeString(java, "#!/usr/bin/env bash\n" + script);
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
        return Command.run(
                List.of("bash", home.resolve("bin/hereabouts").toString(), argument),
                Map.of("JAVA_HOME", jdk.toString()));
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
