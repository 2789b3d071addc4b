package io.hereabouts.testkit.postgis;

import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A temporary PostgreSQL cluster with PostGIS, created by {@code initdb} in a temporary directory. It is deleted when
 * it is closed, or at the latest when the JVM exits.
 *
 * <p>PostgreSQL refuses to run as root, so if this JVM runs as root, the server runs as the user {@code postgres}. The
 * data is disposable: the server listens only on the loopback address, requires no password, and does not fsync. Not
 * thread-safe.
 */
public final class PrivateCluster implements AutoCloseable {

    private static final int PORT_ATTEMPTS = 5;
    private static final String OWNER = "postgres";

    /** Older versions of macOS lack the locale C.UTF-8. */
    private static final String LOCALE = System.getProperty("os.name").startsWith("Mac") ? "en_US.UTF-8" : "C.UTF-8";

    /**
     * The size of PostgreSQL's buffer cache. It holds the largest table of a benchmark, which would otherwise measure
     * the disk. The memory is allocated only when it is used.
     */
    private static final String SHARED_BUFFERS = "2GB";

    private final boolean root;
    private final Path bin;
    private final Path directory;
    private final int port;
    private final Thread atEnd = new Thread(this::remove);

    private PrivateCluster(boolean root, Path bin, Path directory, int port) {
        this.root = root;
        this.bin = bin;
        this.directory = directory;
        this.port = port;
    }

    /**
     * Creates a cluster, and starts its server.
     *
     * @throws PostgisMissingException if PostgreSQL or PostGIS is not installed, or the server does not start
     */
    public static PrivateCluster start() throws PostgisMissingException {
        Path bin = binaries();
        boolean root = System.getProperty("user.name").equals("root");
        try {
            Path directory = Files.createTempDirectory("hereabouts-postgis");
            if (root) {
                Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
                Files.setOwner(
                        directory,
                        directory
                                .getFileSystem()
                                .getUserPrincipalLookupService()
                                .lookupPrincipalByName(OWNER));
            }
            Path data = directory.resolve("data");
            runOrFail(
                    root,
                    bin.resolve("initdb"),
                    "-D",
                    data,
                    "-U",
                    OWNER,
                    "-A",
                    "trust",
                    "-E",
                    "UTF8",
                    "--locale=" + LOCALE,
                    "--lc-collate=C",
                    "-N");
            PrivateCluster cluster = new PrivateCluster(root, bin, directory, startServer(root, bin, directory));
            Runtime.getRuntime().addShutdownHook(cluster.atEnd);
            try {
                cluster.login().requirePostgis();
            } catch (PostgisMissingException e) {
                cluster.close();
                throw e;
            }
            return cluster;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the server immediately, as if it had crashed. The data is kept for {@link #startAgain}. */
    public void stop() {
        run(root, bin.resolve("pg_ctl"), "stop", "-m", "immediate", "-D", directory.resolve("data"));
    }

    /**
     * Starts the stopped server again, on the same port.
     *
     * @throws PostgisMissingException if the server does not start
     */
    public void startAgain() throws PostgisMissingException {
        Command.Result result = startOn(root, bin, directory, port);
        if (result.exitCode() != 0) {
            throw new PostgisMissingException(
                    "the server in " + directory + " does not start (" + result.output() + ")");
        }
    }

    /** Creates a database with the extension {@code postgis}, and returns its JDBC URL without user and password. */
    public String newDatabase(String name) {
        login().run("postgres", "CREATE DATABASE " + name);
        login().run(name, "CREATE EXTENSION postgis");
        return "jdbc:postgresql://127.0.0.1:" + port + "/" + name;
    }

    /** Returns the database user that owns all databases. This user needs no password. */
    public String user() {
        return OWNER;
    }

    PostgisLogin login() {
        return new PostgisLogin("127.0.0.1", port, OWNER, "");
    }

    @Override
    public void close() {
        remove();
        try {
            Runtime.getRuntime().removeShutdownHook(atEnd);
        } catch (IllegalStateException e) {
            // The JVM is already exiting. The hook is harmless, because the directory has been removed.
        }
    }

    private synchronized void remove() {
        if (!Files.exists(directory)) {
            return;
        }
        stop();
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).forEach(f -> f.toFile().delete());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Starts the server on a free port, and returns that port. It retries with other ports, because another process may
     * bind the port first.
     */
    private static int startServer(boolean root, Path bin, Path directory) throws PostgisMissingException {
        Command.Result result = new Command.Result(0, "");
        for (int attempt = 0; attempt < PORT_ATTEMPTS; attempt++) {
            int port = Ports.free();
            result = startOn(root, bin, directory, port);
            if (result.exitCode() == 0) {
                return port;
            }
        }
        throw new PostgisMissingException("the server in " + directory + " does not start (" + result.output() + ")");
    }

    private static Command.Result startOn(boolean root, Path bin, Path directory, int port) {
        return run(
                root,
                bin.resolve("pg_ctl"),
                "start",
                "-w",
                "-D",
                directory.resolve("data"),
                "-l",
                directory.resolve("log"),
                "-o",
                "-p " + port + " -k " + directory + " -c listen_addresses=127.0.0.1 -c max_connections=300 -c fsync=off"
                        // Without preloading, each connection would load the libraries of PostGIS again.
                        + " -c shared_preload_libraries=postgis-3"
                        + " -c synchronous_commit=off -c full_page_writes=off -c shared_buffers=" + SHARED_BUFFERS);
    }

    private static Path binaries() throws PostgisMissingException {
        Path debian = Path.of("/usr/lib/postgresql");
        List<Path> candidates = new ArrayList<>();
        if (Files.isDirectory(debian)) {
            try (Stream<Path> versions = Files.list(debian)) {
                versions.sorted(Comparator.reverseOrder())
                        .map(v -> v.resolve("bin"))
                        .forEach(candidates::add);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        for (String directory : System.getenv().getOrDefault("PATH", "").split(":", -1)) {
            candidates.add(Path.of(directory));
        }
        return candidates.stream()
                .filter(c -> Files.isExecutable(c.resolve("initdb")) && Files.isExecutable(c.resolve("pg_ctl")))
                .findFirst()
                .orElseThrow(() -> new PostgisMissingException("no initdb in /usr/lib/postgresql/*/bin or the PATH"));
    }

    private static void runOrFail(boolean root, Object... command) throws PostgisMissingException {
        Command.Result result = run(root, command);
        if (result.exitCode() != 0) {
            throw new PostgisMissingException(command[0] + " failed (" + result.output() + ")");
        }
    }

    private static Command.Result run(boolean root, Object... command) {
        List<String> words = new ArrayList<>(root ? List.of("runuser", "-u", OWNER, "--") : List.of());
        for (Object word : command) {
            words.add(word.toString());
        }
        return Command.run(words, Map.of("LC_ALL", LOCALE));
    }
}
