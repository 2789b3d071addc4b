package io.hereabouts.perf.e2e;

import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A running process of the Mosquitto broker that is installed on this machine, used as a baseline. It listens on the
 * loopback address and runs without persistence.
 */
record Mosquitto(Process process, MqttAddress address) implements AutoCloseable {
    /** The location of the broker on Debian, which is outside the PATH of ordinary users. */
    private static final Path DEBIAN_PROGRAM = Path.of("/usr/sbin/mosquitto");

    private static final int ATTEMPTS = 200;

    /**
     * Starts the broker, and waits up to 10 s until it listens.
     *
     * @param directory the directory into which the configuration file is written
     */
    static Mosquitto start(Path directory) throws IOException, InterruptedException {
        MqttAddress address = new MqttAddress("127.0.0.1", Ports.free());
        Path configuration = Files.write(
                directory.resolve("mosquitto.conf"),
                List.of(
                        "listener " + address.port() + " " + address.host(),
                        "allow_anonymous true",
                        "max_queued_messages 1000000",
                        "log_type error"));
        String program = Files.isExecutable(DEBIAN_PROGRAM) ? DEBIAN_PROGRAM.toString() : "mosquitto";
        Mosquitto broker = new Mosquitto(
                new ProcessBuilder(program, "-c", configuration.toString())
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start(),
                address);
        try {
            broker.awaitListening();
            return broker;
        } catch (IOException | InterruptedException e) {
            broker.close();
            throw e;
        }
    }

    private void awaitListening() throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                new Socket(InetAddress.getLoopbackAddress(), address.port()).close();
                return;
            } catch (IOException e) {
                if (attempt == ATTEMPTS || process.waitFor(50, TimeUnit.MILLISECONDS)) {
                    throw new IOException("Mosquitto does not listen at " + address, e);
                }
            }
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
