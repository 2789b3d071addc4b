package io.hereabouts.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** Runs the SQL of Grafana's history dashboard as the database role that Docker Compose creates for Grafana. */
final class HistoryDashboard implements AutoCloseable {

    private static final Path GRAFANA = Path.of("../../deploy/docker/monitoring/grafana");
    private static final String PASSWORD = "secret";

    private final TestPostgis.Database database;

    /** The name of the role. Each test database needs its own, because roles belong to the whole server. */
    private final String role;

    HistoryDashboard(TestPostgis.Database database) {
        this.database = database;
        this.role = database.name() + "_reader";
    }

    void createRole() throws IOException {
        database.sql(Files.readString(GRAFANA.resolve("history-reader.sql"))
                .replace("history_reader", role)
                .replace(":'password'", "'" + PASSWORD + "'")
                .replace(":\"owner\"", "CURRENT_USER"));
    }

    /** Returns the rows of each variable ({@code $name}) and of each panel's query (its {@code refId}) for one day. */
    Map<String, List<String>> show(String day, String entity, String field) throws IOException, SQLException {
        JsonNode dashboard = new ObjectMapper()
                .readTree(GRAFANA.resolve("dashboards/history.json").toFile());
        Map<String, String> queries = new HashMap<>();
        for (JsonNode variable : dashboard.at("/templating/list")) {
            if (variable.path("type").asText().equals("query")) {
                queries.put(
                        "$" + variable.path("name").asText(),
                        variable.path("query").asText());
            }
        }
        for (JsonNode target : dashboard.findParents("rawSql")) {
            queries.put(target.path("refId").asText(), target.path("rawSql").asText());
        }
        Map<String, List<String>> results = new HashMap<>();
        for (Map.Entry<String, String> query : queries.entrySet()) {
            // These are the replacements that Grafana makes.
            String sql = query.getValue()
                    .replace("${entity:sqlstring}", "'" + entity + "'")
                    .replace("${field:sqlstring}", "'" + field + "'")
                    .replace(
                            "$__timeGroupAlias(time, $__interval)",
                            "floor(extract(epoch from time)/3600)*3600 AS \"time\"")
                    .replace("$__timeFilter(time)", "time BETWEEN $__timeFrom() AND $__timeTo()")
                    .replace("$__timeFrom()", "'" + day + "T00:00:00Z'")
                    .replace("$__timeTo()", "'" + day + "T23:59:59Z'");
            results.put(query.getKey(), rows(sql));
        }
        return results;
    }

    /** Runs SQL as a viewer could, and returns the rows with {@code |} between their columns. */
    List<String> rows(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(database.url(), role, PASSWORD);
                Statement statement = connection.createStatement()) {
            statement.execute("SET TIME ZONE 'UTC'; SET default_transaction_read_only = off");
            ResultSet result = statement.executeQuery(sql);
            List<String> rows = new ArrayList<>();
            while (result.next()) {
                StringJoiner row = new StringJoiner("|");
                for (int column = 1; column <= result.getMetaData().getColumnCount(); column++) {
                    row.add(result.getString(column));
                }
                rows.add(row.toString());
            }
            return rows;
        }
    }

    @Override
    public void close() {
        database.sql("DROP OWNED BY " + role + "; DROP ROLE " + role);
    }
}
