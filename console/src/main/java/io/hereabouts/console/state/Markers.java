package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.math.Quantiles;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.http.BoundingBox;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;

/**
 * A request for the content of the map. At most {@link #MAX} entities get a marker of their own. The others form the
 * <em>crowd</em>, which is summarized on a hexagonal grid, so the size of an answer does not depend on the number of
 * entities. Immutable.
 *
 * @param field the path of the value that colors the map, such as {@code engine.rpm}; empty if there is none
 * @param maxCells the maximum number of grid cells in the viewport, at most {@link #MAX_CELLS}
 */
record Markers(BoundingBox viewport, String field, int maxCells) {

    static final int MAX = 2_000;
    static final int MAX_CELLS = 10_000;

    /** A grid needs a few cells to cover a viewport whose borders are not on the grid. */
    private static final int MIN_CELLS = 16;

    /**
     * The payload bytes of a crowd that one request decodes, besides those of one entity in each cell. This is enough
     * for all of 7,000 scooters. The values of a larger crowd are sampled.
     */
    private static final int SAMPLE_BYTES = 1 << 20;

    /** The highest latitude that a Web Mercator map shows. */
    private static final double MAX_LATITUDE = 85.06;

    /** The width of the smallest grid cell, about 20 cm. */
    private static final double MIN_CELL_DEGREES = 0x1p-19;

    /** The distance between two rows of the grid, in cell widths. */
    private static final double ROW_HEIGHT = Math.sqrt(3) / 2;

    /** The kinds of entities, in the order in which they get their own markers. */
    private enum Kind {
        ALARMED,
        AREA,
        SILENT,
        LINE,
        POINT;

        static Kind of(StateRow entity) {
            if (entity.isAlarmed() || entity.isSilent()) {
                return entity.isAlarmed() ? ALARMED : SILENT;
            }
            return !entity.isShape() ? POINT : entity.geometry().getDimension() == 1 ? LINE : AREA;
        }
    }

    private record Cell(long column, long row) {}

    Markers {
        maxCells = Math.max(MIN_CELLS, maxCells);
    }

    /**
     * Adds {@code markers}, {@code crowd}, {@code samples}, {@code fields}, {@code aggregatedField} and
     * {@code isBoolean} to an overview.
     *
     * <p>All entities of a {@link Kind} get their own markers, or none does, because an arbitrary part of them would
     * misstate their density.
     *
     * @param entities the entities whose bounding boxes intersect the viewport, in an order that is the same for each
     *     request
     * @param feature returns the GeoJSON Feature of an entity
     */
    void write(List<StateRow> entities, Function<StateRow, ObjectNode> feature, ObjectNode answer) {
        MapFields fields = new MapFields(field);
        ArrayNode markers = answer.putArray("markers");
        List<StateRow> crowd = new ArrayList<>();
        Map<Kind, List<StateRow>> kinds = entities.stream()
                .collect(Collectors.groupingBy(Kind::of, () -> new EnumMap<>(Kind.class), Collectors.toList()));
        for (List<StateRow> kind : kinds.values()) {
            if (markers.size() + kind.size() > MAX) {
                kind.stream().filter(each -> viewport.contains(each.centre())).forEach(crowd::add);
                continue;
            }
            for (StateRow entity : kind) {
                ObjectNode marker = feature.apply(entity);
                marker.withObjectProperty("properties").set("value", fields.read(entity));
                markers.add(marker);
            }
        }
        answer.set("crowd", crowd.isEmpty() ? null : summarize(crowd, fields));
        ObjectNode samples = answer.putObject("samples");
        ArrayNode numbers = answer.putArray("fields");
        fields.samples().forEach((path, values) -> {
            if (samples.putArray(path).addAll(values).path(0).isNumber()) {
                numbers.add(path);
            }
        });
        answer.put("aggregatedField", fields.aggregated());
        answer.put("isBoolean", fields.isBoolean());
    }

