package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs GDAL's commands {@code ogrinfo} and {@code ogr2ogr}.
 *
 * @param configuration GDAL's configuration options, such as its credentials
 */
record Gdal(Map<String, String> configuration) {

    /** Returns what {@code ogrinfo} prints, including its errors. */
    String ogrinfo(String... arguments) throws IOException, InterruptedException {
        return run(List.of("ogrinfo", "-ro"), arguments);
    }

    /** Returns the sorted lines of the CSV, with geometries as WKT, into which {@code ogr2ogr} converts a source. */
    List<String> csv(String... arguments) throws IOException, InterruptedException {
        return run(List.of("ogr2ogr", "-f", "CSV", "-lco", "GEOMETRY=AS_WKT", "/vsistdout/"), arguments)
                .lines()
                .sorted()
                .toList();
    }

    /** Runs {@code ogr2ogr}, and returns its warnings and errors. */
    String ogr2ogr(String... arguments) throws IOException, InterruptedException {
        return run(List.of("ogr2ogr"), arguments);
    }

    private String run(List<String> command, String... arguments) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                        Stream.concat(command.stream(), Stream.of(arguments)).toList())
                .redirectErrorStream(true);
        builder.environment().putAll(configuration);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        process.waitFor();
        return output;
    }
}
