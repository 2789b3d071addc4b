package io.hereabouts.testkit.postgis;

import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;

/**
 * The address of a PostgreSQL server and the credentials of a user. It runs SQL as {@code psql --command} does, each
 * time in a new session. Thread-safe.
 */
record PostgisLogin(String host, int port, String user, String password) {

    private static final int DEFAULT_PORT = 5432;

    /**
     * Parses a JDBC URL that has the user and the password as parameters, and checks that the server offers PostGIS.
     */
    static PostgisLogin ofUrl(String url) throws PostgisMissingException {
        if (!url.startsWith("jdbc:postgresql://")) {
            throw new PostgisMissingException("'" + url + "' is not a JDBC URL of PostgreSQL");
        }
        URI uri = URI.create(url.substring("jdbc:".length()));
        Map<String, String> parameters = new HashMap<>();
        String query = uri.getRawQuery() == null ? "" : uri.getRawQuery();
        for (String pair : query.split("&", -1)) {
            int equals = pair.indexOf('=');
            if (equals > 0) {
                parameters.put(
                        pair.substring(0, equals),
                        URLDecoder.decode(pair.substring(equals + 1), StandardCharsets.UTF_8));
            }
        }
        return new PostgisLogin(
                        uri.getHost(),
                        uri.getPort() < 0 ? DEFAULT_PORT : uri.getPort(),
                        parameters.getOrDefault("user", "postgres"),
                        parameters.getOrDefault("password", ""))
                .requirePostgis();
    }

    /** Checks that the server accepts this login and offers the extension {@code postgis}, and returns this object. */
    PostgisLogin requirePostgis() throws PostgisMissingException {
        try {
            if (execute("postgres", "SELECT 1 FROM pg_available_extensions WHERE name = 'postgis'")
                    .isEmpty()) {
                throw new PostgisMissingException("PostgreSQL has no extension postgis");
            }
            return this;
        } catch (SQLException e) {
            throw new PostgisMissingException("cannot use " + host + ":" + port + " (" + e.getMessage() + ")");
        }
    }

    /**
     * Returns the JDBC URL of the database {@code postgres} with user and password, in the form that {@link #ofUrl}
     * parses.
     */
    String url() {
        return url("postgres");
    }

    /**
     * Runs SQL statements, and returns their rows, one on each line. Columns are separated by {@code |}, and NULL is
     * empty.
     */
    String run(String database, String sql) {
        try {
            return execute(database, sql);
        } catch (SQLException e) {
            throw new IllegalStateException("SQL failed: " + e.getMessage() + "\n" + sql, e);
        }
    }

    /** Runs SQL statements, and ignores any error. */
    void tryRun(String database, String sql) {
        try {
            execute(database, sql);
        } catch (SQLException e) {
            // This method is used for cleaning up at exit, when the server may already have stopped.
        }
    }

    private String url(String database) {
        return "jdbc:postgresql://" + host + ":" + port + "/" + database + "?user="
                + URLEncoder.encode(user, StandardCharsets.UTF_8) + "&password="
                + URLEncoder.encode(password, StandardCharsets.UTF_8);
    }

    private String execute(String database, String sql) throws SQLException {
        List<String> lines = new ArrayList<>();
        try (Connection connection = DriverManager.getConnection(url(database) + "&preferQueryMode=simple");
                Statement statement = connection.createStatement()) {
            for (boolean hasRows = statement.execute(sql);
                    hasRows || statement.getUpdateCount() != -1;
                    hasRows = statement.getMoreResults()) {
                if (hasRows) {
                    lines.addAll(lines(statement.getResultSet()));
                }
            }
        }
        return String.join("\n", lines);
    }

    private static List<String> lines(ResultSet rows) throws SQLException {
        List<String> lines = new ArrayList<>();
        while (rows.next()) {
            StringJoiner line = new StringJoiner("|");
            for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
                line.add(Objects.requireNonNullElse(rows.getString(column), ""));
            }
            lines.add(line.toString());
        }
        return lines;
    }
}
