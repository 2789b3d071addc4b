package io.hereabouts.cli.world;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for the layout of CSV files. {@link ImportOptions} reads their values by their names. */
@SuppressWarnings("UnusedVariable")
final class CsvOptions {

    @Option(names = "--lon", paramLabel = "COLUMN", description = "CSV: column of the longitude")
    private @Nullable String lon;

    @Option(names = "--lat", paramLabel = "COLUMN", description = "CSV: column of the latitude")
    private @Nullable String lat;

    @Option(names = "--wkt", paramLabel = "COLUMN", description = "CSV: column of the geometry as WKT, lon before lat")
    private @Nullable String wkt;

    @Option(names = "--separator", paramLabel = "CHAR", description = "CSV: between columns; a character, or tab")
    private @Nullable String separator;

    @Option(names = "--decimal-comma", description = "CSV: numbers are written 13,4")
    private boolean decimalComma;

    @Option(names = "--multiline", description = "CSV: a quoted value may span lines")
    private boolean multiline;

    @Option(names = "--encoding", paramLabel = "NAME", description = "CSV: such as UTF-8 or ISO-8859-1")
    private @Nullable String encoding;
}
