package io.hereabouts.perf.e2e;

import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.TempDirectory;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A running process of the Mosquitto broker that is installed on this machine, used as a baseline. It listens on the
 * loopback address and runs without persistence.
 */
record Mosquitto(Process process, MeasuredBroker broker) implements AutoCloseable {
    /** The location of the broker on Debian, which is outside the PATH of ordinary users. */
    private static final Path DEBIAN_PROGRAM = Path.of("/usr/sbin/mosquitto");

    private static final int ATTEMPTS = 200;

    /** Starts a broker that admits anonymous clients. */
    static Mosquitto start() throws MeasurementException, InterruptedException {
        return start(List.of("allow_anonymous true"));
    }

    /**
     * Starts the broker, and waits up to 10 s until it listens.
     *
     * @param authentication the lines of {@code mosquitto.conf} that say which clients may connect
     * @throws MeasurementException if Mosquitto is not installed, or does not start
     */
    static Mosquitto start(List<String> authentication) throws MeasurementException, InterruptedException {
        MqttAddress address = new MqttAddress("127.0.0.1", Ports.free());
        List<String> configuration = new ArrayList<>(List.of(
                "listener " + address.port() + " " + address.host(),
                // This is the Receive Maximum of an edge. The default of 20 would limit the rate at QoS 1.
                "max_inflight_messages 1000",
                // With a limit of a million, Mosquitto 2.0.11 has dropped messages while only 4,000 were queued.
                "max_queued_messages 0",
                "log_type error"));
        configuration.addAll(authentication);
        try (TempDirectory directory = TempDirectory.create()) {
            Process process = launch(Files.write(directory.path().resolve("mosquitto.conf"), configuration));
            Mosquitto mosquitto = new Mosquitto(
                    process,
                    new MeasuredBroker(
                            "Mosquitto", address, null, () -> process.info().totalCpuDuration()));
            try {
                mosquitto.awaitListening();
                return mosquitto;
            } catch (IOException | InterruptedException e) {
                mosquitto.close();
                throw e;
            }
        } catch (IOException e) {
            throw new MeasurementException("cannot start Mosquitto", e);
        }
    }

    private static Process launch(Path configuration) throws MeasurementException {
        String program = Files.isExecutable(DEBIAN_PROGRAM) ? DEBIAN_PROGRAM.toString() : "mosquitto";
        try {
            return new ProcessBuilder(program, "-c", configuration.toString())
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
        } catch (IOException e) {
            throw new MeasurementException(
                    "this benchmark compares with Mosquitto; install it (apt-get install mosquitto, or brew install"
                            + " mosquitto) and put it on the PATH",
                    e);
        }
    }

    private void awaitListening() throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                new Socket(InetAddress.getLoopbackAddress(), broker.address().port()).close();
                return;
            } catch (IOException e) {
                if (attempt == ATTEMPTS || process.waitFor(50, TimeUnit.MILLISECONDS)) {
                    throw new IOException("it does not listen at " + broker.address(), e);
                }
            }
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
