package io.hereabouts.console.tiles;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.console.http.Gzip;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.http.Routes;
import io.hereabouts.console.world.IndexedWorld;
import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.model.entity.Category;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.security.Permission;
import io.hereabouts.world.WorldUnavailableException;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint {@code /api/tiles}, which serves vector tiles of the world model. Compressed tiles are cached by world
 * version. Thread-safe.
 */
public final class TilesApi {

    private static final int CACHE_BYTES = 64 << 20;
    private static final int ENTRY_BYTES = 200;

    private record Key(long version, Tile tile, Set<Category> hidden) {
        int bytes() {
            return ENTRY_BYTES
                    + hidden.stream()
                            .mapToInt(each -> ENTRY_BYTES + each.path().length())
                            .sum();
        }
    }

    private final IndexedWorld world;
    private final Cache<Key, byte[]> compressed = Caffeine.newBuilder()
            .maximumWeight(CACHE_BYTES)
            .weigher((Key key, byte[] tile) -> key.bytes() + tile.length)
            .build();

    /**
     * Limits concurrent tile encoding to half of the processors, so that CPU time remains for an edge in the same
     * process.
     */
    private final Shares encoders =
            new Shares("tiles", Math.max(1, Runtime.getRuntime().availableProcessors() / 2), Duration.ofSeconds(30));

    public TilesApi(IndexedWorld world) {
        this.world = world;
    }

    public void addTo(Routes routes) {
        routes.add(HandlerType.GET, "/api/tiles/{z}/{x}/{y}", Permission.READ_WORLD, this::send);
    }

    private @Nullable Void send(Request request) throws WorldUnavailableException, IOException {
        Context http = request.http();
        Tile tile = Tile.of(http);
        Set<Category> hidden = request.categories("hide");
        WorldIndex index = world.recent();
        Key key = new Key(index.version(), tile, hidden);
        byte[] gzip = compressed.getIfPresent(key);
        if (gzip == null) {
            gzip = encoders.call(
                    request.caller().owner(),
                    () -> compressed.get(key, absent -> Gzip.compress(TileEncoder.encode(index, tile, hidden))));
        }
        var content = new ByteArrayInputStream(gzip);
        http.status(200)
                .contentType("application/vnd.mapbox-vector-tile")
                .result(Gzip.negotiate(http) ? content : new GZIPInputStream(content));
        return null;
    }
}
