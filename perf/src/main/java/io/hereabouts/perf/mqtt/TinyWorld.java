package io.hereabouts.perf.mqtt;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.MeasurementException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * A zone and the detectors in it, far from any city, as {@linkplain GuestEntities guests} in the world that the stack has.
 * For one thread.
 */
final class TinyWorld implements AutoCloseable {

    /** References of one stage. */
    static final int MAX_DETECTORS = 1_000;

    private static final GeometryFactory GEOMETRIES = new GeometryFactory();
    private static final double STEP = 1e-4;

    private final String prefix;
    private final List<String> detectors = new ArrayList<>();
    private final GuestEntities guests;

    private TinyWorld(TestBed bed, String prefix, int detectors) throws MeasurementException, InterruptedException {
        this.prefix = prefix;
        for (int d = 0; d < detectors; d++) {
            this.detectors.add(prefix + "/detector/" + d);
        }
        this.guests = GuestEntities.add(bed, prefix, entities(), withEveryEntity());
    }

    /**
     * Adds the world and waits until the stack resolves neighborhoods against all of it.
     *
     * @param prefix begins every id, and is the category
     */
    static TinyWorld add(TestBed bed, String prefix, int detectors) throws MeasurementException, InterruptedException {
        return new TinyWorld(bed, prefix, detectors);
    }

    /** Ids of the detectors. */
    List<String> detectors() {
        return detectors;
    }

    /**
     * A neighborhood of all detectors.
     *
     * @param variant neighborhoods of different variants are different ones with the same entities
     */
    String descriptor(int variant) {
        return String.format(Locale.ROOT, "{\"stages\": [%s]}", inZone(variant));
    }

    private String inZone(int variant) {
        return String.format(
                Locale.ROOT,
                "{\"references\": [\"%s\"], \"categories\": [\"%s\"], \"where\": {\"relation\": \"dwithin\", \"distance\": %.3f}}",
                zone(),
                category("detector"),
                1 + variant / 1e3);
    }

    private String zone() {
        return prefix + "/zone";
    }

    private String category(String name) {
        return prefix + "/" + name;
    }

    private List<PhysicalEntity> entities() {
        List<PhysicalEntity> entities = new ArrayList<>();
        for (int d = 0; d < detectors.size(); d++) {
            entities.add(entity(detectors.get(d), "detector", GEOMETRIES.createPoint(new Coordinate(d * STEP, 0))));
        }
        Envelope around = new Envelope(-STEP, detectors.size() * STEP, -STEP, STEP);
        entities.add(entity(zone(), "zone", GEOMETRIES.toGeometry(around)));
        return entities;
    }

    private PhysicalEntity entity(String id, String category, Geometry geometry) {
        return new PhysicalEntity(EntityId.of(id), geometry, new TreeSet<>(List.of(Category.of(category(category)))));
    }

    /**
     * A stack's world may follow later, entity by entity. A neighborhood with a reference that is unknown is refused: one
     * that names every entity as a reference is accepted once the last is known.
     */
    private String withEveryEntity() {
        return String.format(
                Locale.ROOT,
                "{\"stages\": [{\"references\": [%s], \"categories\": [\"%s\"]}, %s], \"select\": [1]}",
                detectors.stream().map(id -> "\"" + id + "\"").collect(Collectors.joining(", ")),
                category("zone"),
                inZone(0));
    }

    @Override
    public void close() throws MeasurementException {
        guests.close();
    }
}
