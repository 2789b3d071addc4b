package io.hereabouts.console.upload;

import static io.hereabouts.console.upload.UploadFixtures.preview;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.within;

import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.world.importing.UntrustedGisFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the uploads that GDAL reads. GDAL must be installed, and also writes the test files. */
final class GdalUploadsIT {

    private static final String STOPS = """
            {"type": "FeatureCollection", "features": [
              {"type": "Feature", "properties": {"name": "Große Straße"},
               "geometry": {"type": "Point", "coordinates": [13.4, 52.5]}},
              {"type": "Feature", "properties": {"name": "Am Markt"},
               "geometry": {"type": "Point", "coordinates": [13.5, 52.6]}}]}
            """;

    /** The view {@code t}, whose number of rows is a parameter. A negative number means no limit. */
    private static final String ROWS = "CREATE VIEW t AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n"
            + " LIMIT %s) SELECT i AS fid, geom AS geometry FROM n, stops";

    @TempDir
    private Path directory;

    @TempDir
    private Path scratch;

    private Path stops;

    @BeforeEach
    void writeStops() throws IOException {
        stops = Files.writeString(directory.resolve("stops.geojson"), STOPS);
    }

    @ParameterizedTest
    @CsvSource({
        "stops.shp.zip, -t_srs EPSG:25833 -lco ENCODING=UTF-8",
        "stops.gpkg, -t_srs EPSG:3035",
        "stops.kml, -f KML",
        "stops.kmz, -f LIBKML"
    })
    void shouldPreviewInLongitudeAndLatitudeWithGuessedOptions(String name, String options) throws Exception {
        var preview = preview(name, Files.readAllBytes(written(name, options)));

        assertThat(preview.layers()).containsExactly("stops");
        assertThat(preview.options()).containsEntry("category", "stop").containsEntry("id-prefix", "stop/");
        assertThat(preview.features())
                .extracting(UploadedEntities.Shown::name)
                .containsExactly("Große Straße", "Am Markt");
        assertThat(preview.bbox()).first().satisfies(west -> assertThat(west).isCloseTo(13.4, within(1e-6)));
    }

    @Test
    void shouldOfferEachShapefileOfAnArchiveWhateverItsPath() throws Exception {
        Map<String, byte[]> files = shapefile("../" + directory.getFileName() + "/escaped");
        files.putAll(shapefile("data/Bäume"));
        files.put("__MACOSX/data/._Bäume.shp", new byte[4]);

        var preview = preview("city.zip", zip(files), "Bäume", System.getenv());

        assertThat(preview.layers()).containsExactly("escaped", "Bäume");
        assertThat(preview.options()).containsEntry("layer", "Bäume").containsEntry("category", "bäume");
        assertThat(directory.resolve("escaped.shp")).doesNotExist();
        assertRefused(422, "escaped, Bäume", () -> UploadFixtures.write("city.zip", zip(files), Map.of()));
        assertRefused(422, "no layer '-sql'", () -> preview("city.zip", zip(files), "-sql", System.getenv()));
    }

    @Test
    void shouldImportAllFoldersOfKmlAsCategories() throws Exception {
        byte[] kml = Files.readAllBytes(Path.of("../tests/files/two-layers.kml"));

        var preview = preview("route.kml", kml);

        assertThat(preview.options()).isEmpty();
        assertThat(preview.outcome().categories())
                .containsExactly(new UploadsApi.Count("yard", 2), new UploadsApi.Count("client", 1));
        assertThat(preview("route.kml", kml, "Clients", System.getenv()).options())
                .containsEntry("category", "client");
    }

    @Test
    void shouldTakeTheIdsOfKmlFromItsDataAndNotFromItsAnchors() throws Exception {
        String mark = "<Placemark id='anchor%1$d'><name>Well</name><ExtendedData><Data name='%2$s'><value>W%1$d</value>"
                + "</Data></ExtendedData><Point><coordinates>%1$d,48</coordinates></Point></Placemark>";
        for (String column : List.of("id", "code")) {
            String kml = "<kml xmlns='http://www.opengis.net/kml/2.2'><Document>" + mark.formatted(1, column)
                    + mark.formatted(2, column) + "</Document></kml>";

            assertThat(preview("wells.kml", kml.getBytes(UTF_8)).features())
                    .extracting(UploadedEntities.Shown::id)
                    .containsExactly("W1", "W2");
        }
    }

    @Test
    void shouldSayWhatAShapefileLacks() throws Exception {
        Map<String, byte[]> files = shapefile("a");

        assertRefused(422, "together", () -> preview("a.shp", Files.readAllBytes(directory.resolve("s.shp"))));
        files.remove("a.prj");
        assertRefused(422, "a.zip: the file has no coordinate reference system", () -> preview("a.zip", zip(files)));
        files.remove("a.shx");
        assertRefused(422, "together", () -> preview("a.zip", zip(files)));
    }

