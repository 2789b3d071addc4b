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
 * Runs one Kafka broker and one PostGIS server for all tests of a build. Maven starts it in the background (see this
 * module's POM); it ends on SIGTERM or with its parent process, and deletes its data.
 */
public final class SharedServices {

    private SharedServices() {}

    /** The only argument is the directory for the log and the {@link SharedEndpoints}. */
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
            // the tests that need the missing service fail, and name this log
            e.printStackTrace(log);
        }
        SharedEndpoints.publish(directory, endpoints);
        parent.onExit().join();
        System.exit(0);
    }
}
