package io.hereabouts.resolver.importing;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * How a CSV file with a header is laid out. Immutable.
 *
 * @param place the columns of the geometry
 * @param separator between columns
 * @param decimalComma true if numbers are written {@code 13,4}; in WKT they never are
 * @param encoding of the file; a byte order mark is skipped
 * @param multiline true if a quoted value may span lines; two stray quotes then make one row of all between them
 */
public record CsvLayout(Place place, char separator, boolean decimalComma, Charset encoding, boolean multiline) {

    /** Which columns hold the geometry. */
    public sealed interface Place {

        /** Their names. */
        List<String> columns();
    }

    /** A point: longitude and latitude in degrees. */
    public record LonLat(String lon, String lat) implements Place {
        @Override
        public List<String> columns() {
            return List.of(lon, lat);
        }
    }

    /** No column: the rows are moving entities. */
    public record Nowhere() implements Place {
        @Override
        public List<String> columns() {
            return List.of();
        }
    }

    /** Any geometry as well-known text, lon before lat. */
    public record Wkt(String column) implements Place {
        @Override
        public List<String> columns() {
            return List.of(column);
        }
    }

    /** Comma, decimal point, UTF-8. */
    public static CsvLayout of(Place place) {
        return new CsvLayout(place, ',', false, StandardCharsets.UTF_8, false);
    }
}
