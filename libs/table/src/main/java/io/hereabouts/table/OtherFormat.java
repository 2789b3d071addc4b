package io.hereabouts.table;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.ZipException;

/**
 * A file format that is no table that Hereabouts reads. It is recognized by the first bytes of a file, so that an error
 * can name the format and the way out. The signatures are regular expressions over bytes, and the first match counts.
 */
public enum OtherFormat {
    GEOPACKAGE("a GeoPackage", "SQLite format 3\\x00(.{52}GP(KG|1[01])|.*gpkg_)"),
    SHAPEFILE("a Shapefile", "\\x00\\x00\\x27\\x0a"),
    FLATGEOBUF("FlatGeobuf", "fgb\\x03"),
    OSM_PBF("OpenStreetMap PBF", ".{6}OSMHeader"),
    OSM_XML("OpenStreetMap XML", xml("osm")),
    KML("KML", xml("kml") + "|PK\\x03\\x04.{26}doc\\.kml"),

    PARQUET("a Parquet file", "PAR1\\x15", Importer.GDAL, exportAsCsv("DuckDB or pandas")),
    ARROW(
            "an Arrow or Feather file",
            "ARROW1\\x00|FEA1\\x00|\\xff{4}..\\x00\\x00",
            Importer.GDAL,
            exportAsCsv("pandas")),
    AVRO("an Avro file", "Obj\\x01", Importer.NONE, exportAsCsv("DuckDB")),
    SQLITE(
            "an SQLite database",
            "SQLite format 3\\x00",
            Importer.GDAL,
            "export a table with: sqlite3 -csv -header FILE 'SELECT * FROM name'"),
    DUCKDB("a DuckDB database", ".{8}DUCK.\\x00", Importer.NONE, exportAsCsv("DuckDB")),
    ACCESS("an Access database", "\\x00\\x01\\x00\\x00Standard (Jet|ACE)", Importer.GDAL, exportAsCsv("Access")),
    DBASE(
            "a dBASE table (.dbf)",
            "[\\x03\\x30\\x83\\x8b].[\\x01-\\x0c][\\x01-\\x1f].{8}\\x00\\x00",
            Importer.GDAL,
            "import the .shp file that belongs to it, or export it as CSV"),
    NETCDF("a NetCDF or HDF5 file", "CDF[\\x01\\x02\\x05]|\\x89HDF", Importer.GDAL, exportAsCsv("xarray")),

    XLS(
            "an old Office file such as .xls, or a workbook with a password",
            "\\xd0\\xcf\\x11\\xe0",
            Importer.GDAL,
            "save it as .xlsx without a password, or as CSV"),
    XLSB("a binary Excel workbook (.xlsb)", office("xl/(_rels/)?workbook\\.bin"), Importer.NONE, saveAsWorkbook()),
    EXCEL_XML("an Excel 2003 XML workbook", xml("Workbook"), Importer.NONE, saveAsWorkbook()),
    ODS(
            "an OpenDocument spreadsheet (.ods)",
            "PK\\x03\\x04.{26}mimetype.{0,64}opendocument\\.spreadsheet",
            Importer.GDAL,
            saveAsWorkbook()),
    NUMBERS("an Apple Numbers document", "PK\\x03\\x04.{26}Index/[\\w/-]+\\.iwa", Importer.NONE, saveAsWorkbook()),
    DOCUMENT(
            "a text document or a presentation",
            office("(word|ppt)/") + "|PK\\x03\\x04.{26}mimetype.{0,64}opendocument|\\{\\\\rtf",
            Importer.NONE,
            "copy its table into a spreadsheet, and " + saveAsWorkbook()),
    PDF("a PDF document", "%PDF-", Importer.GDAL, askForData()),
    IMAGE(
            "an image",
            "\\x89PNG|\\xff\\xd8\\xff|GIF8[79]a|II[*+]\\x00|MM\\x00[*+]|RIFF.{4}WEBP|.{4}ftyp(hei|avif|mif1)",
            Importer.NONE,
            askForData()),
    HTML(
            "an HTML page",
            xml("(?i:html)") + "|(\\xef\\xbb\\xbf)?\\s*+<(?i:!doctype html|head|body|table|meta)\\b",
            Importer.NONE,
            "download the data that the page links to, or open its table in a spreadsheet and " + saveAsWorkbook()),

    SEVEN_ZIP("a 7z archive", "7z\\xbc\\xaf", Importer.NONE, "unpack it"),
    RAR("a RAR archive", "Rar!\\x1a", Importer.NONE, "unpack it"),
    TAR("a tar archive", ".{257}ustar(\\x00|  \\x00)", Importer.GDAL, "unpack it"),
    BZIP2("a bzip2 archive", "BZh[1-9]1AY&SY", Importer.GDAL, "unpack it with bunzip2"),
    XZ("an xz archive", "\\xfd7zXZ", Importer.NONE, "unpack it with unxz"),
    ZSTANDARD("a Zstandard archive", "\\x28\\xb5\\x2f\\xfd", Importer.NONE, "unpack it with unzstd"),

