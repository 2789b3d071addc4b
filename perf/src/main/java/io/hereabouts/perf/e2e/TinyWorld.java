package io.hereabouts.perf.e2e;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.MeasurementException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * A zone and the detectors in it, far from any city, as {@link TemporaryEntities} in the stack's world. For one thread.
 */
final class TinyWorld implements AutoCloseable {

    /** References of one stage. */
    static final int MAX_DETECTORS = 1_000;

    private static final GeometryFactory GEOMETRIES = new GeometryFactory();
    private static final double STEP = 1e-4;

    private final String prefix;
    private final List<String> detectors;
    private final TemporaryEntities temporary;

    private TinyWorld(String prefix, List<String> detectors, TemporaryEntities temporary) {
        this.prefix = prefix;
        this.detectors = detectors;
        this.temporary = temporary;
    }

    /**
     * Adds the world and waits until the stack resolves neighborhoods against all of it.
     *
     * @param prefix begins every id, and is the category
     */
    static TinyWorld add(StackFixture fixture, String prefix, int detectors)
            throws MeasurementException, InterruptedException {
        List<String> ids = IntStream.range(0, detectors)
                .mapToObj(d -> prefix + "/detector/" + d)
                .toList();
        return new TinyWorld(
                prefix,
                ids,
                TemporaryEntities.add(fixture, prefix, entities(prefix, ids), withEveryEntity(prefix, ids)));
    }

    /** Where the detector with this number is. */
    static Location location(int detector) {
        return new Location(detector * STEP, 0);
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
        return String.format(Locale.ROOT, "{\"stages\": [%s]}", inZone(prefix, variant));
    }

    private static String inZone(String prefix, int variant) {
        return String.format(
                Locale.ROOT,
                "{\"references\": [\"%s\"], \"categories\": [\"%s\"], \"where\": {\"relation\": \"dwithin\", \"distance\": %.3f}}",
                zone(prefix),
                category(prefix, "detector"),
                1 + variant / 1e3);
    }

    private static String zone(String prefix) {
        return prefix + "/zone";
    }

    private static String category(String prefix, String name) {
        return prefix + "/" + name;
    }

    private static List<PhysicalEntity> entities(String prefix, List<String> detectors) {
        List<PhysicalEntity> entities = new ArrayList<>();
        for (int d = 0; d < detectors.size(); d++) {
            entities.add(
                    entity(prefix, detectors.get(d), "detector", GEOMETRIES.createPoint(new Coordinate(d * STEP, 0))));
        }
        Envelope around = new Envelope(-STEP, detectors.size() * STEP, -STEP, STEP);
        entities.add(entity(prefix, zone(prefix), "zone", GEOMETRIES.toGeometry(around)));
        return entities;
    }

    private static PhysicalEntity entity(String prefix, String id, String category, Geometry geometry) {
        return new PhysicalEntity(
                EntityId.of(id), geometry, new TreeSet<>(List.of(Category.of(category(prefix, category)))));
    }

    /**
     * A stack's world may follow later, entity by entity. A neighborhood with a reference that is unknown is refused: one
     * that names every entity as a reference is accepted once the last is known.
     */
    private static String withEveryEntity(String prefix, List<String> detectors) {
        return String.format(
                Locale.ROOT,
                "{\"stages\": [{\"references\": [%s], \"categories\": [\"%s\"]}, %s], \"select\": [1]}",
                detectors.stream().map(id -> "\"" + id + "\"").collect(Collectors.joining(", ")),
                category(prefix, "zone"),
                inZone(prefix, 0));
    }

    @Override
    public void close() throws MeasurementException {
        temporary.close();
    }
}
