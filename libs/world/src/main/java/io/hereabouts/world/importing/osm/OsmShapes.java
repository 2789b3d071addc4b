package io.hereabouts.world.importing.osm;

import io.hereabouts.model.cost.NodingCost;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.world.importing.RawFeature;
import io.hereabouts.world.importing.RawFeature.Kind;
import io.hereabouts.world.importing.Shape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.LineString;

/**
 * A builder of the geometries of OpenStreetMap nodes, ways and relations from the locations of their nodes. Not
 * thread-safe.
 */
final class OsmShapes {

    private static final int NAMED = 3;

    // These two limits apply to one way or relation if complexity is limited. Assembling an area takes about 1 kB for
    // each node, and time in proportion to the square of the number of rings.
    private static final int MAX_NODES = 200_000;
    private static final int MAX_WAYS = 32_000;

    private final GeometryFactory factory = new GeometryFactory();
    private final NodeLocations locations;
    private final MemberWays members;
    private final boolean isLimited;

    OsmShapes(NodeLocations locations, MemberWays members, boolean isLimited) {
        this.isLimited = isLimited;
        this.locations = locations;
        this.members = members;
    }

    RawFeature node(long id, int lon, int lat, Map<String, String> tags, String position) {
        Coordinate at = new CoordinateXY(lon / 1e7, lat / 1e7);
        return RawFeature.of(position, "node/" + id, tags, factory.createPoint(at));
    }

    RawFeature way(long id, long[] nodes, Map<String, String> tags, String position) {
        String name = "way/" + id;
        if (isLimited && nodes.length > MAX_NODES) {
            return tooLarge(position, name, tags);
        }
        List<String> missing = new ArrayList<>();
        Coordinate[] line = line(nodes, missing);
        if (line == null) {
            String reason = misses("way", missing, nodes.length, "nodes");
            return RawFeature.without(Kind.INCOMPLETE, position, name, tags, reason);
        }
        if (line.length < 2) {
            String reason = "way has " + line.length + " nodes, expected at least two";
            return RawFeature.without(Kind.BAD, position, name, tags, reason);
        }
        if (AreaRule.shape(nodes, tags) == Shape.LINE) {
            return RawFeature.of(position, name, tags, factory.createLineString(line));
        }
        Geometry polygon = factory.createPolygon(line);
        if ((!isLimited || isCheap(polygon)) && polygon.isValid()) {
            // Nearly all closed ways are valid polygons, and assembling them with Rings would be much slower.
            return RawFeature.of(position, name, tags, polygon);
        }
        return area(List.<Coordinate[]>of(line), position, name, tags);
    }

    RawFeature relation(AreaRelation relation) {
        String name = "relation/" + relation.id();
        if (isLimited && (relation.ways().length > MAX_WAYS || countNodes(relation) > MAX_NODES)) {
            return tooLarge(relation.position(), name, relation.tags());
        }
        List<Coordinate[]> lines = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        List<String> missingNodes = new ArrayList<>();
        for (long way : relation.ways()) {
            long[] nodes = members.nodes(way);
            Coordinate[] line = nodes == null ? null : line(nodes, missingNodes);
            if (line == null) {
                missing.add("way/" + way);
            } else if (line.length > 1) {
                lines.add(line);
            }
        }
        if (!missing.isEmpty()) {
            String reason = misses("relation", missing, relation.ways().length, "member ways or their nodes");
            return RawFeature.without(Kind.INCOMPLETE, relation.position(), name, relation.tags(), reason);
        }
        return area(lines, relation.position(), name, relation.tags());
    }

    private long countNodes(AreaRelation relation) {
        return Arrays.stream(relation.ways())
                .mapToObj(members::nodes)
                .mapToLong(nodes -> nodes == null ? 0 : nodes.length)
                .sum();
    }

    private static RawFeature tooLarge(String position, String name, Map<String, String> tags) {
        String reason = "geometry is too complex: it has more than " + MAX_NODES + " nodes or " + MAX_WAYS + " ways";
        return RawFeature.without(Kind.BAD, position, name, tags, reason);
    }

    private static boolean isCheap(Geometry polygon) {
        try {
            NodingCost.requireCheapNoding(polygon);
            return true;
        } catch (TooComplexException e) {
            return false;
        }
    }

    private RawFeature area(List<Coordinate[]> lines, String position, String name, Map<String, String> tags) {
        try {
            if (isLimited) {
                NodingCost.requireCheapOverlay(factory.createMultiLineString(
                        lines.stream().map(factory::createLineString).toArray(LineString[]::new)));
            }
            Rings rings = new Rings(factory);
            lines.forEach(rings::add);
            Rings.Area area = rings.area();
            Coordinate at = area.crossing();
            RawFeature.Problem problem = at == null
                    ? null
                    : new RawFeature.Problem(
                            Kind.REPAIRED,
                            "Self-intersection at " + Decimals.rounded(at.x) + " " + Decimals.rounded(at.y));
            return new RawFeature(position, name, tags, area.polygons(), problem);
        } catch (IllegalArgumentException e) {
            return RawFeature.without(Kind.BAD, position, name, tags, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the coordinates of the nodes. If any node is not in the file, returns null and adds the absent nodes to
     * {@code missing}.
     */
    private Coordinate @Nullable [] line(long[] nodes, List<String> missing) {
        Coordinate[] line = new Coordinate[nodes.length];
        boolean whole = true;
        for (int i = 0; i < nodes.length; i++) {
            long place = locations.place(nodes[i]);
            if (place == NodeLocations.ABSENT) {
                missing.add("node/" + nodes[i]);
                whole = false;
            } else {
                line[i] = new CoordinateXY(NodeLocations.lon(place), NodeLocations.lat(place));
            }
        }
        return whole ? line : null;
    }

    private static String misses(String what, List<String> missing, int of, String members) {
        return what + " misses " + missing.size() + " of " + of + " " + members + ": "
                + missing.stream().limit(NAMED).collect(Collectors.joining(", "))
                + (missing.size() > NAMED ? ", …" : "");
    }
}
