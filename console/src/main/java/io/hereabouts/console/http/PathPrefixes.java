package io.hereabouts.console.http;

import io.javalin.http.Context;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.function.Predicate;

/**
 * Removes two optional prefixes from the path of a request before it is routed: the path of {@code console.url}, unless
 * a proxy has removed it, and then {@link #EMBED}. The routes thus see {@code /gps/embed/api/state} as
 * {@code /api/state}. The page uses only relative URLs, so its requests have the same prefixes as the page. Immutable.
 */
final class PathPrefixes extends HttpFilter {

    /** The prefix of the embedded map and of its API, which only reads. */
    static final String EMBED = "/embed";

    private static final String IS_EMBEDDED = PathPrefixes.class.getName() + ".embedded";

    private final String publicPath;
    private final Predicate<String> isFile;

    /**
     * Creates the filter for one console.
     *
     * @param publicPath the path of {@code console.url} without a slash at its end; may be empty
     * @param isFile tests whether a name is that of a static file. Its path is kept, because {@code /map/map.js} has
     *     already lost its prefix if the public path is {@code /map}.
     */
    PathPrefixes(String publicPath, Predicate<String> isFile) {
        this.publicPath = publicPath;
        this.isFile = isFile;
    }

    static boolean isEmbedded(Context http) {
        return http.attribute(IS_EMBEDDED) != null;
    }

    @Override
    protected void doFilter(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        String sent = request.getRequestURI();
        String path = publicPath.isEmpty() || !isBelow(publicPath, sent) || isFile.test(sent.substring(1))
                ? sent
                : sent.substring(publicPath.length());
        boolean isEmbedded = isBelow(EMBED, path);
        String routed = isEmbedded ? path.substring(EMBED.length()) : path;
        if (routed.isEmpty()) {
            // The relative URLs of the page need the slash. A relative location is right behind every proxy.
            response.setStatus(HttpServletResponse.SC_TEMPORARY_REDIRECT);
            response.setHeader("Location", sent.substring(sent.lastIndexOf('/') + 1) + "/");
            return;
        }
        if (isEmbedded) {
            request.setAttribute(IS_EMBEDDED, true);
        }
        chain.doFilter(
                new HttpServletRequestWrapper(request) {
                    @Override
                    public String getRequestURI() {
                        return routed;
                    }
                },
                response);
    }

    private static boolean isBelow(String prefix, String path) {
        return (path + "/").startsWith(prefix + "/");
    }
}
