package io.hereabouts.console.tiles;

import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.security.Permission;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLConnection;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint {@code /api/background}, a proxy for the raster tiles of a background map. With the proxy, the console's
 * page never sends a request to another origin. Thread-safe.
 */
public final class BackgroundApi {

    private static final int TIMEOUT_MILLIS = 10_000;
    private static final int MAX_BYTES = 4 << 20;

    private final String template;

    public BackgroundApi(String template) {
        this.template = template;
    }

    public void addTo(Routes routes) {
        routes.add(HandlerType.GET, "/api/background/{z}/{x}/{y}", Permission.READ_WORLD, this::send);
    }

    private @Nullable Void send(Request request) {
        Tile tile = Tile.of(request.http());
        String url = template.replace("{z}", String.valueOf(tile.z()))
                .replace("{x}", String.valueOf(tile.x()))
                .replace("{y}", String.valueOf(tile.y()));
        URLConnection server = open(url);
        server.setConnectTimeout(TIMEOUT_MILLIS);
        server.setReadTimeout(TIMEOUT_MILLIS);
        server.setRequestProperty("User-Agent", "Hereabouts console");
        try (InputStream in = server.getInputStream()) {
            byte[] image = in.readNBytes(MAX_BYTES + 1);
            String type = String.valueOf(server.getContentType());
            // Only raster images are passed on, because HTML, SVG or a script could run code with the console's origin.
            if (image.length > MAX_BYTES || !type.matches("image/(png|jpeg|webp|avif)(;[^,]*)?")) {
                throw new HttpStatusException(502, "console.background-tiles: expected a raster image of up to 4 MiB");
            }
            request.http()
                    .status(200)
                    .contentType(type)
                    .header("Cache-Control", "private, max-age=604800")
                    .result(image);
            return null;
        } catch (IOException e) {
            // The exception's message quotes the URL, which may contain an API key.
            throw new HttpStatusException(
                    502, "console.background-tiles: no tile: " + e.getClass().getSimpleName());
        }
    }

    private static URLConnection open(String url) {
        try {
            return new URI(url).toURL().openConnection();
        } catch (URISyntaxException | IOException e) {
            // The exception's message quotes the URL, which may contain an API key.
            throw new HttpStatusException(502, "console.background-tiles: is not a valid URL; percent-encode it");
        }
    }
}
