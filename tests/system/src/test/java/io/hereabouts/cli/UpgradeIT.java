package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.WallClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the commands of the guide to upgrading on each {@link Sample}, and checks that this version has all its content.
 * The clock of the processes starts {@link #DOWNTIME} after the sample was written, so a sample never expires.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@EnabledOnOs(value = OS.LINUX, disabledReason = "libfaketime is loaded with LD_PRELOAD")
class UpgradeIT {

    /** Longer than {@code edge.expiry} and {@link SampleWriter#WILL_DELAY}, but shorter than any retention. */
    private static final Duration DOWNTIME = Duration.ofHours(2);

    private static final Path GUIDE = Path.of("../../docs/guides/upgrading.md");
    private static final String NEWER_KAFKA = "Data of a newer Kafka";

    /** The directory to which Maven copies the dependencies of the test kit's {@code src/test/kafka-4/pom.xml}. */
    private static final Path KAFKA_JARS =
            Path.of("..", "testkit", "target", "kafka-4").toAbsolutePath();

    @TempDir
    Path directory;

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.hereabouts.cli.Sample#all")
    void shouldOpenAllThatAReleaseHasStored(Sample sample) throws Exception {
        sample.unpack(directory);
        Instant stoppedAt = Instant.parse(Files.readString(directory.resolve(Sample.STOPPED_AT)));
        WallClock clock = new WallClock(directory);
        clock.step(Duration.between(Instant.now(), stoppedAt.plus(DOWNTIME)));
        var system = new SampleSystem(sample, Launcher.home(), directory, clock.environment());
        if (sample.withPostgis()) {
            // A trigger of version 3.0.0 finds the operators of PostGIS only through the search path.
            system.run("sed \"s/'search_path', ''/'search_path', 'public'/\" " + Sample.DUMP
                    + " | psql -X --quiet --set=ON_ERROR_STOP=1");
        }
        boolean needsNewerKafka = !sample.isSince("4.0.0");
        // The commands for a newer Kafka also serve as the Kafka of separate processes.
        String steps = section("Stop and back up")
                + (sample.isSince("3.0.0") ? "" : section("Settings of 2.0.0 or earlier"))
                + (needsNewerKafka || sample.withPostgis() ? section(NEWER_KAFKA) : "")
                + section(sample.withPostgis() ? "Separate processes" : "One process")
                + "## End";
        Files.writeString(directory.resolve("steps.md"), withFreePorts(steps));
        installKafka();

        try (Walkthrough reader = new Walkthrough(directory, "steps.md", system.environment())) {
            if (needsNewerKafka) {
                reader.followUntil("## " + NEWER_KAFKA);
                assertUpRefusesAndChangesNothing(system);
            }
            reader.followUntil("## End");
            new SampleCheck(sample, system, directory, stoppedAt, clock).assertAll();
        }
    }

    /**
     * Writes the two samples of a release to {@code target/samples}, and opens them. The release is this build, unless
     * the system property {@code hereabouts.sample.installation} names the directory of another one.
     */
    @Tag("slow")
    @ParameterizedTest(name = "PostGIS: {0}")
    @ValueSource(booleans = {false, true})
    void shouldWriteASample(boolean withPostgis, @TempDir Path written) throws Exception {
        Path installation = Path.of(System.getProperty(
                "hereabouts.sample.installation", Launcher.home().toString()));
        String version = ShellCommand.run("bin/hereabouts --version", installation, Map.of())
                .replaceFirst("(?s).*?hereabouts (\\d\\S+).*", "$1");
        Sample sample = Sample.in(Path.of("target", "samples").toAbsolutePath(), version, withPostgis);

        SampleWriter.write(sample, installation, written);

        shouldOpenAllThatAReleaseHasStored(sample);
    }

    private void assertUpRefusesAndChangesNothing(SampleSystem system) throws Exception {
        String listFiles = "find data -type f -exec cksum {} + | sort; find data | sort";
        String before = system.run(listFiles);
        try (var up =
                new ShellCommand("hereabouts up --config " + SampleSystem.SETTINGS, directory, system.environment())) {
            assertThat(up.awaitExit()).as("%s", up).isOne();
            assertThat(up.output()).contains("was written by a newer Kafka", "kafka.bootstrap-servers", NEWER_KAFKA);
        }
        assertThat(system.run(listFiles)).isEqualTo(before);
    }

    /** Puts a script on the path that starts the broker as Kafka's own script does, and says when it is ready. */
    private void installKafka() throws IOException {
        assertThat(KAFKA_JARS)
                .as("the jars of a newer Kafka, which ./verify copies")
                .isDirectory();
        Path script = Files.writeString(
                directory.resolve("kafka-server-start.sh"), """
                #!/bin/sh
                "$JAVA_HOME/bin/java" -Xmx512m %s -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \\
                    -Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info -cp '%s/*' kafka.Kafka "$@" 2>&1 \\
                    | sed -u 's/.*Kafka Server started$/Kafka ready/'
                """.formatted(Launcher.JAVA_OPTIONS, KAFKA_JARS));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    }

    private static String withFreePorts(String steps) {
        return steps.replace(":9092", ":" + Ports.free()).replace(":9093", ":" + Ports.free());
    }

    private static String section(String heading) throws IOException {
        String page = Files.readString(GUIDE);
        assertThat(page).contains("## " + heading + "\n");
        int start = page.indexOf("## " + heading + "\n");
        return page.substring(start, page.indexOf("\n##", start) + 1);
    }
}
