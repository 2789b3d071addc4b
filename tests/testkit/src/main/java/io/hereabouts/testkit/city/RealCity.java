package io.hereabouts.testkit.city;

import io.hereabouts.testkit.data.PublishedData;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * A world model of Berlin from public data sets: districts, the streets and car parks of Neukölln and the center, and
 * the city's traffic detectors. The data is not part of this repository; see {@link PublishedData}. Stateless.
 */
public final class RealCity {

    /**
     * A descriptor that selects the detectors within 100 m of the primary and secondary roads that intersect Neukölln,
     * Mitte or Friedrichshain-Kreuzberg.
     */
    public static final String DETECTORS_AT_MAIN_ROADS = """
            {"stages": [
               {"references": ["district/08", "district/01", "district/02"],
                "categories": ["road/major/primary", "road/minor/secondary"],
                "where": {"relation": "intersects"}},
               {"from": [0],
                "categories": ["detector"],
                "where": {"relation": "dwithin", "distance": 100}}],
             "select": [1]}
            """;

    /** A descriptor that selects the detectors in the districts that touch Neukölln. */
    public static final String DETECTORS_AROUND_NEUKOELLN = """
            {"stages": [
               {"references": ["district/08"],
                "categories": ["zone/district"],
                "where": {"relation": "touches"}},
               {"from": [0],
                "categories": ["detector"],
                "where": {"relation": "coveredBy"}}],
             "select": [1]}
            """;

    /**
     * The file with the detectors' hourly counts of March 2024, relative to the directory of the data sets. Its columns
     * are separated by semicolons, and the first column is the detector's id.
     */
    public static final String READINGS = "sensors/berlin-verkehrsdetektion/mq_hr_2024_03.csv.gz";

    private RealCity() {}

    /**
     * Returns the manifest for {@code world import}, which lists the files of this world model and how to read them.
     */
    public static String manifest() {
        try (InputStream in = RealCity.class.getResourceAsStream("berlin.world.json")) {
            return new String(Objects.requireNonNull(in, "berlin.world.json").readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
