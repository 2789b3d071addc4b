package io.hereabouts.perf.harness;

import io.hereabouts.runtime.ops.Urls;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.postgis.PostgisConnection;
import java.net.URL;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.Driver;

/**
 * The connection data of the PostgreSQL server on which a benchmark creates its {@link TemporaryDatabase}. Immutable.
 *
 * @param authority the host and port, as in a URL
 * @param database an existing database, which is used only to run {@code CREATE DATABASE} and {@code DROP DATABASE}
 * @param options the query part of the JDBC URL with its question mark, but without user and password; may be empty
 */
public record PostgisServer(String authority, String database, String options, String user, String password) {

    private static final Pattern URL = Pattern.compile("jdbc:postgresql://([^/?]+)/([^/?]+)(?:\\?(.*))?");

    /**
     * Returns the server that a JDBC URL names.
     *
     * @throws IllegalArgumentException if the URL is invalid
     */
    static PostgisServer of(String url) {
        Matcher parts = URL.matcher(url);
        // The URL is checked first, because the driver would log an invalid URL including its password.
        Properties parsed =
                parts.matches() && PostgisConnection.isUrl(url) ? Driver.parseURL(url, new Properties()) : null;
        if (parsed == null) {
            throw new IllegalArgumentException("--postgis is '" + Urls.withoutSecrets(url)
                    + "', expected jdbc:postgresql://host:port/database?user=NAME&password=SECRET");
        }
        Map<String, String> options = new TreeMap<>();
        String query = parts.group(3) == null ? "" : parts.group(3);
        for (String option : query.split("&", -1)) {
            String key = option.replaceFirst("=.*", "");
            if (!key.isEmpty() && !key.equals("user") && !key.equals("password")) {
                options.put(key, option);
            }
        }
        return new PostgisServer(
                parts.group(1),
                parts.group(2),
                options.isEmpty() ? "" : options.values().stream().collect(Collectors.joining("&", "?", "")),
                parsed.getProperty("user", System.getProperty("user.name")),
                parsed.getProperty("password", ""));
    }

    /** Starts a private server that ends with this process. */
    static PostgisServer start() throws MeasurementException {
        try {
            TestPostgis.Database database = TestPostgis.shared().newDatabase();
            return new PostgisServer(
                    database.host() + ":" + database.port(), database.name(), "", database.user(), database.password());
        } catch (IllegalStateException e) {
            throw new MeasurementException(
                    "no PostGIS can be started here, give --postgis or install it (Debian: postgresql, postgresql-postgis): "
                            + firstLine(e.getCause() == null ? e : e.getCause()));
        }
    }

    private static String firstLine(Throwable e) {
        return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    }

    /** Returns the JDBC URL of the database with this name, without user and password. */
    String url(String name) {
        return "jdbc:postgresql://" + authority + "/" + name + options;
    }
}
