package io.hereabouts.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ChildProcessTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void shouldReportEndpointsAndExitCleanlyWhenStopped() throws Exception {
        try (ChildProcess child = start(Map.of("mqtt", "1883", "kafka", "localhost:9092"))) {
            assertThat(child.port("mqtt")).isEqualTo(1883);
            assertThat(child.endpoint("kafka")).isEqualTo("localhost:9092");

            child.stop();

            assertThat(child.awaitExit(TIMEOUT)).isZero();
        }
    }

    @Test
    void shouldReplyWhenAsked() throws Exception {
        try (ChildProcess child = start(Map.of())) {
            assertThat(List.of(child.ask(), child.ask())).containsExactly(Map.of("asked", "1"), Map.of("asked", "2"));
        }
    }

    @Test
    void shouldRestartAfterAKillAndRunShutdownHooksOnlyOnSigterm() throws Exception {
        try (ChildProcess killed = start(Map.of()).awaitReady()) {
            killed.kill();
            assertThat(killed.awaitExit(TIMEOUT)).isEqualTo(137);
            assertThat(killed.output()).doesNotContain("shutdown hook");

            try (ChildProcess terminated = killed.restart().awaitReady()) {
                assertThat(terminated.terminate(TIMEOUT)).isEqualTo(ChildProcess.SIGTERM_EXIT_CODE);
                assertThat(terminated.output()).contains("shutdown hook");
            }
        }
    }

    @Test
    void shouldKillAPausedProcessAfterTheGracePeriod() throws Exception {
        try (ChildProcess child = start(Map.of()).awaitReady()) {
            child.pause();

            assertThat(child.terminate(Duration.ofMillis(300))).isEqualTo(137);
        }
    }

    @Test
    void shouldGiveTheReasonWhenItDoesNotStart() throws Exception {
        try (ChildProcess child = start(Map.of("failure", "port in use"))) {
            assertThat(child.awaitFailure()).isEqualTo("port in use");
            assertThatIllegalStateException()
                    .isThrownBy(child::awaitReady)
                    .withMessage("sample did not start: port in use");
        }
    }

    private static ChildProcess start(Map<String, String> settings) {
        return Jvm.of("sample", Sample.class)
                .small(16)
                .settings(settings)
                .quiet()
                .start();
    }

    /**
     * A child process that reports its settings as its endpoints. If it has the setting {@code failure}, it reports
     * that value as a failure instead.
     */
    static final class Sample {

        private Sample() {}

        public static void main(String[] args) throws IOException {
            Map<String, String> settings = ParentProcess.parseSettings(List.of(args));
            String failure = settings.get("failure");
            if (failure != null) {
                ParentProcess.reportFailure(failure);
                System.exit(1);
            }
            Runtime.getRuntime().addShutdownHook(new Thread(() -> System.out.println("shutdown hook")));
            ParentProcess.reportReady(settings);
            for (int asked = 1; ParentProcess.awaitLine(); asked++) {
                ParentProcess.reply(Map.of("asked", asked));
            }
        }
    }
}
