package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class OutOfMemoryExitIT {

    @ParameterizedTest
    @ValueSource(strings = {"logged", "uncaught"})
    void shouldExitWhenAnotherThreadRunsOutOfDirectMemory(String handling) throws InterruptedException {
        try (ChildProcess process = Jvm.of(handling, Exhausting.class)
                .small(64)
                .options(List.of(
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:MaxDirectMemorySize=1m",
                        "-Dlogback.configurationFile=hereabouts-logback.xml"))
                .arguments(handling)
                .start()) {
            assertThat(process.awaitExit(Duration.ofMinutes(1))).isEqualTo(OutOfMemoryExit.CODE);
            assertThat(process.output()).contains("Terminating due to java.lang.OutOfMemoryError", "direct buffer");
        }
    }

    /** A process whose main thread would end normally after a worker has failed. */
    public static final class Exhausting {

        public static void main(String[] args) throws InterruptedException {
            OutOfMemoryExit.watchUncaughtExceptions();
            Thread worker = new Thread(() -> {
                try {
                    ByteBuffer.allocateDirect(2 << 20);
                } catch (OutOfMemoryError e) {
                    if (args[0].equals("uncaught")) {
                        throw e;
                    }
                    LoggerFactory.getLogger("library").debug("Task {} has failed", 7, new IllegalStateException(e));
                }
            });
            worker.start();
            worker.join();
        }
    }
}
