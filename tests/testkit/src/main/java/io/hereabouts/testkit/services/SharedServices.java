package io.hereabouts.testkit.services;

import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.SharedEndpoints;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Runs one Kafka broker and one PostGIS server for all tests of a build. Maven starts this program in the background;
 * see this module's POM. It exits on SIGTERM or when its parent process exits, and then deletes the servers' data.
 */
public final class SharedServices {

    private SharedServices() {}

    /**
     * Starts the services. The only argument is the directory for the log and for the file of {@link SharedEndpoints}.
     */
    public static void main(String[] args) throws IOException {
        Path directory = Files.createDirectories(Path.of(args[0]));
        PrintStream log = new PrintStream(directory.resolve("services.log").toFile(), StandardCharsets.UTF_8);
        System.setOut(log);
        System.setErr(log);
        ProcessHandle parent = ProcessHandle.current().parent().orElseThrow();
        Map<String, String> endpoints = new HashMap<>();
        try {
            endpoints.put(SharedEndpoints.KAFKA, TestKafka.shared().bootstrapServers());
            endpoints.put(SharedEndpoints.POSTGIS, TestPostgis.shared().url());
        } catch (RuntimeException e) {
            // The error is only logged. The tests that need the missing service then fail with a message that names
            // this log.
            e.printStackTrace(log);
        }
        SharedEndpoints.publish(directory, endpoints);
        parent.onExit().join();
        System.exit(0);
    }
}
