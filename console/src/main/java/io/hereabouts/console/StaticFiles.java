package io.hereabouts.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.console.http.Gzip;
import io.hereabouts.console.http.Routes;
import io.hereabouts.runtime.http.HttpStatusException;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.MimeTypes;
import org.jspecify.annotations.Nullable;

/**
 * Serves the console's page, its JavaScript libraries, the documentation and the OpenAPI document from the class path,
 * without authentication. Thread-safe.
 */
final class StaticFiles {

    private static final String PAGE = "page/";
    private static final String OPENLAYERS = "/META-INF/resources/webjars/ol/10.7.0/";
    private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";
    private static final Pattern FILE = Pattern.compile("(?!.*//)[\\w-][\\w/-]*(\\.\\w+){1,2}");

    /**
     * The files that were requested so far, by resource name. They are cached in compressed form too, so that anonymous
     * requests cannot make the server spend CPU time on compression.
     */
    private static final Map<String, Resource> LOADED = new ConcurrentHashMap<>();

    private StaticFiles() {}

    /**
     * Adds the routes of the static files. Call this after adding all other routes, because one route matches any path.
     */
    static void addTo(RoutesConfig routes) {
        Routes.addGetAndHead(routes, "/", http -> send(http, PAGE, "index.html"));
        Routes.addGetAndHead(routes, "/api/openapi.json", http -> send(http, "", "openapi.json"));
        Routes.addGetAndHead(routes, "/ol/ol.js", http -> send(http, OPENLAYERS, "dist/ol.js"));
        Routes.addGetAndHead(routes, "/ol/ol.css", http -> send(http, OPENLAYERS, "ol.css"));
        Routes.addGetAndHead(routes, "/uplot/uplot.js", http -> send(http, UPLOT, "uPlot.esm.js"));
        Routes.addGetAndHead(routes, "/uplot/uplot.css", http -> send(http, UPLOT, "uPlot.min.css"));
        Routes.addGetAndHead(
                routes, Routes.ANY_PATH, http -> send(http, PAGE, http.path().substring(1)));
    }

    private static void send(Context http, String directory, String file) {
        Resource resource =
                FILE.matcher(file).matches() ? LOADED.computeIfAbsent(directory + file, StaticFiles::load) : null;
        if (resource == null) {
            String definition = http.path().startsWith("/ogc/") ? "/ogc/api" : "/api/openapi.json";
            throw new HttpStatusException(404, "there is no GET " + http.path() + ", see " + definition);
        }
        String type = file.endsWith(".md")
                ? "text/html"
                : Objects.requireNonNullElse(MimeTypes.DEFAULTS.getMimeByExtension(file), "text/plain");
        http.header("Cache-Control", "no-cache")
                .header("ETag", resource.etag)
                .contentType(type.startsWith("text/") ? type + ";charset=utf-8" : type);
        http.result(Gzip.negotiate(http) ? resource.gzip : resource.plain);
    }

    private static @Nullable Resource load(String name) {
        try (InputStream in = StaticFiles.class.getResourceAsStream(name)) {
            if (in == null) {
                return null;
            }
            byte[] content = in.readAllBytes();
            return new Resource(name.endsWith(".md") ? helpPage(name, content) : content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] helpPage(String name, byte[] markdown) {
        return HelpPage.render(name.substring(PAGE.length()), new String(markdown, UTF_8), StaticFiles::isServed)
                .getBytes(UTF_8);
    }

    static boolean isServed(String file) {
        return FILE.matcher(file).matches() && StaticFiles.class.getResource(PAGE + file) != null;
    }

    private static final class Resource {
        final byte[] plain;
        final byte[] gzip;
        final String etag;

        Resource(byte[] content) {
            this.plain = content;
            this.gzip = Gzip.compress(content);
            this.etag = "\"" + UUID.nameUUIDFromBytes(content) + "\"";
        }
    }
}
