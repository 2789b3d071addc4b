package io.hereabouts.replay;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Decimals;
import org.jspecify.annotations.Nullable;

/** The columns that have a row's location, in degrees of WGS 84. Immutable. */
public record LocationColumns(String lon, String lat) {

    /** Null if both are empty. */
    @Nullable
    Location of(Row row) throws BadLineException {
        if (row.json(lon).isNull() && row.json(lat).isNull()) {
            return null;
        }
        try {
            return new Location(degrees(row, lon), degrees(row, lat));
        } catch (IllegalArgumentException e) {
            throw new BadLineException(BadLineException.Kind.LOCATION, String.valueOf(e.getMessage()));
        }
    }

    private static double degrees(Row row, String column) {
        JsonNode value = row.json(column);
        if (value.isNumber()) {
            return value.doubleValue();
        }
        if (!Decimals.isDecimal(value.asText().strip())) {
            throw new IllegalArgumentException(column + " is " + value + ", expected degrees");
        }
        return Decimals.parse(value.asText().strip());
    }
}