    @Test
    void shouldSayThatTextHasAnUndeclaredEncoding() throws Exception {
        Map<String, byte[]> files = shapefile("a");
        files.remove("a.cpg");
        files.put(
                "a.dbf",
                new String(files.get("a.dbf"), ISO_8859_1)
                        .replace("Markt", "Märkt")
                        .getBytes(ISO_8859_1));

        assertRefused(422, ".cpg file", () -> preview("a.zip", zip(files)));
    }

    @Test
    void shouldNameAFormatThatItDoesNotRead() {
        assertRefused(415, "is a Parquet file", () -> preview("a.csv", "PAR1\25\4,\1".getBytes(UTF_8)));
    }

    @Test
    void shouldNameTheCommandIfGdalIsMissing() throws Exception {
        byte[] file = zip(shapefile("a"));

        assertRefused(
                415,
                "not installed where the console runs. Where GDAL is installed, run"
                        + " 'hereabouts world import a.zip'",
                () -> preview("a.zip", file, null, Map.of("PATH", scratch.toString())));
    }

    @Test
    void shouldReadNoLocalFileThroughAGeoPackage() throws Exception {
        Path leaking = geoPackage("PRAGMA writable_schema = ON; INSERT INTO sqlite_master VALUES ('table', 't', 't', 0,"
                + " 'CREATE VIRTUAL TABLE t USING VirtualGeoJSON(''" + stops + "'')')");
        assertThat(run("ogrinfo", "-ro", leaking.toString(), "t"))
                .as("unrestricted GDAL")
                .contains("Am Markt");

        assertRefused(
                422, "no such module", () -> preview("a.gpkg", Files.readAllBytes(leaking), "t", System.getenv()));
    }

    @Test
    void shouldLetNoViewCallTheFunctionsOfGdal() throws Exception {
        Path file = geoPackage("CREATE VIEW t AS SELECT fid, geom AS geometry, ImportFromEPSG(25833) FROM stops");

        assertRefused(422, "unsafe use", () -> preview("a.gpkg", Files.readAllBytes(file), "t", System.getenv()));
    }

    @Test
    void shouldOpenNoVrtFileUnderAnyName() throws Exception {
        String vrt = "<OGRVRTDataSource><OGRVRTLayer name='stops'><SrcDataSource>" + stops
                + "</SrcDataSource></OGRVRTLayer><!-- <kml> --></OGRVRTDataSource>";
        Path disguised = Files.writeString(directory.resolve("a.kml"), vrt);
        assertThat(run("ogrinfo", "-ro", "-al", disguised.toString()))
                .as("unrestricted GDAL")
                .contains("Am Markt");

        assertRefused(422, "GDAL cannot read it", () -> preview("a.kml", vrt.getBytes(UTF_8)));
        assertRefused(415, "another format", () -> preview("a.zip", zip(Map.of("a.shp", vrt.getBytes(UTF_8)))));
    }

    @Test
    void shouldFollowNoSymbolicLinkOfAnArchive() throws Exception {
        Path kml = written("stops.kml", "-f KML");
        byte[] archive = zip(Map.of("doc.kml", kml.toString().getBytes(UTF_8)));
        // The only entry of the central directory gets the system Unix and the file mode of a symbolic link.
        int entry = archive.length - 22 - 46 - "doc.kml".length();
        archive[entry + 5] = 3;
        archive[entry + 41] = (byte) 0xa1;

        assertRefused(415, "another format", () -> preview("a.kmz", archive));
    }

    @Test
    void shouldFollowNoLinkOrExternalEntityOfKml() throws Exception {
        try (ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .configureBlocking(false);
            String kml = """
                    <kml xmlns="http://www.opengis.net/kml/2.2"><Document>
                      <NetworkLink><Link><href>URL</href></Link></NetworkLink>
                      <NetworkLink><Link><href>LOCAL</href></Link></NetworkLink>
                      <Placemark><name>own</name><styleUrl>/vsicurl/URL#a</styleUrl>
                        <ExtendedData><SchemaData schemaUrl="URL#b"/></ExtendedData>
                        <Point><coordinates>1,2</coordinates></Point></Placemark>
                    </Document></kml>""".replace(
                            "URL", "http://127.0.0.1:" + server.socket().getLocalPort() + "/a.kml")
                    .replace("LOCAL", written("stops.kml", "-f KML").toString());

            var preview = preview("a.kml", kml.getBytes(UTF_8));

            assertThat(preview.layers()).containsExactly("a");
            assertThat(preview.features())
                    .extracting(UploadedEntities.Shown::name)
                    .containsExactly("own");
            String entity =
                    "<!DOCTYPE kml [<!ENTITY own SYSTEM '" + stops.toUri() + "'>]>" + kml.replace("own<", "&own;<");
            assertRefused(422, "parsing", () -> preview("a.kml", entity.getBytes(UTF_8)));
            assertThat(server.accept()).isNull();
        }
    }

