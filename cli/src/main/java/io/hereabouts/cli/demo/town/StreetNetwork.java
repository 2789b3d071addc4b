package io.hereabouts.cli.demo.town;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateList;
import org.locationtech.jts.geom.LineString;
import org.locationtech.jts.noding.NodedSegmentString;
import org.locationtech.jts.noding.SegmentString;
import org.locationtech.jts.noding.snap.SnappingNoder;

/** The streets as a graph of junctions and the sections between them. Immutable. */
final class StreetNetwork {

    /** The part of a street between two junctions, in one direction. */
    record Section(Street street, LineString line) {
        Coordinate from() {
            return line.getCoordinateN(0);
        }

        Coordinate to() {
            return line.getCoordinateN(line.getNumPoints() - 1);
        }

        /**
         * Returns the cost of this section for routing buses. Its length is weighted so that buses prefer main streets
         * and never take a shortcut through the depot.
         */
        double cost() {
            return line.getLength()
                    * switch (street.kind()) {
                        case PRIMARY, SECONDARY -> 1;
                        case RESIDENTIAL -> 3;
                        case SERVICE -> 1_000;
                    };
        }
    }

    private record Arrival(Section by, double cost) {}

    /** The distance within which the end of a line is treated as touching another line. */
    private static final double SNAP_METRES = 0.05;

    private final Map<Street, List<Section>> byStreet = new LinkedHashMap<>();
    private final Map<Coordinate, List<Section>> leaving = new LinkedHashMap<>();

    StreetNetwork(List<Street> streets) {
        for (SegmentString piece : noded(streets.stream()
                .map(street -> new NodedSegmentString(street.line().getCoordinates(), street))
                .toList())) {
            Section section = new Section((Street) piece.getData(), Plane.line(piece.getCoordinates()));
            byStreet.computeIfAbsent(section.street(), none -> new ArrayList<>())
                    .add(section);
            for (Section each : List.of(
                    section, new Section(section.street(), section.line().reverse()))) {
                leaving.computeIfAbsent(each.from(), none -> new ArrayList<>()).add(each);
            }
        }
    }

    /** Splits lines wherever they meet. */
    static List<LineString> split(List<LineString> lines) {
        return noded(lines.stream()
                        .map(line -> new NodedSegmentString(line.getCoordinates(), null))
                        .toList())
                .stream()
                .map(piece -> Plane.line(piece.getCoordinates()))
                .toList();
    }

    static LineString join(List<Section> sections) {
        CoordinateList positions = new CoordinateList();
        sections.forEach(section -> positions.add(section.line().getCoordinates(), false));
        return Plane.line(positions.toCoordinateArray());
    }

    private static List<SegmentString> noded(List<NodedSegmentString> lines) {
        SnappingNoder noder = new SnappingNoder(SNAP_METRES);
        noder.computeNodes(lines);
        Collection<?> pieces = noder.getNodedSubstrings();
        return pieces.stream().map(SegmentString.class::cast).toList();
    }

    /** Returns the sections of a street, from its start to its end. */
    List<Section> sections(Street street) {
        return Objects.requireNonNull(byStreet.get(street));
    }

    List<Section> leaving(Coordinate junction) {
        return Objects.requireNonNull(leaving.get(junction));
    }

    /** Returns the route with the lowest cost between two junctions, by Dijkstra's algorithm. */
    List<Section> route(Coordinate from, Coordinate to) {
        Map<Coordinate, Section> reachedBy = new HashMap<>();
        PriorityQueue<Arrival> queue = new PriorityQueue<>(Comparator.comparingDouble(Arrival::cost));
        leaving(from).forEach(first -> queue.add(new Arrival(first, first.cost())));
        while (!reachedBy.containsKey(to)) {
            Arrival arrival = queue.remove();
            if (reachedBy.putIfAbsent(arrival.by().to(), arrival.by()) == null) {
                leaving(arrival.by().to()).forEach(next -> queue.add(new Arrival(next, arrival.cost() + next.cost())));
            }
        }
        List<Section> route = new ArrayList<>();
        for (Coordinate at = to; !at.equals(from); at = route.getLast().from()) {
            route.add(Objects.requireNonNull(reachedBy.get(at)));
        }
        Collections.reverse(route);
        return route;
    }
}
