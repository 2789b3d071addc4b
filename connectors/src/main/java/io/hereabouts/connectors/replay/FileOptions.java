package io.hereabouts.connectors.replay;

import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.table.DecimalMark;
import io.hereabouts.table.DialectException;
import io.hereabouts.table.TableDialect;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The key {@code file} of a mapping. Immutable.
 *
 * @param format the format of the files; null to determine it from each file's extension
 * @param columns additional columns that are extracted from the file's name
 * @param dialect what the mapping declares about tables; the rest is detected in each file
 * @param shiftsGaps true to shift the local times that daylight saving time skips; false to reject their lines
 * @param overlap the rule for local times that occur twice
 */
public record FileOptions(
        @Nullable LineFormat format,
        FileColumns columns,
        TableDialect dialect,
        boolean shiftsGaps,
        LocalTimes.Overlap overlap) {

    private static final List<String> TABLE_KEYS =
            List.of("decimal", "encoding", "header", "quote", "separator", "sheet");

    private static final FileOptions DEFAULT =
            new FileOptions(null, FileColumns.NONE, TableDialect.DETECT, false, LocalTimes.Overlap.ORDER);

    /** Parses the key {@code file} of a mapping. Problems are recorded in {@code mapping}. */
    static FileOptions read(StrictObject mapping) {
        return mapping.object("file").map(FileOptions::of).orElse(DEFAULT);
    }

    private static FileOptions of(StrictObject file) {
        String format = file.oneOf("format", "csv", "gpx", "ndjson");
        if (!format.equals("csv")) {
            TABLE_KEYS.stream().filter(file::has).forEach(key -> file.problem(key, "is allowed only with format csv"));
        }
        var options = new FileOptions(
                file.has("format") ? LineFormat.valueOf(format.toUpperCase(Locale.ROOT)) : null,
                file.parsed("name", FileColumns::parse).orElse(FileColumns.NONE),
                dialect(file),
                file.oneOf("gap", "refuse", "shift").equals("shift"),
                LocalTimes.Overlap.valueOf(
                        file.oneOf("overlap", "order", "earlier", "later").toUpperCase(Locale.ROOT)));
        file.refuseUnknownKeys();
        return options;
    }

    private static TableDialect dialect(StrictObject file) {
        Optional<Character> separator = character(file, "separator");
        char quote = character(file, "quote").orElse(TableDialect.DETECT.quote());
        if (separator.equals(Optional.of(quote))) {
            file.problem("quote", "must differ from the separator");
            return TableDialect.DETECT;
        }
        DecimalMark mark = file.oneOf("decimal", ".", ",").equals(",") ? DecimalMark.COMMA : DecimalMark.POINT;
        return new TableDialect(
                file.parsed("encoding", FileOptions::charset).orElse(null),
                separator.orElse(null),
                quote,
                file.texts("header"),
                file.has("decimal") ? mark : null,
                file.textOrNumber("sheet").orElse(null),
                false);
    }

    private static Optional<Character> character(StrictObject file, String key) {
        // Unlike StrictObject.text, texts accepts a tab or a space in YAML.
        String text = String.join(" ", file.texts(key));
        if (text.matches("[\\p{ASCII}&&[^\r\n]]")) {
            return Optional.of(text.charAt(0));
        }
        if (file.has(key)) {
            file.problem(key, "expected one ASCII character, found '" + text + "'");
        }
        return Optional.empty();
    }

    private static Charset charset(String name) {
        try {
            return Charset.forName(name);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "'" + name + "' is not known, expected one such as UTF-8 or ISO-8859-1", e);
        }
    }

    /** Returns the key that declares what a table does not show. */
    static String keyOf(DialectException e) {
        return switch (e.setting()) {
            case ENCODING -> "file.encoding";
            case DECIMAL_MARK -> "file.decimal";
            case SHEET -> "file.sheet";
            case HEADER -> "file.header";
        };
    }

    /** Returns the format that the mapping specifies, or else the format that the file's extension implies. */
    LineFormat formatOf(Path file) {
        return format == null ? LineFormat.of(file) : format;
    }
}
