package io.hereabouts.perf.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.world.importing.Feature;
import io.hereabouts.world.importing.FeatureReader;
import io.hereabouts.world.importing.WorldFile;
import io.hereabouts.world.importing.manifest.WorldManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.util.AffineTransformation;

/**
 * Builds a world model of any size by placing cities on a grid. The cities are either generated or copies of Berlin.
 *
 * <p>Each city is shifted by a multiple of a power of two, and stays in a range where doubles have the same spacing.
 * The shift therefore rounds no coordinate, and geometries that touched exactly still do.
 */
public final class CityCopies {

    private static final double GAP = 1.05;

    private final IntFunction<List<PhysicalEntity>> cities;
    private final Envelope box;
    private final int size;

    private CityCopies(IntFunction<List<PhysicalEntity>> cities) {
        this.cities = cities;
        this.box = new Envelope();
        List<PhysicalEntity> first = cities.apply(0);
        first.forEach(entity -> box.expandToInclude(entity.geometry().getEnvelopeInternal()));
        this.size = first.size();
    }

    /**
     * Returns a source of cities.
     *
     * @param data the directory with the data of Berlin, or null for cities that are generated from consecutive seeds
     */
    public static CityCopies of(long seed, @Nullable Path data) throws MeasurementException {
        if (data == null) {
            return new CityCopies(
                    i -> SeededCity.generate(seed + i, SeededCity.DEFAULT_SIZE).entities());
        }
        List<PhysicalEntity> city = read(data);
        return new CityCopies(i -> city);
    }

    /** Returns the entities of the first city, at their original coordinates and with their original ids. */
    public List<PhysicalEntity> firstCity() {
        return cities.apply(0);
    }

    /**
     * Returns a world of exactly {@code total} entities, in which the last city may be incomplete. Each id gets its
     * city's prefix, such as {@code city0/}.
     */
    public List<PhysicalEntity> entities(int total) throws MeasurementException {
        double east = stepOver(box.getWidth());
        double north = stepOver(box.getHeight());
        Envelope limits = boxOfEqualPrecision(box.centre());
        int cityCount = (total + size - 1) / size;
        int columns = (int) Math.min(Math.ceil(Math.sqrt(cityCount)), Math.floor(limits.getWidth() / east));
        int rows = (cityCount + columns - 1) / columns;
        double west = first(box.getMinX(), box.getMaxX(), east, columns, limits.getMinX(), limits.getMaxX());
        double south = first(box.getMinY(), box.getMaxY(), north, rows, limits.getMinY(), limits.getMaxY());
        List<PhysicalEntity> entities = new ArrayList<>(total);
        for (int i = 0; entities.size() < total; i++) {
            int column = i % columns;
            int row = i / columns;
            AffineTransformation move =
                    AffineTransformation.translationInstance(west + column * east, south + row * north);
            List<PhysicalEntity> city = cities.apply(i);
            for (PhysicalEntity entity : city.subList(0, Math.min(city.size(), total - entities.size()))) {
                Geometry moved = move.transform(entity.geometry());
                entities.add(
                        new PhysicalEntity(EntityId.of("city" + i + "/" + entity.id()), moved, entity.categories()));
            }
        }
        return entities;
    }

    /**
     * Returns the box around a place in which doubles have the same spacing. On each axis, that is the range between
     * two consecutive powers of two.
     */
    private static Envelope boxOfEqualPrecision(Coordinate place) {
        double x = Math.scalb(Math.signum(place.x), Math.getExponent(place.x));
        double y = Math.scalb(Math.signum(place.y), Math.getExponent(place.y));
        return new Envelope(x, 2 * x, y, 2 * y);
    }

    /**
     * Returns the distance between neighboring cities: the smallest power of two that exceeds a city's extent by 5 %.
     */
    private static double stepOver(double extent) {
        return Math.scalb(1.0, Math.getExponent(extent * GAP) + 1);
    }

    /**
     * Returns the shift of the first of {@code count} cities along one axis, as a multiple of {@code step}. The row of
     * cities is centered on the original city, which spans {@code min} to {@code max}, as far as the limits
     * {@code least} and {@code most} allow.
     */
    private static double first(double min, double max, double step, int count, double least, double most)
            throws MeasurementException {
        double earliest = Math.ceil((least - min) / step);
        double latest = Math.floor((most - max) / step) - (count - 1);
        if (earliest > latest) {
            throw new MeasurementException(count + " cities do not fit side by side; lower --entities");
        }
        return step * Math.max(earliest, Math.min(latest, -(count / 2)));
    }

    private static List<PhysicalEntity> read(Path data) throws MeasurementException {
        // A repeated id replaces the earlier entity, as it does in an import.
        Map<EntityId, PhysicalEntity> entities = new LinkedHashMap<>();
        try {
            for (WorldFile file : WorldManifest.parse(RealCity.manifest(), data)) {
                try (FeatureReader reader = file.open()) {
                    for (Optional<Feature> next = reader.next(); next.isPresent(); next = reader.next()) {
                        if (next.get() instanceof Feature.Entity found) {
                            entities.put(found.entity().id(), found.entity());
                        }
                    }
                }
            }
        } catch (IOException e) {
            throw new MeasurementException("the city's data cannot be read", e);
        }
        return List.copyOf(entities.values());
    }
}
