package io.hereabouts.connectors.replay;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Decimals;
import org.jspecify.annotations.Nullable;

/** The names of the columns that contain a row's longitude and latitude, in WGS 84 degrees. Immutable. */
public record LocationColumns(String lon, String lat) {

    /**
     * Returns the location in a row, or null if both columns are empty.
     *
     * @throws BadLineException if the values are not a valid longitude and latitude
     */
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
