package io.hereabouts.system;

import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A Mosquitto without persistence, which accepts anonymous clients on a free port of the loopback address. */
final class MosquittoBroker implements AutoCloseable {

    /** The location of the broker on Debian, which is outside the PATH of ordinary users. */
    private static final Path DEBIAN_PROGRAM = Path.of("/usr/sbin/mosquitto");

    final int port = Ports.free();

    private final Path configuration;
    private Process process;

    /** @param more further lines of {@code mosquitto.conf} */
    MosquittoBroker(Path directory, String... more) throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "per_listener_settings true",
                // Started by root, Mosquitto would switch to a user that cannot read the test's files.
                "user root",
                "max_queued_messages 100000",
                "log_type error",
                "listener " + port + " 127.0.0.1",
                "allow_anonymous true"));
        lines.addAll(List.of(more));
        this.configuration = Files.write(directory.resolve("mosquitto.conf"), lines);
        this.process = start();
    }

    private Process start() throws IOException {
        String program = Files.isExecutable(DEBIAN_PROGRAM) ? DEBIAN_PROGRAM.toString() : "mosquitto";
        Process started = new ProcessBuilder(program, "-c", configuration.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        await().atMost(Duration.ofSeconds(30))
                .ignoreExceptions()
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
        return started;
    }

    /** Kills the broker, and starts one without the sessions and the retained messages. */
    void restart() throws IOException {
        close();
        process = start();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
