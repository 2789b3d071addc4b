package io.hereabouts.cli.demo.town;

import io.hereabouts.cli.demo.town.BusLine.Report;
import io.hereabouts.cli.demo.town.StreetNetwork.Section;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.linearref.LengthIndexedLine;

/**
 * Generates the town's three bus lines. It routes each line from the depot through the streets, places the stops, and
 * simulates one round trip.
 */
final class BusNetwork {

    static final String DEPOT_NAME = "Bus Depot";

    /**
     * A bus stop.
     *
     * @param halt the point on the street's center line at which buses halt
     * @param sign the position of the stop's entity, beside the street
     */
    record Stop(String name, Coordinate halt, Coordinate sign) {}

    private static final double MIN_METRES_BETWEEN_STOPS = 230;
    private static final double METRES_PER_SECOND_SQUARED = 1.2;
    private static final int BREAK_SECONDS = 150;

    final List<Stop> stops = new ArrayList<>();
    final List<BusLine> lines = new ArrayList<>();

    private final StreetNetwork network;
    private final Section depotLane;
    private final Random random;

    BusNetwork(StreetPlan plan, StreetNetwork network, Street depotLane, Random random) {
        this.network = network;
        this.depotLane = network.sections(depotLane).get(0);
        this.random = random;
        addLine(plan.highStreet, 0.1, 0.5, 0.9, 0.5);
        addLine(plan.bridgeStreet, 0.1, 0.5, 0.9, 0.5);
        addLine(plan.ring, 0.1, 0.3, 0.5, 0.7, 0.9, 0.1);
    }

    /**
     * Adds a bus line that leaves the depot, passes waypoints along a street, and returns to the depot.
     *
     * @param waypoints fractions of the street's length, in the order in which the bus passes them
     */
    private void addLine(Street street, double... waypoints) {
        List<Section> route = new ArrayList<>();
        Coordinate at = depotLane.to();
        for (double fraction : waypoints) {
            Coordinate target = new LengthIndexedLine(street.line())
                    .extractPoint(fraction * street.line().getLength());
            Coordinate junction = Collections.min(
                    network.sections(street).stream().map(Section::to).toList(),
                    Comparator.comparingDouble(target::distance));
            route.addAll(network.route(at, junction));
            at = junction;
        }
        route.addAll(network.route(at, depotLane.from()));
        lines.add(new BusLine((lines.size() + 1) + " " + street.name(), drive(route)));
    }

    private List<Report> drive(List<Section> route) {
        List<Section> all = new ArrayList<>(List.of(depotLane));
        all.addAll(route);
        all.add(depotLane);
        LengthIndexedLine path = new LengthIndexedLine(StreetNetwork.join(all));
        // Each line has its own parking place in the depot.
        double parking = depotLane.line().getLength() * (0.7 - 0.2 * lines.size());
        List<Report> trip = new ArrayList<>();
        double halt = parking;
        double sectionStart = depotLane.line().getLength();
        int passengers = 0;
        for (Section section : route) {
            Optional<Stop> stop = stopAt(section);
            if (stop.isPresent()) {
                double next = sectionStart + section.line().getLength() / 2;
                trip.addAll(leg(path, halt, next, stop.get().name(), passengers));
                halt = next;
                passengers = passengers * 2 / 3 + random.nextInt(2, 18);
                Report standing = new Report(
                        Plane.toDegrees(stop.get().halt()), 0, stop.get().name(), true, passengers);
                trip.addAll(Collections.nCopies(random.nextInt(8, 16), standing));
            }
            sectionStart += section.line().getLength();
        }
        trip.addAll(leg(path, halt, sectionStart + parking, DEPOT_NAME, 0));
        Report parked = new Report(Plane.toDegrees(path.extractPoint(parking)), 0, DEPOT_NAME, false, 0);
        trip.addAll(Collections.nCopies(BREAK_SECONDS, parked));
        return trip;
    }

    /**
     * Returns one report per second for the drive between two halts, in which the bus accelerates, cruises and brakes.
     * {@code from} and {@code to} are distances along the path, in meters.
     */
    private List<Report> leg(LengthIndexedLine path, double from, double to, String nextStop, int passengers) {
        List<Report> reports = new ArrayList<>();
        double cruise = random.nextDouble(9, 13.5);
        double speed = METRES_PER_SECOND_SQUARED;
        for (double at = from + speed; at < to; at += speed) {
            reports.add(new Report(
                    Plane.toDegrees(path.extractPoint(at)),
                    (int) Math.round(speed * 3.6),
                    nextStop,
                    false,
                    passengers));
            double braking = Math.sqrt(2 * METRES_PER_SECOND_SQUARED * (to - at));
            speed = Math.min(
                    Math.min(speed + METRES_PER_SECOND_SQUARED, cruise + random.nextDouble(-0.5, 0.5)), braking);
        }
        return reports;
    }

    /**
     * Returns the bus stop in the middle of a street section, if there is one. First creates a stop there, named after
     * a side street, if the section is a suitable part of a main street and no other stop is near.
     */
    private Optional<Stop> stopAt(Section section) {
        LengthIndexedLine line = new LengthIndexedLine(section.line());
        double middle = line.getEndIndex() / 2;
        Coordinate halt = line.extractPoint(middle);
        if (section.street().isMain()
                && middle > 20
                && middle < 70
                && stops.stream().allMatch(stop -> stop.halt().distance(halt) > MIN_METRES_BETWEEN_STOPS)) {
            Stream.of(section.from(), section.to())
                    .flatMap(junction -> network.leaving(junction).stream())
                    .map(Section::street)
                    .filter(side -> side.kind() == Street.Kind.RESIDENTIAL)
                    .map(Street::name)
                    .filter(name -> stops.stream().noneMatch(stop -> stop.name().equals(name)))
                    .findFirst()
                    .ifPresent(name -> stops.add(new Stop(name, halt, line.extractPoint(middle, -7.5))));
        }
        return stops.stream().filter(stop -> stop.halt().distance(halt) < 0.01).findFirst();
    }
}
