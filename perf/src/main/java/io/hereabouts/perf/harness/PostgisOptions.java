package io.hereabouts.perf.harness;

import static java.util.Objects.requireNonNull;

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

    /** Returns the PostGIS server to use, once the benchmark has {@linkplain #start started}. */
    public PostgisServer server() {
        return requireNonNull(server);
    }

    @Override
    public Map<String, String> parameters() {
        return Map.of(
                "postgis",
                url == null ? "started for the run" : PostgisServer.of(url).authority());
    }

    @Override
    public void start() throws MeasurementException {
        server = url == null ? PostgisServer.start() : PostgisServer.of(url);
    }
}
