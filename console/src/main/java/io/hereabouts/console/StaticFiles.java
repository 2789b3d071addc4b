package io.hereabouts.console;

import io.hereabouts.schemas.ops.HttpStatusException;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.MimeTypes;

/** Serves the page, OpenLayers and the OpenAPI document from the class path, to everybody. No state. */
final class StaticFiles {

    private static final String OPENLAYERS = "/META-INF/resources/webjars/ol/10.7.0/";
    private static final Pattern FILE = Pattern.compile("[\\w-][\\w/-]*\\.\\w+");

    private StaticFiles() {}

    /** To be added last, since it takes every path. */
    static void addTo(RoutesConfig routes) {
        routes.get("/", http -> send(http, "page/", "index.html"));
        routes.get("/api/openapi.json", http -> send(http, "", "openapi.json"));
        routes.get("/ol/ol.js", http -> send(http, OPENLAYERS, "dist/ol.js"));
        routes.get("/ol/ol.css", http -> send(http, OPENLAYERS, "ol.css"));
        routes.get("/*", http -> send(http, "page/", http.path().substring(1)));
    }

    private static void send(Context http, String directory, String file) throws IOException {
        try (InputStream in =
                FILE.matcher(file).matches() ? StaticFiles.class.getResourceAsStream(directory + file) : null) {
            if (in == null) {
                throw new HttpStatusException(404, "there is no GET " + http.path() + ", see /api/openapi.json");
            }
            byte[] content = in.readAllBytes();
            String type = Objects.requireNonNullElse(MimeTypes.DEFAULTS.getMimeByExtension(file), "text/plain");
            http.header("Cache-Control", "no-cache")
                    .header("ETag", "\"" + UUID.nameUUIDFromBytes(content) + "\"")
                    .contentType(type.startsWith("text/") ? type + ";charset=utf-8" : type)
                    .result(content);
        }
    }
}
