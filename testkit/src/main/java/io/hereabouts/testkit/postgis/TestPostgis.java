package io.hereabouts.testkit.postgis;

import io.hereabouts.testkit.process.SharedEndpoints;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A real PostGIS server for tests: the one of the whole build under {@code ./verify}, else the one that
 * {@code HEREABOUTS_TEST_POSTGIS_URL} (environment) or {@code hereabouts.test.postgis.url} (system property) names, else
 * one that is started once per JVM: a private cluster where PostGIS is installed, else a container. If none can be had,
 * it throws and says what to do; it never lets a test be skipped. Tests isolate themselves by {@link #newDatabase}.
 * Modules that use it bring the JDBC driver and {@code testcontainers-postgresql} themselves. Thread-safe.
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

    /** The server that all tests of this JVM share. */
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
     * Starts a server in Docker, also where PostGIS is installed. It is removed when the JVM ends.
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
            // perf starts its server here too, and is shipped without Testcontainers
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

    /** The server's JDBC URL, with user and password. */
    public String url() {
        return login.url();
    }

    /** A new empty database with the extension {@code postgis}; it is dropped with the JVM's end. */
    public Database newDatabase() {
        String name = prefix + databases.incrementAndGet();
        login.run("postgres", "CREATE DATABASE " + name + " TEMPLATE " + template());
        dropAtEnd(name);
        return new Database(name);
    }

    /** Making the extension takes a second, copying it a tenth. */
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

    /** One database of the server. */
    public final class Database {

        private final String name;

        private Database(String name) {
            this.name = name;
        }

        /** JDBC URL without user and password. */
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

        /** Runs SQL in a session of its own; its rows, one a line, with {@code |} between columns. */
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