    private ObjectNode summarize(List<StateRow> crowd, MapFields fields) {
        double width = cellDegrees();
        Map<Cell, List<StateRow>> cells = new LinkedHashMap<>();
        long bytes = 0;
        for (StateRow entity : crowd) {
            cells.computeIfAbsent(cellAt(entity.centre(), width), _ -> new ArrayList<>())
                    .add(entity);
            bytes += entity.payloads().bytes();
        }
        boolean areShapes = crowd.stream().allMatch(StateRow::isShape);
        long step = 1 + bytes / SAMPLE_BYTES;
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("cellWidth", width)
                .put("shape", areShapes)
                .put("fixTime", newestFix(crowd));
        ArrayNode rows = json.putArray("cells");
        for (List<StateRow> members : cells.values()) {
            // The sum of a district says nothing about the stations around it.
            List<JsonNode> values = sample(
                    members.stream().filter(each -> each.isShape() == areShapes).toList(), step, fields);
            rows.addArray()
                    .add(mean(members, Coordinate.X))
                    .add(mean(members, Coordinate.Y))
                    .add(members.size())
                    .add(members.stream().filter(StateRow::isAlarmed).count())
                    .add(members.stream().filter(StateRow::isSilent).count())
                    .add(typical(values));
        }
        return json;
    }

    private static List<JsonNode> sample(List<StateRow> members, long step, MapFields fields) {
        List<JsonNode> values = new ArrayList<>();
        for (long index = 0; index < members.size(); index += step) {
            JsonNode value = fields.read(members.get((int) index));
            if (value != null) {
                values.add(value);
            }
        }
        return values;
    }

    /**
     * Returns the median of the numbers, or else the most frequent text, or null if there are no values. If all numbers
     * are quoted, and they are the majority, the result is the text in their middle.
     */
    private static @Nullable JsonNode typical(List<JsonNode> values) {
        List<JsonNode> numeric = values.stream()
                .filter(value -> MapFields.unquoted(value).isNumber())
                .toList();
        if (values.stream().anyMatch(JsonNode::isNumber)) {
            double[] numbers =
                    numeric.stream().mapToDouble(PayloadJson::numberOf).toArray();
            return DoubleNode.valueOf(Quantiles.median().computeInPlace(numbers));
        }
        if (2 * numeric.size() > values.size()) {
            return numeric.stream()
                    .sorted(Comparator.comparingDouble(PayloadJson::numberOf))
                    .toList()
                    .get(numeric.size() / 2);
        }
        return values.stream()
                .collect(Collectors.groupingBy(Function.identity(), LinkedHashMap::new, Collectors.counting()))
                .entrySet()
                .stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(null);
    }

    /** Returns the mean longitude or latitude, rounded to about 10 cm. */
    private static BigDecimal mean(List<StateRow> members, int axis) {
        double sum = members.stream()
                .mapToDouble(each -> each.centre().getOrdinate(axis))
                .sum();
        return BigDecimal.valueOf(sum / members.size()).setScale(6, RoundingMode.HALF_EVEN);
    }

    private static @Nullable String newestFix(List<StateRow> crowd) {
        return crowd.stream()
                .filter(StateRow::hasFix)
                .map(StateRow::eventTime)
                .max(Long::compare)
                .map(Timestamps::format)
                .orElse(null);
    }

    /** Returns the cell of a position. Every other row is shifted by half a cell, so each cell has six neighbors. */
    private static Cell cellAt(Coordinate at, double width) {
        long row = (long) Math.floor(mercator(at.y) / (width * ROW_HEIGHT));
        return new Cell((long) Math.floor(at.x / width + (row & 1) / 2.0), row);
    }

    /**
     * Returns the smallest cell width, in degrees of longitude, that covers the viewport with at most {@link #maxCells}
     * cells. The width is a power of √2, so that the cells stay the same while the user pans the map.
     */
    private double cellDegrees() {
        double height = (mercator(viewport.north()) - mercator(viewport.south())) / ROW_HEIGHT;
        double width = MIN_CELL_DEGREES;
        while ((viewport.width() / width + 4) * (height / width + 2) > maxCells) {
            width *= Math.sqrt(2);
        }
        return width;
    }

    /** Projects a latitude with Web Mercator, as the map does, so that grid cells are regular on the screen. */
    private static double mercator(double latitude) {
        double radians = Math.toRadians(Math.clamp(latitude, -MAX_LATITUDE, MAX_LATITUDE));
        return Math.toDegrees(Math.log(Math.tan(Math.PI / 4 + radians / 2)));
    }
}