    FIT("a FIT activity", "[\\x0c\\x0e].{7}\\.FIT", Importer.NONE, convertToGpx()),
    TCX("a TCX activity", xml("TrainingCenterDatabase"), Importer.NONE, convertToGpx()),
    LOCATION_HISTORY(
            "a phone's location history from Google",
            "(\\xef\\xbb\\xbf)?\\s*+(\\{\\s*+\"(locations\"\\s*+:\\s*+\\[.{0,2000}\"latitudeE7|semanticSegments"
                    + "|rawSignals|timelineObjects|timelineEdits)\""
                    + "|\\[\\s*+\\{(?=.{0,200}\"startTime\").{0,200}\"(visit|activity|timelinePath)\".{0,1000}\"geo:)",
            Importer.NONE,
            "convert it to one position on each line, and replay that; docs/reference/other-formats.md has the commands"),

    /** Control characters that no text has, in any encoding. UTF-16, ZIP and gzip have them too, and are exempt. */
    BINARY(
            "binary data of an unknown format",
            "(?!\\xff\\xfe|\\xfe\\xff|\\x00\\x00\\xfe\\xff|PK\\x03\\x04|\\x1f\\x8b|.{0,2000}([0-9,;.]\\x00){3})"
                    + "([^\\x02-\\x08\\x0e-\\x19]{0,100}+.(?<=[\\x02-\\x08\\x0e-\\x19])){8}",
            Importer.GDAL,
            "export the data as CSV or .xlsx");

    /** What can import a format. */
    public enum Importer {
        /** The import reads the format, itself or through every installation of GDAL. */
        IMPORT,
        /** Some installations of GDAL can read the format, if the file has geometries. */
        GDAL,
        NONE
    }

    private static final int EXAMINED_BYTES = 16 << 10;

    private final String description;
    private final Pattern signature;
    private final Importer importer;
    private final String wayOut;

    OtherFormat(String description, String signature) {
        this(
                description,
                signature,
                Importer.IMPORT,
                "load its places with 'hereabouts world import', or export its rows as CSV");
    }

    OtherFormat(String description, String signature, Importer importer, String wayOut) {
        this.description = description;
        this.signature = Pattern.compile(signature, Pattern.DOTALL);
        this.importer = importer;
        this.wayOut = wayOut;
    }

    /** Matches XML with this root element. */
    private static String xml(String root) {
        return "(\\xef\\xbb\\xbf)?(\\s*+(?><!--.*?-->|<[?!][^>]*+>)){0,20}+\\s*+<(\\w+:)?" + root + "[\\s>]";
    }

    /** Matches Office Open XML with this entry. The first entry rules out an archive that only contains a document. */
    private static String office(String entry) {
        return "PK\\x03\\x04.{26}(\\[Content_Types]|_rels/|docProps/).*PK\\x03\\x04.{26}" + entry;
    }

    private static String exportAsCsv(String program) {
        return "export it as CSV, for example with " + program;
    }

    private static String saveAsWorkbook() {
        return "save it as .xlsx or CSV";
    }

    private static String askForData() {
        return "ask its publisher for the data as CSV, .xlsx or GeoJSON";
    }

    private static String convertToGpx() {
        return "export it as GPX, or convert it with GPSBabel";
    }

    /**
     * Recognizes the format of a file, which may be gzipped. Returns empty for a directory, and for a file that is
     * missing or damaged, because its reader reports that. Thread-safe.
     */
    public static Optional<OtherFormat> of(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return Optional.empty();
        }
        try (InputStream raw = Files.newInputStream(file);
                InputStream in = GzipFiles.unpacked(raw, EXAMINED_BYTES)) {
            return of(in);
        } catch (EOFException | ZipException damaged) {
            return Optional.empty();
        }
    }

    /** Reads up to 16 KiB, and recognizes their format. Returns empty for all other text and ZIP archives. */
    public static Optional<OtherFormat> of(InputStream content) throws IOException {
        String start = new String(content.readNBytes(EXAMINED_BYTES), ISO_8859_1);
        return Arrays.stream(values())
                .filter(format -> format.signature.matcher(start).lookingAt())
                .findFirst();
    }

    public Importer importer() {
        return importer;
    }

    /** Returns what follows the file's name in an error, such as {@code is a RAR archive, which …; unpack it}. */
    public String problem() {
        return "is " + description + (importer == Importer.IMPORT ? ", not a table; " : ", which cannot be read here; ")
                + wayOut;
    }
}
