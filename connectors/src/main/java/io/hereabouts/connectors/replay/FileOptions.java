package io.hereabouts.connectors.replay;

import io.hereabouts.runtime.settings.StrictObject;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The key {@code file} of a mapping. Immutable.
 *
 * @param format the format of the files; null to determine it from each file's extension
 * @param columns additional columns that are extracted from the file's name
 * @param csv the dialect of CSV files
 * @param shiftsGaps true to shift the local times that daylight saving time skips; false to reject their lines
 * @param overlap the rule for local times that occur twice
 */
public record FileOptions(
        @Nullable LineFormat format,
        FileColumns columns,
        CsvFormat csv,
        boolean shiftsGaps,
        LocalTimes.Overlap overlap) {

    private static final List<String> CSV_KEYS = List.of("decimal", "encoding", "header", "quote", "separator");

    private static final FileOptions DEFAULT =
            new FileOptions(null, FileColumns.NONE, CsvFormat.DEFAULT, false, LocalTimes.Overlap.ORDER);

    /** Parses the key {@code file} of a mapping. Problems are recorded in {@code mapping}. */
    static FileOptions read(StrictObject mapping) {
        return mapping.object("file").map(FileOptions::of).orElse(DEFAULT);
    }

    private static FileOptions of(StrictObject file) {
        String format = file.oneOf("format", "csv", "gpx", "ndjson");
        if (!format.equals("csv")) {
            CSV_KEYS.stream().filter(file::has).forEach(key -> file.problem(key, "is allowed only with format csv"));
        }
        var options = new FileOptions(
                file.has("format") ? LineFormat.valueOf(format.toUpperCase(Locale.ROOT)) : null,
                file.parsed("name", FileColumns::parse).orElse(FileColumns.NONE),
                CsvFormat.read(file),
                file.oneOf("gap", "refuse", "shift").equals("shift"),
                LocalTimes.Overlap.valueOf(
                        file.oneOf("overlap", "order", "earlier", "later").toUpperCase(Locale.ROOT)));
        file.refuseUnknownKeys();
        return options;
    }

    /** Returns the format that the mapping specifies, or else the format that the file's extension implies. */
    LineFormat formatOf(Path file) {
        return format == null ? LineFormat.of(file) : format;
    }

    /** Returns the encoding of a file's lines: the configured encoding for CSV, and UTF-8 for the other formats. */
    Charset encodingOf(Path file) {
        return formatOf(file) == LineFormat.CSV ? csv.encoding() : StandardCharsets.UTF_8;
    }
}
