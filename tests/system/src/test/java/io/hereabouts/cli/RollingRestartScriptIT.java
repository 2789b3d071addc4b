package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code deploy/docker/rolling-restart} with a {@code docker} that only keeps a list of containers. */
class RollingRestartScriptIT {

    /** Each container is a file {@code SERVICE.NAME} that contains its health. Each change is added to a log. */
    private static final String DOCKER = """
            #!/usr/bin/env bash
            cd "${0%/*}/containers"
            last=${*: -1}
            case $* in
            'compose ps -q') ls ;;
            'compose ps '*) compgen -G "$last.*" || true ;;
            'compose rm -f '*) ;;
            'compose run '*) echo "run $last" >>../log ;;
            'compose up '*--force-recreate*)
                [[ $* =~ =([0-9]+) ]] && count=${BASH_REMATCH[1]} || count=1
                rm "$last".*
                for i in $(seq "$count"); do echo healthy >"$last.recreated$i"; done
                echo "recreate $count $last" >>../log ;;
            'compose up '*--no-recreate*)
                [ "$BROKEN" != "start of $last" ] || exit 1
                scale=${*: -2:1}
                while [ "$(compgen -G "$last.*" | wc -l)" -lt "${scale#*=}" ]; do
                    [ "$last" = "$BROKEN" ] && health=unhealthy || health=healthy
                    echo $health >"$last.new$(grep -c '' ../log)"
                    echo "start $last" >>../log
                done ;;
            inspect*Health*) cat "$last" ;;
            inspect*Labels*)
                [ -e "$2" ] || exit 1
                [[ $2 == buses.* ]] && echo "buses source --id=buses" || echo "${2%.*} ${2%.*}" ;;
            exec*--version) echo "hereabouts $RELEASE" ;;
            exec* | logs*) ;;
            stop*) echo "stop $last" >>../log ;;
            rm*) rm "$last" ;;
            *) echo "unexpected: $*" >&2; exit 1 ;;
            esac
            """;

    @TempDir
    Path directory;

    @BeforeEach
    void createContainers() throws IOException {
        Path docker = Files.writeString(directory.resolve("docker"), DOCKER);
        Files.setPosixFilePermissions(docker, PosixFilePermissions.fromString("rwx------"));
        Files.createFile(directory.resolve("log"));
        Files.createDirectory(directory.resolve("containers"));
        for (String container : List.of("kafka.1", "router.1", "edge.1", "edge.2", "buses.1", "sink.1")) {
            Files.writeString(directory.resolve("containers/" + container), "healthy");
        }
    }

    @Test
    void shouldReplaceEveryProcessAndNeverBeWithoutARouterOrAnEdge() throws Exception {
        restart("5.0.0", "", 0);

        assertThat(log())
                .isEqualTo("run topics, start router, stop router.1, stop edge.1, start edge, stop edge.2, start edge,"
                        + " recreate 1 buses, recreate 1 sink");
    }

    @Test
    void shouldReplaceAScaledSourceOnceAndKeepItsCount() throws Exception {
        Files.writeString(directory.resolve("containers/buses.2"), "healthy");

        restart("5.0.0", "", 0);

        assertThat(log()).endsWith("start edge, recreate 2 buses, recreate 1 sink");
    }

    @Test
    void shouldSayHowToGetBackAnEdgeThatComposeCannotStart() throws Exception {
        assertThat(restart("5.0.0", "start of edge", 1))
                .contains("docker compose up -d --no-deps --no-recreate --scale edge=2 edge");
    }

    @Test
    void shouldChangeNothingWhileAReleaseRunsThatCannotShareTheData() throws Exception {
        assertThat(restart("4.2.0", "", 1)).contains("replaced nothing", "upgrading.md");
        assertThat(log()).isEmpty();
    }

    @Test
    void shouldKeepTheOldRouterIfTheNewOneDoesNotWork() throws Exception {
        assertThat(restart("5.0.0", "router", 1))
                .contains("the old one still runs")
                .doesNotContain("--scale");
        assertThat(log()).isEqualTo("run topics, start router, stop router.new1");
    }

    @Test
    void shouldStopAtABrokenEdgeAndReplaceItFirstAtTheNextAttempt() throws Exception {
        assertThat(restart("5.0.0", "edge", 1)).contains("a new edge did not become healthy");
        assertThat(log()).endsWith("stop edge.1, start edge");

        restart("5.0.0", "", 0);

        assertThat(log()).contains("stop edge.new4, start edge, stop edge.2, start edge");
    }

    /** Runs the script while this release runs, and new containers of this service are broken. Returns its output. */
    private String restart(String release, String broken, int exitCode) throws Exception {
        Map<String, String> environment = Map.of(
                "PATH",
                directory + ":" + System.getenv("PATH"),
                "RELEASE",
                release,
                "BROKEN",
                broken,
                "READY_SECONDS",
                "0");
        try (ShellCommand script = new ShellCommand("deploy/docker/rolling-restart", Chart.ROOT, environment)) {
            assertThat(script.awaitExit()).as("%s", script).isEqualTo(exitCode);
            return script.output();
        }
    }

    private String log() throws IOException {
        return String.join(", ", Files.readAllLines(directory.resolve("log")));
    }
}
