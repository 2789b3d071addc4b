package io.hereabouts.perf.papers;

import io.hereabouts.model.entity.PhysicalEntity;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.StringJoiner;
import org.locationtech.jts.geom.Envelope;

/** Generates random areas of a world model, as the references of neighborhoods. Not thread-safe. */
final class RandomAreas {

    private static final int CORNERS = 128;

    private final Random random;
    private final Envelope box = new Envelope();

    RandomAreas(long seed, List<PhysicalEntity> world) {
        this.random = new Random(seed);
        world.forEach(entity -> box.expandToInclude(entity.geometry().getEnvelopeInternal()));
    }

    /**
     * Returns an ellipse as the JSON of a reference, {@code {"wkt": "POLYGON …"}}. Its center is a random point in the
     * middle half of the world's bounding box.
     *
     * @param share the fraction of the bounding box that the ellipse covers
     */
    String next(double share) {
        double x = box.getMinX() + box.getWidth() * (0.25 + random.nextDouble() / 2);
        double y = box.getMinY() + box.getHeight() * (0.25 + random.nextDouble() / 2);
        double radius = Math.sqrt(share / Math.PI);
        StringJoiner reference = new StringJoiner(", ", "{\"wkt\": \"POLYGON ((", "))\"}");
        for (int i = 0; i <= CORNERS; i++) {
            double angle = 2 * Math.PI * (i % CORNERS) / CORNERS;
            reference.add(String.format(
                    Locale.ROOT,
                    "%.9f %.9f",
                    x + radius * box.getWidth() * Math.cos(angle),
                    y + radius * box.getHeight() * Math.sin(angle)));
        }
        return reference.toString();
    }
}
