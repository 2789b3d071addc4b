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
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Starts GDAL's programs for an untrusted file. The programs have only the drivers for Shapefile, KML and GeoPackage,
 * no network, limited memory, a common deadline, and none of the secrets in this process's environment. Immutable.
 */
final class GdalSandbox implements GdalProcess.Launcher {

    private static final int MAX_MEMORY_KIB = 1 << 20;
    private static final int MAX_DRIVER_LIST_BYTES = 1 << 20;

    /** The exit code of a shell that does not find a program. */
    private static final int NOT_FOUND = 127;

    /** GeoJSON is the output. Other drivers, such as that of VRT, open whatever file or URL their input names. */
    private static final Set<String> DRIVERS = Set.of("ESRI Shapefile", "GPKG", "LIBKML", "KML", "GeoJSON");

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

    private final Map<String, String> environment = new HashMap<>();
    private final Duration timeout;
    private final long deadline;
    private final Runnable requireWanted;

    /**
     * Asks GDAL for its drivers, in order to disable them.
     *
     * @param inherited the environment variables of this process
     * @param timeout the time after which all programs are killed
     * @param requireWanted is called every second, on another thread; if it throws, the program is killed
     * @throws UntrustedGisFile.NoGdalException if GDAL is not on the {@code PATH}
     */
    GdalSandbox(Map<String, String> inherited, Duration timeout, Path directory, Runnable requireWanted)
            throws IOException {
        this.requireWanted = requireWanted;
        this.timeout = timeout;
        this.deadline = System.nanoTime() + timeout.toNanos();
        environment.putAll(inherited);
        environment.keySet().retainAll(INHERITED);
        environment.putAll(RESTRICTIONS);
        environment.put("CPL_TMPDIR", directory.toString());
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
        environment.put(
                "OGR_SKIP",
                drivers.stream().filter(name -> !DRIVERS.contains(name)).collect(Collectors.joining(",")));
    }

    @Override
    public Process start(List<String> command) throws IOException {
        // The limit on processor time ends a program even if this process has been killed.
        String limits = "{ ulimit -c 0; ulimit -d %s; ulimit -t %s; } 2>/dev/null; exec \"$@\""
                .formatted(MAX_MEMORY_KIB, 2 * timeout.toSeconds() + 1);
        List<String> limited = new ArrayList<>(List.of("/bin/sh", "-c", limits, "sh"));
        limited.addAll(command);
        ProcessBuilder builder = new ProcessBuilder(limited);
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        // Unlike the process, its handle leaves the streams open for their readers.
        watch(process.toHandle());
        return process;
    }

    private void watch(ProcessHandle process) {
        var unused = CompletableFuture.runAsync(
                        requireWanted, CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run))
                .whenComplete((wanted, cancellation) -> {
                    if (cancellation != null || hasTimedOut()) {
                        process.destroyForcibly();
                    } else if (process.isAlive()) {
                        watch(process);
                    }
                });
    }

    boolean hasTimedOut() {
        return System.nanoTime() - deadline >= 0;
    }
}
