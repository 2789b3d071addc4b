package io.hereabouts.cli.world;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that describe the layout of a CSV file. The fields look unused, because {@link ImportOptions} reads the
 * values from picocli by option name.
 */
@SuppressWarnings("UnusedVariable")
final class CsvOptions {

    @Option(names = "--lon", paramLabel = "COLUMN", description = "CSV column or JSON member with the longitude")
    private @Nullable String lon;

    @Option(names = "--lat", paramLabel = "COLUMN", description = "CSV column or JSON member with the latitude")
    private @Nullable String lat;

    @Option(
            names = "--wkt",
            paramLabel = "COLUMN",
            description = "CSV column or JSON member with the geometry as WKT or GeoJSON, longitude before latitude")
    private @Nullable String wkt;

    @Option(
            names = "--separator",
            paramLabel = "CHAR",
            description = "CSV column separator: one character, or the word tab")
    private @Nullable String separator;

    @Option(names = "--decimal-comma", description = "numbers in the CSV file have a decimal comma, as in 13,4")
    private boolean decimalComma;

    @Option(names = "--multiline", description = "quoted values in the CSV file can contain line breaks")
    private boolean multiline;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "character encoding of the CSV file, such as UTF-8 or ISO-8859-1")
    private @Nullable String encoding;
}
