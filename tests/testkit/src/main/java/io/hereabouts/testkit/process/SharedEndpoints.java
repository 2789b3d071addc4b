package io.hereabouts.testkit.process;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;

/**
 * The addresses of the services that all test JVMs of one build share, exchanged through a file in the directory that
 * the system property {@value #DIRECTORY_PROPERTY} names. Stateless.
 */
public final class SharedEndpoints {

    public static final String DIRECTORY_PROPERTY = "hereabouts.test.services";

    /** The key of Kafka's bootstrap servers among the shared addresses. */
    public static final String KAFKA = "kafka";

    /** The key of the JDBC URL of PostGIS among the shared addresses. The URL includes user and password. */
    public static final String POSTGIS = "postgis";

    private static final String FILE = "services.properties";
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private SharedEndpoints() {}

    /** Atomically writes the file with the addresses of the services that have started. */
    public static void publish(Path directory, Map<String, String> endpoints) throws IOException {
        Properties properties = new Properties();
        properties.putAll(endpoints);
        Path temporary = Files.createTempFile(directory, FILE, null);
        try (Writer out = Files.newBufferedWriter(temporary)) {
            properties.store(out, null);
        }
        Files.move(temporary, directory.resolve(FILE), StandardCopyOption.ATOMIC_MOVE);
    }

    /**
     * Waits up to two minutes for the shared services, and returns the address of one service. Returns empty if this
     * build has no shared services.
     *
     * @throws IllegalStateException if the service has failed to start
     */
    public static Optional<String> find(String service) {
        String directory = System.getProperty(DIRECTORY_PROPERTY);
        if (directory == null) {
            return Optional.empty();
        }
        Path file = Path.of(directory, FILE);
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        while (!Files.exists(file) && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        String failure = "The shared " + service + " has not started; see " + Path.of(directory, "services.log");
        Properties endpoints = new Properties();
        try (Reader in = Files.newBufferedReader(file)) {
            endpoints.load(in);
        } catch (IOException e) {
            throw new UncheckedIOException(failure, e);
        }
        if (!endpoints.containsKey(service)) {
            throw new IllegalStateException(failure);
        }
        return Optional.of(endpoints.getProperty(service));
    }
}
