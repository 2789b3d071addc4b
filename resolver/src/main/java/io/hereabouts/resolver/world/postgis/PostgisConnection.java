package io.hereabouts.resolver.world.postgis;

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
 * Where the database is and how many connections it may be asked for. Immutable.
 *
 * @param url JDBC URL, {@code jdbc:postgresql://host:5432/database}
 * @param connections the most at one time, at least 1
 * @param connectTimeout how long to wait for one, at least 250 ms
 */
public record PostgisConnection(String url, String user, String password, int connections, Duration connectTimeout) {

    /** Describes the URLs that {@link #isUrl} accepts, for errors. */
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

    /** Four connections, three seconds. */
    public static PostgisConnection of(String url, String user, String password) {
        return new PostgisConnection(url, user, password, DEFAULT_CONNECTIONS, DEFAULT_CONNECT_TIMEOUT);
    }

    /** The same with another number of connections. */
    public PostgisConnection withConnections(int most) {
        return new PostgisConnection(url, user, password, most, connectTimeout);
    }

    /** Whether the text is a JDBC URL of PostgreSQL that has secrets in its parameters at most. */
    public static boolean isUrl(String url) {
        return address(url).matches("jdbc:postgresql:(//([^/@=]*/[^/@=]*)?|/|[^/@=]*)")
                && !Pattern.compile("%(?!\\p{XDigit}{2})").matcher(url).find()
                && Driver.parseURL(address(url), new Properties()) != null;
    }

    /**
     * Makes unpooled connections. The URL's parameters are passed as properties, because the driver, Flyway and the
     * pool quote their URL in errors and logs.
     *
     * @param defaults properties of the driver, which the URL's parameters override
     */
    DataSource dataSource(Properties defaults) {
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

    private static String address(String url) {
        return url.split("\\?", 2)[0];
    }

    /** Without the password and the URL's parameters. */
    @Override
    public String toString() {
        return user + "@" + address(url);
    }
}
