package io.hereabouts.world.importing;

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

/**
 * A running GDAL program, such as {@code ogr2ogr}, that reads one file. The program must be on the {@code PATH}. Not
 * thread-safe.
 */
final class GdalProcess implements Closeable {

    /**
     * The options that prevent GDAL from writing index files next to its input file. With the {@code @}, a driver
     * that lacks the option does not warn of it. Since GDAL 3.13.2, that warning makes a GeoPackage fail.
     */
    private static final List<String> READ_ONLY =
            List.of("-oo", "@WRITE_GFS=NO", "--config", "CPL_VSIL_GZIP_WRITE_PROPERTIES", "NO");

    /**
     * Newer versions of GDAL turn the XML attribute {@code id} of a KML placemark into a property, which mixes with the
     * placemark's data of that name. Without a name, that property is ignored, so all versions give the same entities.
     */
    private static final List<String> WITHOUT_KML_ANCHORS = List.of("--config", "LIBKML_ID_FIELD", "");

    private final String program;
    private final Path file;
    private final Process process;
    private final CompletableFuture<Optional<String>> firstError;

    /**
     * Starts the program, with the file and the layers appended to its arguments.
     *
     * @param layers the layers to read; all layers are read if none is given
     */
    GdalProcess(GdalSandbox gdal, List<String> programAndArguments, Path file, String... layers) throws IOException {
        List<String> command = new ArrayList<>(programAndArguments);
        command.addAll(READ_ONLY);
        command.addAll(WITHOUT_KML_ANCHORS);
        command.add(dataset(file));
        command.addAll(List.of(layers));
        this.program = command.get(0);
        this.file = file;
        this.process = gdal.start(command);
        BufferedReader errors = process.errorReader(StandardCharsets.UTF_8);
        this.firstError = CompletableFuture.supplyAsync(
                // Read all lines instead of using findFirst, because the program would block on a full pipe.
                () -> errors.lines().filter(line -> line.startsWith("ERROR ")).reduce((first, later) -> first),
                task -> new Thread(task, "gdal-errors").start());
    }

    static String notInstalled(Path file) {
        return file + " is " + format(file) + ", which needs GDAL's ogr2ogr and ogrinfo on the PATH; "
                + "install them with 'apt install gdal-bin' or 'brew install gdal'";
    }

    private static String dataset(Path file) {
        String archive = switch (extension(file)) {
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
            case "json", "geojson", "topojson" -> "not GeoJSON in WGS 84 or UTM";
            default -> "not GeoJSON, CSV, GTFS or OpenStreetMap";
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
     * Discards the remaining output, waits until the program exits, and throws if it has failed. An error on standard
     * error counts as a failure even with exit code 0. For a truncated Shapefile or GML file, {@code ogr2ogr} prints an
     * error, writes some of the features as well-formed GeoJSON, and exits with 0.
     *
     * @throws IOException if the program has failed; the message contains its first error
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

    /**
     * Describes a failure for which the program printed no error. GDAL 3.6 is silent if no driver can open the file.
     * That case always shows in {@code ogrinfo}, because {@code ogrinfo} runs first.
     */
    private String silentFailure(int code) {
        if (code != 1 || !program.equals("ogrinfo")) {
            return program + " ended with exit code " + code;
        }
        return extension(file).equals("zip")
                ? "no vector data at the top of the archive, or in a format that is not read from archives; unpack it"
                : "not a vector format that GDAL supports, or not one that fits the file's extension";
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
