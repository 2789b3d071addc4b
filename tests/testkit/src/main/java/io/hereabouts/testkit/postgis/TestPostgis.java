package io.hereabouts.testkit.postgis;

import io.hereabouts.testkit.process.SharedEndpoints;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A real PostGIS server for tests. Each test isolates itself with {@link #newDatabase}. The server is the first of
 * these that is available:
 *
 * <ol>
 *   <li>the server of the whole build, under {@code ./verify};
 *   <li>the server named by the system property {@code hereabouts.test.postgis.url}, or by the environment variable
 *       {@code HEREABOUTS_TEST_POSTGIS_URL};
 *   <li>a {@link PrivateCluster} for this JVM, if PostGIS is installed;
 *   <li>a Docker container for this JVM.
 * </ol>
 *
 * <p>If there is no server, the test fails with instructions instead of being skipped. A module that uses this class
 * must declare the JDBC driver and {@code testcontainers-postgresql}. Thread-safe.
 */
public final class TestPostgis {

    private static final String URL_VARIABLE = "HEREABOUTS_TEST_POSTGIS_URL";
    private static final String URL_PROPERTY = "hereabouts.test.postgis.url";

    private static @Nullable TestPostgis shared;

    private final PostgisLogin login;
    private final AtomicInteger databases = new AtomicInteger();
    private final String prefix = "hereabouts_test_" + ProcessHandle.current().pid() + "_";

    private boolean templateMade;

    private TestPostgis(PostgisLogin login) {
        this.login = login;
    }

    /** Returns the server that all tests of this JVM share, starting it if necessary. */
    public static synchronized TestPostgis shared() {
        if (shared == null) {
            String url = SharedEndpoints.find(SharedEndpoints.POSTGIS)
                    .orElseGet(() ->
                            System.getProperty(URL_PROPERTY, System.getenv().getOrDefault(URL_VARIABLE, "")));
            try {
                shared = new TestPostgis(url.isEmpty() ? start() : PostgisLogin.ofUrl(url));
            } catch (PostgisMissingException e) {
                throw new IllegalStateException(
                        "These tests need PostGIS and there is none: " + e.getMessage()
                                + ". Start Docker, install it (Debian: apt-get"
                                + " install postgresql-15-postgis-3) or set " + URL_VARIABLE + " to the JDBC URL of a"
                                + " server on which the user may create databases with the extension postgis, such as"
                                + " jdbc:postgresql://localhost:5432/postgres?user=me&password=secret",
                        e);
            }
        }
        return shared;
    }

    /**
     * Starts a server in Docker, even if PostGIS is installed locally. The container is removed when the JVM exits.
     *
     * @throws PostgisMissingException if no Docker engine answers
     */
    public static TestPostgis startContainer() throws PostgisMissingException {
        return new TestPostgis(PostgisContainer.start());
    }

    private static PostgisLogin start() throws PostgisMissingException {
        try {
            return PrivateCluster.start().login();
        } catch (PostgisMissingException notInstalled) {
            // Testcontainers may be missing: the benchmarks use this class too, and the release does not contain that
            // library.
            if (TestPostgis.class.getResource("/org/testcontainers/postgresql/PostgreSQLContainer.class") == null) {
                throw notInstalled;
            }
            try {
                return PostgisContainer.start();
            } catch (PostgisMissingException noDocker) {
                throw new PostgisMissingException(notInstalled.getMessage() + ", and " + noDocker.getMessage());
            }
        }
    }

    /** Returns the server's JDBC URL, with user and password. */
    public String url() {
        return login.url();
    }

    /** Creates an empty database with the extension {@code postgis}. The database is dropped when the JVM exits. */
    public Database newDatabase() {
        String name = prefix + databases.incrementAndGet();
        login.run("postgres", "CREATE DATABASE " + name + " TEMPLATE " + template());
        dropAtEnd(name);
        return new Database(name);
    }

    /**
     * Returns the name of a template database with the extension {@code postgis}, creating it on first use. Creating
     * the extension takes a second, whereas copying the template takes a tenth of that.
     */
    private synchronized String template() {
        String name = prefix + "template";
        if (!templateMade) {
            login.run("postgres", "CREATE DATABASE " + name);
            login.run(name, "CREATE EXTENSION postgis");
            dropAtEnd(name);
            templateMade = true;
        }
        return name;
    }

    private void dropAtEnd(String name) {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> login.tryRun("postgres", "DROP DATABASE IF EXISTS " + name + " WITH (FORCE)")));
    }

    /** A database that {@link #newDatabase} has created for one test. */
    public final class Database {

        private final String name;

        private Database(String name) {
            this.name = name;
        }

        /** Returns the database's JDBC URL, without user and password. */
        public String url() {
            return "jdbc:postgresql://" + login.host() + ":" + login.port() + "/" + name;
        }

        public String name() {
            return name;
        }

        public String host() {
            return login.host();
        }

        public int port() {
            return login.port();
        }

        public String user() {
            return login.user();
        }

        public String password() {
            return login.password();
        }

        /** Runs SQL in a new session, and returns its rows, one on each line, with {@code |} between the columns. */
        public String sql(String statement) {
            return login.run(name, statement);
        }

        /** Ends all other connections to the database, as an administrator would. */
        public void terminateConnections() {
            login.run(
                    "postgres",
                    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '" + name + "'");
        }
    }
}
