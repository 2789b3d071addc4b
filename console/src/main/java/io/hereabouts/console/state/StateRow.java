package io.hereabouts.console.state;

import io.hereabouts.console.world.WorldIndex;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.CoordinateXY;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;
import org.locationtech.jts.geom.Point;

/**
 * The latest state of one entity: a record of the Kafka topic {@code state}, joined with the entity in the world model.
 * A console can hold a million rows, so the fix is stored in primitive fields.
 *
 * <p>Immutable, except that the payloads can be evicted. Instances are compared by identity.
 *
 * @see EntityState
 */
final class StateRow {

    private static final GeometryFactory FACTORY = new GeometryFactory();

    /** The heap of a row and of its entries in both indexes, even if small crowds make the quadtree deep. */
    private static final int ROW_BYTES = 320;

    /** The heap of a visit, an alarm or the name of a silence rule in a list. */
    private static final int ITEM_BYTES = 48;

    /**
     * A geofence that the entity is currently in.
     *
     * @param since the time when the entity entered, in epoch milliseconds
     * @param isMoving whether the geofence follows a moving entity; null in a record of version 4.0.0
     */
    record Presence(
            String collection,
            String geofence,
            long since,
            @Nullable Boolean isMoving) {}

    /**
     * An alarm that is raised for the entity.
     *
     * @param geofence null if the alarm has no collection
     * @param since the time when the alarm was raised, in epoch milliseconds
     */
    record RaisedAlarm(String rule, @Nullable String geofence, long since) {}

    private final String id;
    private final String owner;
    private final long lastHeard;
    /** The longitude of the last fix, or NaN if the entity has no fix. */
    private final double lon;

    private final double lat;
    private final float accuracy;
    private final boolean isReplayed;
    private final long eventTime;
    private final List<Presence> geofences;
    private final List<String> silent;
    private final List<RaisedAlarm> alarms;
    private final LastPayloads payloads;
    private final @Nullable PhysicalEntity physical;
    private final short serial;

    /**
     * Creates a row from a decoded record.
     *
     * @param owner the user against whose share of the memory the row counts; empty if there is none
     * @param physical the entity of the world model with this id; null if there is none, or if it has not been looked
     *     up yet
     * @param serial a number that differs among rows created at about the same time. {@link PlaceIndex} uses it to
     *     spread entities at the same point over several leaves.
     */
    StateRow(
            String id,
            String owner,
            EntityState state,
            LastPayloads payloads,
            @Nullable PhysicalEntity physical,
            short serial) {
        StateFix fix = state.getFix();
        this.id = id;
        this.owner = owner;
        this.lastHeard = state.getLastHeard();
        this.lon = fix == null ? Double.NaN : fix.getLon();
        this.lat = fix == null ? Double.NaN : fix.getLat();
        this.accuracy = fix == null ? 0 : fix.getAccuracy();
        this.isReplayed = state.getReplayed();
        this.eventTime = Measured.ofEntity(fix, new Values(state.getPayloads()), lastHeard)
                .time();
        // Many entities are in the same geofences, so they share the names.
        this.geofences = List.copyOf(state.getGeofences().stream()
                .map(each -> new Presence(
                        each.getCollection().intern(), each.getGeofence().intern(), each.getSince(), each.getMoving()))
                .toList());
        this.silent = List.copyOf(state.getSilent().stream().map(String::intern).toList());
        this.alarms = List.copyOf(state.getAlarms().stream()
                .map(each -> new RaisedAlarm(each.getRule().intern(), each.getGeofence(), each.getSince()))
                .toList());
        this.payloads = payloads;
        this.physical = physical;
        this.serial = serial;
    }

    /** Copies a row, and replaces the entity of the world model that it is joined with. */
    StateRow(StateRow state, @Nullable PhysicalEntity physical) {
        this(state, physical, state.geofences, state.alarms);
    }

    private StateRow(
            StateRow state, @Nullable PhysicalEntity physical, List<Presence> geofences, List<RaisedAlarm> alarms) {
        this.id = state.id;
        this.owner = state.owner;
        this.lastHeard = state.lastHeard;
        this.lon = state.lon;
        this.lat = state.lat;
        this.accuracy = state.accuracy;
        this.isReplayed = state.isReplayed;
        this.eventTime = state.eventTime;
        this.geofences = geofences;
        this.silent = state.silent;
        this.alarms = alarms;
        this.payloads = state.payloads;
        this.physical = physical;
        this.serial = state.serial;
    }

