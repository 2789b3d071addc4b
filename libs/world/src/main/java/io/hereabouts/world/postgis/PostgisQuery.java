package io.hereabouts.world.postgis;

import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.IdRule;
import io.hereabouts.world.importing.ImportRules;
import io.hereabouts.world.importing.ReadProgress;
import io.hereabouts.world.importing.SourceUnavailableException;
import io.hereabouts.world.importing.WorldFile;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;

/**
 * An import source that reads entities from any PostGIS database with a user's SQL query. Each row is a feature, and
 * every column except the geometry is a property. The geometry is transformed from its SRID to WGS 84 longitude and
 * latitude.
 *
 * <p>The database session is read-only. Rows are fetched through a cursor, so a large table needs no more memory than a
 * small table.
 *
 * @param sql a single SELECT statement
 * @param geometry the name of the geometry column
 * @param rules the rules that turn rows into entities; by default, ids come from the column {@code id}
 */
public record PostgisQuery(PostgisConnection database, String sql, String geometry, ImportRules rules)
        implements WorldFile {

    private static final int FETCH = 1000;

    public PostgisQuery {
        sql = sql.strip().replaceFirst("[;\\s]+$", "");
        if (sql.isEmpty()) {
            throw new IllegalArgumentException("the query is empty");
        }
        if (rules.ids().takesFeatureId()) {
            rules = rules.withIds(IdRule.ofProperty("id").withPrefix(rules.ids().prefix()));
        }
    }

    @Override
    public String name() {
        return "query";
    }

    @Override
    public List<String> idPrefixes() {
        return rules.ids().prefixes();
    }

    @Override
    public FeatureReader open(ReadProgress progress) throws IOException {
        try {
            Connection connection = connect();
            try {
                return new FeatureReader(rows(connection, progress), rules);
            } catch (SQLException | IOException | RuntimeException e) {
                connection.close();
                throw e;
            }
        } catch (SQLException e) {
            throw explained(e);
        }
    }

    private Connection connect() throws SQLException {
        Properties properties = new Properties();
        properties.setProperty(
                "connectTimeout",
                String.valueOf(Math.max(1, database.connectTimeout().toSeconds())));
        properties.setProperty("ApplicationName", "hereabouts import");
        properties.setProperty("readOnlyMode", "always");
        Connection connection = database.dataSource(properties).getConnection();
        connection.setReadOnly(true);
        // The driver fetches a result in parts, through a database cursor, only within a transaction.
        connection.setAutoCommit(false);
        return connection;
    }

    private QueryRows rows(Connection connection, ReadProgress progress) throws SQLException, IOException {
        List<String> columns = columns(connection);
        if (!columns.remove(geometry)) {
            throw new IOException("the query has no column '" + geometry + "' with a geometry; the columns are: "
                    + String.join(", ", columns));
        }
        String others =
                columns.stream().map(column -> "s." + quoted(column) + ", ").collect(Collectors.joining());
        String select = "SELECT " + others
                + "ST_SRID(g.geom), ST_AsBinary(ST_Force2D(CASE WHEN ST_SRID(g.geom) IN (0, 4326) THEN g.geom"
                + " ELSE ST_Transform(g.geom, 4326) END))"
                + " FROM (" + sql + "\n) AS s CROSS JOIN LATERAL (SELECT s." + quoted(geometry)
                + "::geometry AS geom) AS g";
        // A PreparedStatement would treat each question mark as a parameter, but it is also an operator of jsonb and
        // hstore.
        Statement statement = connection.createStatement();
        statement.setFetchSize(FETCH);
        return new QueryRows(connection, statement.executeQuery(select), columns, progress);
    }

    private List<String> columns(Connection connection) throws SQLException {
        // The line feed is needed in case the user's query ends with an SQL line comment.
        try (Statement statement = connection.createStatement();
                ResultSet none = statement.executeQuery("SELECT * FROM (" + sql + "\n) AS s LIMIT 0")) {
            ResultSetMetaData row = none.getMetaData();
            List<String> columns = new ArrayList<>();
            for (int i = 1; i <= row.getColumnCount(); i++) {
                columns.add(row.getColumnLabel(i));
            }
            return columns;
        }
    }

    private static String quoted(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }

    /**
     * Converts an SQL error to an exception with a message for the user. Returns a {@link SourceUnavailableException}
     * if the database is unavailable, and otherwise an exception that reports a failed query.
     */
    static IOException explained(SQLException e) {
        if (SqlState.isReadOnly(e)) {
            return new IOException("the query failed because it must be read-only: " + e.getMessage(), e);
        }
        return switch (SqlState.of(e)) {
            case CONNECTION_LOST, UNAVAILABLE ->
                new SourceUnavailableException("cannot run the query: " + e.getMessage(), e);
            default -> new IOException("the query failed: " + e.getMessage(), e);
        };
    }
}
