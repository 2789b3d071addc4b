package io.hereabouts.rules.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.Base64;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL of a webhook's receiver. Such a URL is often a secret, so neither {@link #toString} nor any error message
 * reveals it. Immutable.
 *
 * @param uri the URL in ASCII, without its credentials and its fragment. {@link URI} allows no underscore in a host, so
 *     each one is replaced by a letter.
 * @param host the host to connect to, with its underscores
 * @param authorization the credentials of the URL as the value of an {@code Authorization} header (RFC 7617)
 */
public record WebhookUrl(URI uri, String host, Optional<String> authorization) {

    private static final int MAX_CHARACTERS = 2_048;
    private static final int MAX_PORT = 65_535;

    /**
     * The hosts that {@link InetAddress#getByName} converts without a DNS query, given that {@link URI} accepts them.
     */
    private static final Pattern IP_ADDRESS = Pattern.compile("\\[.*]|((0|[1-9]\\d*)\\.){3}(0|[1-9]\\d*)");

    /** Matches a URL up to the end of a host name with an underscore, as many services in Docker Compose have. */
    private static final Pattern UNDERSCORE =
            Pattern.compile("\\w+://(?:[^/?#]*@)?+([A-Za-z0-9.-]*+_[\\w.-]*+)(?=[:/?#]|$)");

    /**
     * Parses an HTTP or HTTPS URL.
     *
     * @throws IllegalArgumentException if the URL is malformed, or its host is a {@linkplain RefusedAddresses refused}
     *     IP address
     */
    public static WebhookUrl parse(String text) {
        Matcher name = UNDERSCORE.matcher(text);
        boolean hasUnderscore = name.lookingAt();
        URI uri = syntaxOf(
                hasUnderscore
                        ? text.substring(0, name.start(1))
                                + name.group(1).replace('_', 'x')
                                + text.substring(name.end())
                        : text);
        String scheme = String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT);
        if (!scheme.equals("https") && !scheme.equals("http")) {
            throw new IllegalArgumentException("expected a URL that begins with https:// or http://");
        }
        if (uri.getHost() == null || uri.getPort() == 0 || uri.getPort() > MAX_PORT) {
            throw new IllegalArgumentException("has an invalid host or port, expected an IP address or a name of"
                    + " letters, digits, '-', '_' and '.', and a port from 1 to " + MAX_PORT);
        }
        if (IP_ADDRESS.matcher(uri.getHost()).matches() && isRefused(uri.getHost())) {
            throw new IllegalArgumentException(RefusedAddresses.REASON);
        }
        String port = uri.getPort() < 0 ? "" : ":" + uri.getPort();
        String query = uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery();
        return new WebhookUrl(
                URI.create(scheme + "://" + uri.getHost() + port + uri.getRawPath() + query),
                hasUnderscore ? name.group(1) : uri.getHost(),
                Optional.ofNullable(uri.getUserInfo()).map(WebhookUrl::basic));
    }

    private static URI syntaxOf(String text) {
        if (text.length() > MAX_CHARACTERS) {
            throw new IllegalArgumentException("expected a URL of at most " + MAX_CHARACTERS + " characters");
        }
        try {
            // The conversion to UTF-8 replaces unpaired surrogates, which cannot be percent-encoded.
            return new URI(new URI(new String(text.getBytes(UTF_8), UTF_8)).toASCIIString());
        } catch (URISyntaxException e) {
            // The exception is not the cause, because its message quotes the URL.
            throw new IllegalArgumentException("is not a URL: " + Objects.requireNonNull(e.getReason())
                    + (e.getIndex() < 0 ? "" : " at index " + e.getIndex()));
        }
    }

    private static boolean isRefused(String ipAddress) {
        try {
            return RefusedAddresses.contains(InetAddress.getByName(ipAddress));
        } catch (UnknownHostException unknownZone) {
            // Only a link-local address needs a zone, such as the %eth0 in [fe80::1%eth0].
            return true;
        }
    }

    private static String basic(String userInfo) {
        String pair = userInfo.contains(":") ? userInfo : userInfo + ":";
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
    }

    @Override
    public String toString() {
        return uri.getScheme() + "://…";
    }
}
