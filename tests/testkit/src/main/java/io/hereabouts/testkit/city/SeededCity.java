package io.hereabouts.testkit.city;

import io.hereabouts.model.entity.PhysicalEntity;
import java.util.List;

/**
 * A generated city for tests and benchmarks: an irregular grid of zones, roads of several classes, car parks, and
 * traffic detectors beside the roads. The seed and the size determine every coordinate and every id, on every machine.
 * The city lies in the North Atlantic, northeast of 30° W 52.45° N, so that no neighborhood mixes it with real data.
 * Immutable.
 *
 * <p>The entities have these ids and categories:
 *
 * <ul>
 *   <li>{@code zone/<n>}: {@code zone/district}, and for some zones also {@code zone/low-emission}
 *   <li>{@code road/<class>/<n>}: {@code road/major/motorway}, {@code road/major/primary}, {@code road/minor/secondary}
 *       or {@code road/other/residential}
 *   <li>{@code parking/<n>}: {@code parking/lot}
 *   <li>{@code detector/<n>}: {@code detector}
 * </ul>
 *
 * <p>Zones are numbered from 1, west to east, then south to north. Adjacent zones share their corners exactly, and the
 * segments of a road share their end points.
 *
 * @param seed the random seed from which the city was generated
 * @param size the number of zones along each side
 * @param entities all entities, in the order zones, roads, car parks, detectors
 */
public record SeededCity(long seed, int size, List<PhysicalEntity> entities) {

    public static final long DEFAULT_SEED = 17;

    /** The size that most tests use: 36 zones and several hundred other entities. */
    public static final int DEFAULT_SIZE = 6;

    private static final int MIN_SIZE = 3;
    private static final int MAX_SIZE = 200;

    public SeededCity {
        entities = List.copyOf(entities);
    }

    /**
     * Generates a city.
     *
     * @param size the number of zones along each side, from 3 to 200; a zone is about 800 m wide
     */
    public static SeededCity generate(long seed, int size) {
        if (size < MIN_SIZE || size > MAX_SIZE) {
            throw new IllegalArgumentException("city size is " + size + ", expected " + MIN_SIZE + " to " + MAX_SIZE);
        }
        return new SeededCity(seed, size, new CityPlan(seed, size).build());
    }

    /** Returns the id of the zone in the middle of the city, which the sample descriptors refer to. */
    public String centralZone() {
        return "zone/" + (size / 2 * size + size / 2 + 1);
    }

    /** Returns a descriptor with one stage, which selects the detectors in the central zone. */
    public String oneStageDescriptor() {
        return """
                {"stages": [
                  {"references": ["%s"], "categories": ["detector"], "where": {"relation": "coveredBy"}}
                ]}""".formatted(centralZone());
    }

    /**
     * Returns a descriptor with two stages, which selects the detectors within 40 m of the major roads that cross the
     * central zone.
     */
    public String twoStageDescriptor() {
        return """
                {"stages": [
                  {"references": ["%s"], "categories": ["road/major"], "where": {"relation": "crosses"}},
                  {"from": [0], "categories": ["detector"], "where": {"relation": "dwithin", "distance": 40}}
                ],
                "select": [1]}""".formatted(centralZone());
    }

    /**
     * Returns a descriptor that uses {@code and}, {@code or} and {@code not}. It selects the detectors and car parks
     * that are within 400 m of the central zone, but not inside it.
     */
    public String booleanDescriptor() {
        return """
                {"stages": [
                  {"references": ["%s"],
                   "categories": ["detector", "parking"],
                   "where": {"and": [
                     {"or": [{"relation": "touches"}, {"relation": "dwithin", "distance": 400}]},
                     {"not": {"relation": "coveredBy"}}]}}
                ]}""".formatted(centralZone());
    }
}
