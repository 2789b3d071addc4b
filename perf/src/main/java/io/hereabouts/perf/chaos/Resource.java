package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Target;
import java.util.List;
import java.util.Locale;

/** What a process must not hold more and more of. */
enum Resource {
    HEAP("heap after collection", "MiB", 0.05, 1),
    THREADS("threads", "", 0.05, 3),
    FILES("file handles", "", 0.1, 5),
    DISK("disk", "MiB", 0.1, 2);

    private final String title;
    private final String unit;
    private final double tolerance;
    private final double noise;

    /**
     * @param tolerance the part by which it may grow
     * @param noise by so much it may grow, however small it is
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
     * Met if it levels off: the median of the last third of the samples is hardly above that of the middle third. The
     * first third is for caches and logs to fill.
     *
     * @param samples at least three, at even intervals
     */
    Target growth(String process, List<Double> samples) {
        int end = samples.size();
        int third = end / 3;
        double middle = new Measurement(title, unit, samples.subList(end - 2 * third, end - third)).median();
        double last = new Measurement(title, unit, samples.subList(end - third, end)).median();
        return new Target(process + ", growth of " + title, unit, Math.max(noise, tolerance * middle), last - middle);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
