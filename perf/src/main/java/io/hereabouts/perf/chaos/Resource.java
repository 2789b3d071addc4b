package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.Limit;
import io.hereabouts.perf.harness.Measurement;
import java.util.List;
import java.util.Locale;

/** A resource whose use by a process must level off during a soak run. Continued growth indicates a leak. */
enum Resource {
    HEAP("heap after collection", "MiB", 0.05, 1),
    THREADS("threads", "", 0.05, 3),
    FILES("file handles", "", 0.1, 5),
    DISK("disk", "MiB", 0.1, 2);

    /**
     * The growth in MiB that is allowed for the heap of an edge or a router. In a run of an hour, a leak of 160 bytes
     * for each client of the {@link Churn} exceeds it.
     */
    private static final double STRICT_HEAP_GROWTH = 0.3;

    private final String title;
    private final String unit;
    private final double tolerance;
    private final double noise;

    /**
     * Defines a resource. The larger of the two allowances for growth applies.
     *
     * @param tolerance the allowed growth as a fraction, such as 0.05 for 5 %
     * @param noise the allowed growth in the resource's unit
     */
    Resource(String title, String unit, double tolerance, double noise) {
        this.title = title;
        this.unit = unit;
        this.tolerance = tolerance;
        this.noise = noise;
    }

    String title() {
        return title;
    }

    String unit() {
        return unit;
    }

    /**
     * Returns the limit for the growth of this resource in a process. The measured value is the median of the last
     * third of the samples minus the median of the middle third. The first third is ignored, because caches and logs
     * fill during that time.
     *
     * @param samples at least three values, taken at even intervals
     */
    Limit growth(String process, List<Double> samples) {
        int end = samples.size();
        int third = end / 3;
        double middle = new Measurement(title, unit, samples.subList(end - 2 * third, end - third)).median();
        double last = new Measurement(title, unit, samples.subList(end - third, end)).median();
        boolean isStrict = this == HEAP && (process.startsWith("edge") || process.startsWith("router"));
        double allowed = isStrict ? STRICT_HEAP_GROWTH : Math.max(noise, tolerance * middle);
        return new Limit(process + ", growth of " + title, unit, allowed, last - middle);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
