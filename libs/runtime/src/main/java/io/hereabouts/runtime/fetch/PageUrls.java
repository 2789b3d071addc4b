package io.hereabouts.runtime.fetch;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Makes the URLs of the further pages of an answer. Stateless. */
final class PageUrls {

    private static final String OFFSET = "resultOffset";

    /** The characters that servers leave unescaped in their links, although a URL may not contain them. */
    private static final Pattern UNESCAPED = Pattern.compile("[ \"<>\\\\^`{|}]|%(?!\\p{XDigit}{2})");

    private PageUrls() {}

    /**
     * Resolves a link against the URL of its page (RFC 3986, section 5.2).
     *
     * @throws FetchException if the link is invalid, or leads to another host
     */
    static URI resolve(URI page, String link) throws FetchException {
        String escaped = UNESCAPED
                .matcher(link)
                .replaceAll(found -> URLEncoder.encode(found.group(), UTF_8).replace("+", "%20"));
        URI target;
        try {
            // Java follows RFC 2396, in which a link that is only a query loses the last segment of the path.
            target = HttpResource.parse(
                    escaped.startsWith("?")
                            ? withoutQuery(page) + escaped
                            : URI.create(withoutQuery(page)).resolve(escaped).toString());
        } catch (IllegalArgumentException quotesTheLink) {
            throw new FetchException("the link to the next page is no valid HTTP URL");
        }
        if (!page.getHost().equalsIgnoreCase(target.getHost())) {
            throw new FetchException("the link to the next page leads to another host, " + HttpResource.origin(target)
                    + "; if you trust that host, give its URL, or else ask for all items in one page");
        }
        // A server behind a proxy often writes its own scheme and port into its links, such as http and 8080. A link
        // therefore changes the origin only to turn on TLS, and no key reaches another service on the same host.
        URI origin =
                target.getScheme().equalsIgnoreCase("https") && HttpResource.isSameHost(page, target) ? target : page;
        return URI.create(HttpResource.origin(origin)
                + target.getRawPath()
                + (target.getRawQuery() == null ? "" : "?" + target.getRawQuery()));
    }

    /**
     * Adds the query parameters of the first page that a link lacks. Servers omit the format, and know nothing of a key
     * that their gateway has checked.
     */
    static URI withParametersOf(URI first, URI link) {
        Map<String, String> added = parameters(first);
        added.keySet().removeAll(parameters(link).keySet());
        return withQuery(link, Stream.concat(Stream.ofNullable(link.getRawQuery()), added.values().stream()));
    }

    /** Returns the URL with which ArcGIS continues after a page with this number of features. */
    static URI afterFeatures(URI page, long features) {
        Map<String, String> parameters = parameters(page);
        String key = OFFSET.toLowerCase(Locale.ROOT);
        String offset = parameters.getOrDefault(key, "").replaceFirst("[^=]*=", "");
        parameters.put(key, OFFSET + "=" + (features + (offset.matches("\\d{1,15}") ? Long.parseLong(offset) : 0)));
        return withQuery(page, parameters.values().stream());
    }

    /** Returns the parts of the query as they are written, by their names in lower case. */
    private static Map<String, String> parameters(URI url) {
        return Stream.of(Objects.toString(url.getRawQuery(), "").split("&"))
                .filter(parameter -> !parameter.isEmpty())
                .collect(Collectors.toMap(
                        parameter -> URLDecoder.decode(parameter.replaceFirst("=.*", ""), UTF_8)
                                .toLowerCase(Locale.ROOT),
                        parameter -> parameter,
                        (one, repeated) -> one + "&" + repeated,
                        LinkedHashMap::new));
    }

    private static URI withQuery(URI url, Stream<String> parameters) {
        String query = parameters.collect(Collectors.joining("&"));
        return URI.create(withoutQuery(url) + (query.isEmpty() ? "" : "?" + query));
    }

    private static String withoutQuery(URI url) {
        return HttpResource.origin(url) + (url.getRawPath().isEmpty() ? "/" : url.getRawPath());
    }
}
