package io.hereabouts.world.postgis;

import com.zaxxer.hikari.util.DriverDataSource;
import io.hereabouts.runtime.ops.Urls;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Properties;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.postgresql.Driver;

/**
 * The settings for connecting to a PostGIS database. Immutable.
 *
 * @param url a JDBC URL such as {@code jdbc:postgresql://host:5432/database}
 * @param connections the size of the connection pool, at least 1
 * @param connectTimeout the longest wait for a connection, at least 250 ms
 */
public record PostgisConnection(String url, String user, String password, int connections, Duration connectTimeout) {

    /** A description of the URLs that {@link #isUrl} accepts, for use in error messages. */
    public static final String URL_FORM =
            "jdbc:postgresql://host:port/database, with any credentials as percent-encoded parameters after '?'";

    private static final int DEFAULT_CONNECTIONS = 4;
    private static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(3);

    public PostgisConnection {
        if (!isUrl(url)) {
            throw new IllegalArgumentException(
                    "world.postgis.url is '" + Urls.withoutSecrets(url) + "', expected " + URL_FORM);
        }
        if (connections < 1) {
            throw new IllegalArgumentException("world.postgis.connections is " + connections + ", expected at least 1");
        }
        if (connectTimeout.toMillis() < 250) {
            throw new IllegalArgumentException("connectTimeout is " + connectTimeout + ", expected at least 250 ms");
        }
    }

    /** Returns settings with the defaults: a pool of four connections, and a connect timeout of three seconds. */
    public static PostgisConnection of(String url, String user, String password) {
        return new PostgisConnection(url, user, password, DEFAULT_CONNECTIONS, DEFAULT_CONNECT_TIMEOUT);
    }

    public PostgisConnection withConnections(int most) {
        return new PostgisConnection(url, user, password, most, connectTimeout);
    }

    /**
     * Returns true if the text is a valid PostgreSQL JDBC URL with no credentials before the {@code ?}. That part of
     * the URL appears in logs and error messages.
     */
    public static boolean isUrl(String url) {
        return address(url).matches("jdbc:postgresql:(//([^/@=]*/[^/@=]*)?|/|[^/@=]*)")
                && !Pattern.compile("%(?!\\p{XDigit}{2})").matcher(url).find()
                && Driver.parseURL(address(url), new Properties()) != null;
    }

    /**
     * Returns a data source for unpooled connections. The URL's parameters are passed as properties, because they may
     * contain secrets, and the driver, Flyway and the pool quote the URL in errors and logs.
     *
     * @param defaults properties for the driver, which the URL's parameters override
     */
    public DataSource dataSource(Properties defaults) {
        Properties properties = new Properties();
        properties.putAll(defaults);
        if (!user.isEmpty()) {
            properties.setProperty("user", user);
        }
        if (!password.isEmpty()) {
            properties.setProperty("password", password);
        }
        if (url.contains("?")) {
            for (String parameter : url.split("\\?", 2)[1].split("&", -1)) {
                String[] pair = parameter.split("=", 2);
                properties.setProperty(
                        pair[0], pair.length < 2 ? "" : URLDecoder.decode(pair[1], StandardCharsets.UTF_8));
            }
        }
        return new DriverDataSource(address(url), Driver.class.getName(), properties, null, null);
    }

    /** Returns the driver properties that are common to all connections to this database. */
    public Properties driverProperties() {
        Properties properties = new Properties();
        properties.setProperty("connectTimeout", Long.toString(Math.max(1, connectTimeout.toSeconds())));
        properties.setProperty("tcpKeepAlive", "true");
        properties.setProperty("ApplicationName", "hereabouts");
        return properties;
    }

    private static String address(String url) {
        return url.split("\\?", 2)[0];
    }

    /** Returns the user and the address of the database, without the password and the URL's parameters. */
    @Override
    public String toString() {
        return user + "@" + address(url);
    }
}
