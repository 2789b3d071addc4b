package io.hereabouts.cli.demo.town;

import io.hereabouts.model.geofence.Location;
import java.util.List;

/**
 * A bus line, as a precomputed round trip that can be repeated seamlessly. The trip begins when the bus leaves its
 * parking place in the depot, and ends with a break at the same place. Immutable.
 *
 * @param name the number of the line and its main street, such as {@code 1 High Street}
 * @param trip the report of a bus for each second of the trip
 */
public record BusLine(String name, List<Report> trip) {

    /**
     * The position and state that a bus publishes in one second of its trip.
     *
     * @param speed in km/h
     * @param nextStop the name of the stop that the bus is approaching or standing at, or the depot's name
     */
    public record Report(Location location, int speed, String nextStop, boolean doorsOpen, int passengers) {}

    public BusLine {
        trip = List.copyOf(trip);
    }
}