    @Test
    void shouldPassNoLayerNameAsAnOption() throws Exception {
        byte[] file = Files.readAllBytes(written("a.kml", "-f KML -nln name"));
        byte[] renamed =
                new String(file, UTF_8).replace(">name<", ">--formats<").getBytes(UTF_8);

        assertRefused(422, "would take for an option", () -> preview("a.kml", renamed));
    }

    @Test
    void shouldRefuseAnArchiveThatUnpacksToTooMuch() throws Exception {
        Map<String, byte[]> files = new TreeMap<>();
        byte[] zeros = new byte[Upload.MAX_BYTES / 8];
        for (int i = 0; i < 9; i++) {
            files.put(i + ".dbf", zeros);
        }

        assertRefused(413, "larger than 128 MiB", () -> preview("a.zip", zip(files)));
    }

    @Test
    void shouldKillGdalAtItsDeadline() throws Exception {
        Path file = geoPackage(ROWS.formatted(-1));

        assertThatExceptionOfType(UntrustedGisFile.GisLimitException.class)
                .isThrownBy(() -> new UntrustedGisFile(scratch, Upload.MAX_BYTES, () -> {})
                        .convert(file, "a.gpkg", "t", System.getenv(), Duration.ofSeconds(5)))
                .withMessageContaining("more than 5 s");
        assertThat(ProcessHandle.current().children())
                .noneMatch(child -> child.info().commandLine().orElse("").contains(scratch.toString()));
    }

    @Test
    void shouldLimitTheOutputOfGdal() throws Exception {
        Path file = geoPackage(ROWS.formatted(20_000));

        assertThatExceptionOfType(UntrustedGisFile.GisLimitException.class)
                .isThrownBy(() -> new UntrustedGisFile(scratch, 1 << 20, () -> {})
                        .convert(file, "a.gpkg", "t", System.getenv(), Duration.ofMinutes(1)))
                .withMessageContaining("larger than 1 MiB");
    }

    @Test
    void shouldLimitTheMemoryOfGdal() throws Exception {
        Path file = geoPackage("CREATE VIEW t AS SELECT fid, geom AS geometry FROM stops"
                + " WHERE zeroblob(900000000 + fid) || 'a' < zeroblob(900000000 + fid) || 'b'");

        assertRefused(422, "out of memory", () -> preview("a.gpkg", Files.readAllBytes(file), "t", System.getenv()));
    }

    private void assertRefused(int status, String message, ThrowingCallable upload) {
        assertThatExceptionOfType(HttpStatusException.class)
                .isThrownBy(upload)
                .withMessageContaining(message)
                .withMessageNotContaining("hereabouts-upload")
                .matches(refused -> refused.status() == status, "has the status " + status);
    }

    /** Returns a GeoPackage with the layer {@code stops}, and with the layer {@code t} that the statements create. */
    private Path geoPackage(String statements) throws Exception {
        Path file = written("a.gpkg", "-f GPKG");
        try (Connection sqlite = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement statement = sqlite.createStatement()) {
            statement.executeUpdate("INSERT INTO gpkg_contents (table_name, data_type) VALUES ('t', 'features');"
                    + "INSERT INTO gpkg_geometry_columns VALUES ('t', 'geometry', 'POINT', 4326, 0, 0);" + statements);
        }
        return file;
    }

    private Map<String, byte[]> shapefile(String stem) throws Exception {
        written("s.shp", "-overwrite -lco ENCODING=UTF-8");
        Map<String, byte[]> files = new TreeMap<>();
        for (String extension : List.of(".shp", ".shx", ".dbf", ".prj", ".cpg")) {
            files.put(stem + extension, Files.readAllBytes(directory.resolve("s" + extension)));
        }
        return files;
    }

    private static byte[] zip(Map<String, byte[]> files) throws IOException {
        ByteArrayOutputStream archive = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(archive)) {
            for (var file : files.entrySet()) {
                zip.putNextEntry(new ZipEntry(file.getKey()));
                zip.write(file.getValue());
            }
        }
        return archive.toByteArray();
    }

    private Path written(String name, String options) throws Exception {
        Path file = directory.resolve(name);
        List<String> command = new ArrayList<>(List.of("ogr2ogr", file.toString(), stops.toString()));
        command.addAll(List.of(options.split(" ", -1)));
        run(command.toArray(String[]::new));
        return file;
    }

    private static String run(String... command) throws Exception {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