    /** Returns the row without the visits and the alarms at some geofences. */
    StateRow withoutGeofences(Predicate<Presence> isHidden) {
        Set<String> hidden =
                geofences.stream().filter(isHidden).map(Presence::geofence).collect(Collectors.toSet());
        if (hidden.isEmpty()) {
            return this;
        }
        return new StateRow(
                this,
                physical,
                geofences.stream().filter(isHidden.negate()).toList(),
                alarms.stream().filter(each -> !hidden.contains(each.geofence)).toList());
    }

    /** Returns an estimate of the heap that the row takes in a {@link StateTable}, including its payloads. */
    long heapBytes() {
        long bytes = ROW_BYTES + HeapSizes.bytesOf(id) + payloads.bytes() + (long) ITEM_BYTES * silent.size();
        for (Presence visit : geofences) {
            // The id of a moving geofence can differ for each visit.
            bytes += ITEM_BYTES + (Boolean.TRUE.equals(visit.isMoving) ? HeapSizes.bytesOf(visit.geofence) : 0);
        }
        for (RaisedAlarm alarm : alarms) {
            bytes += ITEM_BYTES + (alarm.geofence == null ? 0 : HeapSizes.bytesOf(alarm.geofence));
        }
        return bytes;
    }

    String id() {
        return id;
    }

    String owner() {
        return owner;
    }

    /** Returns false for a silent member of a silence rule that has never published. Its times are then 0. */
    boolean hasPublished() {
        return lastHeard != 0;
    }

    long lastHeard() {
        return lastHeard;
    }

    boolean hasFix() {
        return !Double.isNaN(lon);
    }

    Optional<Location> liveFix() {
        return hasFix() && !isReplayed ? Optional.of(new Location(lon, lat)) : Optional.empty();
    }

    float accuracy() {
        return accuracy;
    }

    /** Returns the time from which the age of the entity counts; see {@link Measured#ofEntity}. */
    long eventTime() {
        return eventTime;
    }

    List<Presence> geofences() {
        return geofences;
    }

    List<String> silent() {
        return silent;
    }

    List<RaisedAlarm> alarms() {
        return alarms;
    }

    boolean isSilent() {
        return !silent.isEmpty();
    }

    /** Returns whether at least one alarm is raised for the entity. */
    boolean isAlarmed() {
        return !alarms.isEmpty();
    }

    LastPayloads payloads() {
        return payloads;
    }

    @Nullable
    PhysicalEntity physical() {
        return physical;
    }

    /** Returns the entity's name in the world model, which only a reader with {@code read-world} may see. */
    @Nullable
    String name() {
        return physical == null ? null : WorldIndex.name(physical);
    }

    short serial() {
        return serial;
    }

    /** Returns whether the entity's position is known, from a fix or from its geometry in the world model. */
    boolean hasPlace() {
        return hasFix() || (physical != null && physical.hasGeometry());
    }

    /** Returns whether the {@link #geometry} is a line or an area. */
    boolean isShape() {
        return !hasFix() && hasPlace() && geometry().getDimension() > 0;
    }

    /** Returns the last fix, or else the geometry in the world model. The geometry is empty if neither exists. */
    Geometry geometry() {
        if (hasFix()) {
            return FACTORY.createPoint(new CoordinateXY(lon, lat));
        }
        return physical == null ? PhysicalEntity.NO_GEOMETRY : physical.geometry();
    }

    /** Returns the bounding box of the {@link #geometry}, in degrees. */
    Envelope box() {
        return hasFix() ? new Envelope(lon, lon, lat, lat) : geometry().getEnvelopeInternal();
    }

    /** Returns the center of the bounding {@link #box}. Call this only if {@link #hasPlace} is true. */
    Coordinate centre() {
        return hasFix() ? new CoordinateXY(lon, lat) : box().centre();
    }

    /** Returns the entity's location if its {@link #geometry} is a point, or else null. */
    @Nullable
    Location point() {
        if (hasFix()) {
            return new Location(lon, lat);
        }
        return geometry() instanceof Point point ? new Location(point.getX(), point.getY()) : null;
    }
}
