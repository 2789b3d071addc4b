package io.hereabouts.world.postgis;

import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.RawFeature.Kind;
import io.hereabouts.world.importing.ReadProgress;
import java.io.IOException;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.io.ParseException;
import org.locationtech.jts.io.WKBReader;

/**
 * A source that converts the rows of a {@link PostgisQuery} to features. Each row must contain the property columns,
 * then the SRID, and then the geometry as WKB. Not thread-safe.
 */
final class QueryRows implements RawFeature.Source {

    private final Connection connection;
    private final ResultSet rows;
    private final List<String> columns;
    private final ReadProgress progress;
    private long count;
    private long bytes;

    QueryRows(Connection connection, ResultSet rows, List<String> columns, ReadProgress progress) {
        this.connection = connection;
        this.rows = rows;
        this.columns = columns;
        this.progress = progress;
    }

    @Override
    public @Nullable RawFeature next() throws IOException {
        try {
            if (!rows.next()) {
                return null;
            }
            count++;
            return feature("row " + count);
        } catch (SQLException e) {
            throw PostgisQuery.explained(e);
        }
    }

    private RawFeature feature(String position) throws SQLException, IOException {
        Map<String, String> properties = new HashMap<>();
        for (int i = 0; i < columns.size(); i++) {
            String text = text(i + 1);
            if (text != null) {
                properties.put(columns.get(i), text);
            }
        }
        byte[] wkb = rows.getBytes(columns.size() + 2);
        if (wkb == null) {
            return RawFeature.without(Kind.NO_GEOMETRY, position, null, properties, "geometry is null");
        }
        if (rows.getInt(columns.size() + 1) == 0) {
            throw new IOException("query, " + position + ": the geometry has no SRID, so it cannot be transformed;"
                    + " if it is lon/lat WGS 84, use ST_SetSRID(…, 4326) in the query");
        }
        bytes += wkb.length;
        progress.read(bytes, -1);
        try {
            return RawFeature.of(position, null, properties, new WKBReader().read(wkb));
        } catch (ParseException | IllegalArgumentException e) {
            return RawFeature.without(
                    Kind.BAD, position, null, properties, "geometry cannot be read: " + e.getMessage());
        }
    }

    /**
     * Returns the value of a column as text, or null for SQL NULL. The elements of an array are joined by
     * {@link RawFeature#LIST}, like all lists in an import.
     */
    private @Nullable String text(int column) throws SQLException {
        if (rows.getMetaData().getColumnType(column) != Types.ARRAY) {
            return rows.getString(column);
        }
        Array array = rows.getArray(column);
        return array == null
                ? null
                : Arrays.stream((Object[]) array.getArray())
                        .filter(Objects::nonNull)
                        .map(String::valueOf)
                        .collect(Collectors.joining(RawFeature.LIST));
    }

    @Override
    public void close() throws IOException {
        try {
            connection.close();
        } catch (SQLException e) {
            throw PostgisQuery.explained(e);
        }
    }
}
