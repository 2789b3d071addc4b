package io.hereabouts.world.importing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Starts GDAL's programs without the network, and without the drivers and SQL functions by which a file could make
 * them read other files. Only {@link #forCommand} can allow these drivers. Immutable.
 */
final class GdalSandbox {

    private static final int MAX_MEMORY_KIB = 1 << 20;
    private static final int MAX_DRIVER_LIST_BYTES = 1 << 20;

    /** The exit code of a shell that does not find a program. */
    private static final int NOT_FOUND = 127;

    /** GeoJSON is the output. Other drivers, such as that of VRT, open whatever file or URL their input names. */
    private static final Set<String> UPLOAD_DRIVERS = Set.of("ESRI Shapefile", "GPKG", "LIBKML", "KML", "GeoJSON");

    private static final Set<String> FURTHER_DRIVERS =
            Set.of("FlatGeobuf", "OpenFileGDB", "GPX", "GML", "GeoJSONSeq", "ESRIJSON", "TopoJSON");

    /** File extensions of formats that refer to no other file. Every download has such an extension. */
    private static final Pattern SELF_CONTAINED =
            Pattern.compile("(?is).*\\.(sh[pxz]|dbf|gpkg|km[lz]|fgb|gdb|gpx|[gx]ml|zip|osm|pbf|\\w*json\\w?)(\\.gz)?");

    private static final Pattern DRIVER = Pattern.compile("(?m)^ +(.+?) -[a-z ,]+- \\(");

    /** The variables by which an installation of GDAL finds its own files. */
    private static final List<String> INHERITED =
            List.of("PATH", "LD_LIBRARY_PATH", "GDAL_DATA", "PROJ_DATA", "PROJ_LIB");

    private static final Map<String, String> RESTRICTIONS = Map.of(
            // With SpatiaLite, a table of a GeoPackage can be any local file, as in "USING VirtualText('/etc/passwd')".
            "SPATIALITE_LOAD", "FALSE",
            // This forbids the views of a GeoPackage to call the SQL functions that GDAL adds.
            // A view that sorts without end must also exhaust the limited memory, and not the disk.
            "OGR_SQLITE_PRAGMA", "trusted_schema=OFF,temp_store=MEMORY",
            // Every HTTP request fails, because libcurl refuses a proxy with an unknown scheme.
            "GDAL_HTTP_PROXY", "none://none",
            "PROJ_NETWORK", "OFF",
            // OpenBLAS, which GDAL links, would reserve memory for each processor.
            "OPENBLAS_NUM_THREADS", "1");

    /**
     * The limits on the programs of one upload, which also have limited memory.
     *
     * @param timeout the time after which all programs are killed, counted from {@code startNanos}
     * @param requireWanted is called every second, on another thread; if it throws, the program is killed
     */
    record Limits(Duration timeout, long startNanos, Runnable requireWanted) {
        boolean hasTimedOut() {
            return System.nanoTime() - startNanos >= timeout.toNanos();
        }
    }

    private final Map<String, String> environment;
    private final @Nullable Limits limits;

    /** Returns a sandbox that has none of the secrets in {@code inherited}, the environment of this process. */
    static GdalSandbox forUpload(Map<String, String> inherited, Path directory, Limits limits) throws IOException {
        Map<String, String> environment = new HashMap<>(inherited);
        environment.keySet().retainAll(INHERITED);
        environment.put("CPL_TMPDIR", directory.toString());
        return new GdalSandbox(environment, UPLOAD_DRIVERS::contains, limits);
    }

    /** Returns a sandbox without limits. A file with another extension, such as {@code .vrt}, gets all drivers. */
    static GdalSandbox forCommand(Path file) throws IOException {
        boolean isSelfContained = SELF_CONTAINED.matcher(file.toString()).matches();
        return new GdalSandbox(
                System.getenv(),
                name -> !isSelfContained || UPLOAD_DRIVERS.contains(name) || FURTHER_DRIVERS.contains(name),
                /* limits= */ null);
    }

    /**
     * Asks GDAL for its drivers, in order to disable them.
     *
     * @throws UntrustedGisFile.NoGdalException if GDAL is not on the {@code PATH}
     */
    private GdalSandbox(Map<String, String> inherited, Predicate<String> isAllowed, @Nullable Limits limits)
            throws IOException {
        this.limits = limits;
        this.environment = new HashMap<>(inherited);
        // The variable no_proxy would exempt some hosts from the unusable proxy.
        environment.keySet().removeIf(name -> name.matches("(?i)OGR_SKIP|.*_proxy"));
        environment.putAll(RESTRICTIONS);
        Process ogrinfo = start(List.of("ogrinfo", "--formats"));
        String formats;
        try (var output = ogrinfo.getInputStream()) {
            formats = new String(output.readNBytes(MAX_DRIVER_LIST_BYTES), StandardCharsets.UTF_8);
        }
        if (ogrinfo.onExit().join().exitValue() == NOT_FOUND) {
            throw new UntrustedGisFile.NoGdalException();
        }
        List<String> drivers =
                DRIVER.matcher(formats).results().map(each -> each.group(1)).toList();
        if (ogrinfo.exitValue() != 0
                || !drivers.contains("GeoJSON")
                || drivers.size()
                        != formats.lines().filter(line -> line.startsWith(" ")).count()) {
            throw new IOException("GDAL's 'ogrinfo --formats' does not list the drivers in the expected form");
        }
        environment.put("OGR_SKIP", drivers.stream().filter(isAllowed.negate()).collect(Collectors.joining(",")));
    }

    Process start(List<String> command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(command));
        builder.environment().clear();
        builder.environment().putAll(environment);
        if (limits == null) {
            try {
                return builder.start();
            } catch (IOException notFound) {
                throw new UntrustedGisFile.NoGdalException();
            }
        }
        // The limit on processor time ends a program even if this process has been killed.
        String ulimit = "{ ulimit -c 0; ulimit -d %s; ulimit -t %s; } 2>/dev/null; exec \"$@\""
                .formatted(MAX_MEMORY_KIB, 2 * limits.timeout().toSeconds() + 1);
        builder.command().addAll(0, List.of("/bin/sh", "-c", ulimit, "sh"));
        Process process = builder.start();
        // Unlike the process, its handle leaves the streams open for their readers.
        watch(process.toHandle(), limits);
        return process;
    }

    private static void watch(ProcessHandle process, Limits limits) {
        var _ = CompletableFuture.runAsync(
                        limits.requireWanted(), CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run))
                .whenComplete((wanted, cancellation) -> {
                    if (cancellation != null || limits.hasTimedOut()) {
                        process.destroyForcibly();
                    } else if (process.isAlive()) {
                        watch(process, limits);
                    }
                });
    }
}
