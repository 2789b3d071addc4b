package io.hereabouts.perf.harness;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that chooses the PostGIS server of a benchmark. */
public final class PostgisOptions implements Benchmark.Options {
    @Option(
            names = "--postgis",
            paramLabel = "JDBC-URL",
            description = {
                "a PostGIS server on which the user may create databases, with user and password as parameters;",
                "default: a server is started, if PostGIS is installed"
            })
    private @Nullable String url;

    private @Nullable PostgisServer server;

    /** Returns the PostGIS server to use. Without {@code --postgis}, the first call starts a server. */
    public PostgisServer server() {
        if (server == null) {
            server = PostgisServer.of(url);
        }
        return server;
    }

    @Override
    public Map<String, String> parameters() {
        return Map.of("postgis", server().origin());
    }
}
