package io.hereabouts.resolver.importing;

import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One of GDAL's programs, from the {@code PATH}, at work on one file. For one thread. */
final class GdalProcess implements Closeable {

    /** Keeps GDAL from writing index files beside its input. */
    private static final List<String> READ_ONLY =
            List.of("-oo", "WRITE_GFS=NO", "--config", "CPL_VSIL_GZIP_WRITE_PROPERTIES", "NO");

    private final String program;
    private final Path file;
    private final Process process;
    private final CompletableFuture<Optional<String>> firstError;

    /**
     * Starts the program with the file after the arguments.
     *
     * @param layers none for all
     * @throws IOException if GDAL is not installed
     */
    GdalProcess(List<String> programAndArguments, Path file, String... layers) throws IOException {
        List<String> command = new ArrayList<>(programAndArguments);
        command.addAll(READ_ONLY);
        command.add(dataset(file));
        command.addAll(List.of(layers));
        this.program = command.get(0);
        this.file = file;
        try {
            this.process = new ProcessBuilder(command).start();
        } catch (IOException e) {
            throw new IOException(
                    file + " is " + format(file) + ", which needs GDAL's ogr2ogr and ogrinfo on the PATH; "
                            + "install them with 'apt install gdal-bin' or 'brew install gdal'",
                    e);
        }
        BufferedReader errors = process.errorReader(StandardCharsets.UTF_8);
        this.firstError = CompletableFuture.supplyAsync(
                // not findFirst: the program would block on a pipe that nobody reads
                () -> errors.lines().filter(line -> line.startsWith("ERROR ")).reduce((first, later) -> first),
                task -> new Thread(task, "gdal-errors").start());
    }

    private static String dataset(Path file) {
        String archive =
                switch (extension(file)) {
                    case "zip" -> "/vsizip/";
                    case "gz" -> "/vsigzip/";
                    default -> "";
                };
        return archive + file.toAbsolutePath();
    }

    private static String format(Path file) {
        return switch (extension(Path.of(file.toString().replaceFirst("\\.gz$", "")))) {
            case "shp", "shx", "dbf", "shz" -> "a Shapefile";
            case "gpkg" -> "a GeoPackage";
            case "fgb" -> "FlatGeobuf";
            case "kml", "kmz" -> "KML";
            case "gpx" -> "GPX";
            case "gml" -> "GML";
            case "gdb" -> "a File Geodatabase";
            case "zip" -> "a ZIP archive";
            case "json", "geojson", "topojson" -> "not GeoJSON in WGS 84";
            default -> "not GeoJSON, CSV or OpenStreetMap";
        };
    }

    private static String extension(Path file) {
        String name = file.toString();
        return name.substring(name.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT);
    }

    InputStream output() {
        return process.getInputStream();
    }

    /**
     * Discards what is left of the output and waits for the end. The exit code alone does not tell: for a truncated
     * Shapefile or GML, ogr2ogr prints an error, writes a well-formed part of the features, and exits with 0.
     *
     * @throws IOException with the program's first error
     */
    void awaitSuccess() throws IOException {
        output().transferTo(OutputStream.nullOutputStream());
        int code;
        try {
            code = process.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while GDAL was reading " + file);
        }
        Optional<String> error = firstError.join().map(line -> line.replaceFirst("ERROR \\d+: ", ""));
        if (code != 0 || error.isPresent()) {
            throw new IOException(file + ": GDAL cannot read it: " + error.orElse(silentFailure(code)));
        }
    }

    /** GDAL 3.6 prints no error for a file that no driver opens; ogrinfo is the first to see it. */
    private String silentFailure(int code) {
        if (code != 1 || !program.equals("ogrinfo")) {
            return program + " ended with exit code " + code;
        }
        return extension(file).equals("zip")
                ? "no vector data at the top of the archive; unpack it"
                : "not a vector format that it knows";
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
