package io.hereabouts.cli.world;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that describe the layout of a table. The fields look unused, because {@link ImportOptions} reads the
 * values from picocli by option name.
 */
@SuppressWarnings("UnusedVariable")
final class CsvOptions {

    @Option(names = "--lon", paramLabel = "COLUMN", description = "column or JSON member with the longitude or easting")
    private @Nullable String lon;

    @Option(names = "--lat", paramLabel = "COLUMN", description = "column or JSON member with the latitude or northing")
    private @Nullable String lat;

    @Option(
            names = "--lat-lon",
            paramLabel = "COLUMN",
            description = "column with both coordinates, latitude first, as in 45.764, 4.835")
    private @Nullable String latLon;

    @Option(names = "--lon-lat", paramLabel = "COLUMN", description = "column with both coordinates, longitude first")
    private @Nullable String lonLat;

    @Option(
            names = "--wkt",
            paramLabel = "COLUMN",
            description = "column or JSON member with the geometry as WKT or GeoJSON, longitude before latitude")
    private @Nullable String wkt;

    @Option(
            names = "--crs",
            paramLabel = "EPSG:CODE",
            description = "reference system of a table's coordinates, such as EPSG:25832; default: WGS 84 degrees")
    private @Nullable String crs;

    @Option(
            names = "--separator",
            paramLabel = "CHAR",
            description = "CSV column separator: one character, or the word tab")
    private @Nullable String separator;

    @Option(names = "--decimal-comma", description = "numbers in the table are written like 1.234,5")
    private boolean decimalComma;

    @Option(names = "--decimal-point", description = "numbers in the table are written like 1,234.5")
    private boolean decimalPoint;

    @Option(names = "--multiline", description = "keep the lines of a quoted cell together even if they look like rows")
    private boolean multiline;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "character encoding of the CSV file, such as UTF-8 or ISO-8859-1")
    private @Nullable String encoding;
}
