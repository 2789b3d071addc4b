package io.hereabouts.launcher.demo.town;

import io.hereabouts.model.geofence.Location;
import java.util.List;

/**
 * A bus line's round trip, which can be repeated without a jump. The trip begins when the bus leaves its place in the
 * depot, and ends with the bus's break there. Immutable.
 *
 * @param name such as {@code 1 High Street}
 * @param trip what a bus reports in each second of the trip
 */
public record BusLine(String name, List<Report> trip) {

    /**
     * What a bus reports about itself.
     *
     * @param speed in km/h
     * @param nextStop the name of the stop that the bus is approaching or standing at, or the depot's name
     */
    public record Report(Location location, int speed, String nextStop, boolean doorsOpen, int passengers) {}

    public BusLine {
        trip = List.copyOf(trip);
    }
}
