package io.hereabouts.console.state;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.Point;

/**
 * One record of the Kafka topic {@code state}, joined with the world model. A console holds a million of these, so the
 * fix is kept in primitive fields. Immutable, except that the payloads can be evicted. Compared by identity.
 *
 * @see EntityState
 */
final class StateRow {

    private static final GeometryFactory FACTORY = new GeometryFactory();

    /** A geofence that the entity is in, since a time in milliseconds since 1970-01-01T00:00Z. */
    record Presence(String collection, String geofence, long since) {}

    private final String id;
    private final long lastHeard;
    /** NaN if the entity has no fix. */
    private final double lon;

    private final double lat;
    private final float accuracy;
    private final long fixTime;
    private final List<Presence> geofences;
    private final List<String> silent;
    private final Payloads payloads;
    private final @Nullable PhysicalEntity physical;
    private final short serial;

    /**
     * @param physical the entity of the world model with this id; null if there is none, or if it is not known yet
     * @param serial any number that differs among entities that were written at about the same time
     */
    StateRow(String id, EntityState state, Payloads payloads, @Nullable PhysicalEntity physical, short serial) {
        StateFix fix = state.getFix();
        this.id = id;
        this.lastHeard = state.getLastHeard();
        this.lon = fix == null ? Double.NaN : fix.getLon();
        this.lat = fix == null ? Double.NaN : fix.getLat();
        this.accuracy = fix == null ? 0 : fix.getAccuracy();
        this.fixTime = fix == null ? 0 : fix.getTime();
        // Many entities are in the same geofences, so they share the names.
        this.geofences = List.copyOf(state.getGeofences().stream()
                .map(each -> new Presence(
                        each.getCollection().intern(), each.getGeofence().intern(), each.getSince()))
                .toList());
        this.silent = List.copyOf(state.getSilent().stream().map(String::intern).toList());
        this.payloads = payloads;
        this.physical = physical;
        this.serial = serial;
    }

    /** Copies the state, and joins it with another entity of the world model, or with none. */
    StateRow(StateRow state, @Nullable PhysicalEntity physical) {
        this.id = state.id;
        this.lastHeard = state.lastHeard;
        this.lon = state.lon;
        this.lat = state.lat;
        this.accuracy = state.accuracy;
        this.fixTime = state.fixTime;
        this.geofences = state.geofences;
        this.silent = state.silent;
        this.payloads = state.payloads;
        this.physical = physical;
        this.serial = state.serial;
    }

    String id() {
        return id;
    }

    long lastHeard() {
        return lastHeard;
    }

    boolean hasFix() {
        return !Double.isNaN(lon);
    }

    float accuracy() {
        return accuracy;
    }

    long fixTime() {
        return fixTime;
    }

    List<Presence> geofences() {
        return geofences;
    }

    List<String> silent() {
        return silent;
    }

    Payloads payloads() {
        return payloads;
    }

    @Nullable
    PhysicalEntity physical() {
        return physical;
    }

    short serial() {
        return serial;
    }

    /** Whether the entity has a fix, or a geometry in the world model. */
    boolean hasPlace() {
        return hasFix() || (physical != null && physical.hasGeometry());
    }

    /** The last fix, or else the geometry in the world model; empty without either. */
    Geometry geometry() {
        if (hasFix()) {
            return FACTORY.createPoint(new CoordinateXY(lon, lat));
        }
        return physical == null ? PhysicalEntity.NO_GEOMETRY : physical.geometry();
    }

    /** The bounding box of {@link #geometry}, in degrees. */
    Envelope box() {
        return hasFix() ? new Envelope(lon, lon, lat, lat) : geometry().getEnvelopeInternal();
    }

    /** The centre of the {@link #box}, for an entity that has a place. */
    Coordinate centre() {
        return hasFix() ? new CoordinateXY(lon, lat) : box().centre();
    }

    /** The location of the entity if its {@link #geometry} is a point, or else null. */
    @Nullable
    Location point() {
        if (hasFix()) {
            return new Location(lon, lat);
        }
        return geometry() instanceof Point point ? new Location(point.getX(), point.getY()) : null;
    }
}
