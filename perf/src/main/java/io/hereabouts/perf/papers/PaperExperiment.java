package io.hereabouts.perf.papers;

import static io.hereabouts.perf.papers.CurveShape.CONSTANT;
import static io.hereabouts.perf.papers.CurveShape.LINEAR;
import static io.hereabouts.perf.papers.CurveShape.LOGARITHMIC;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The synthetic experiments of the spaPS paper. Each varies one quantity x, measures a time in memory and in a
 * database, and states how that time may grow with x.
 *
 * <p>The time to find a publication's neighborhoods may grow at most logarithmically with the stored data. That allows
 * for processor caches, and in a database for the depth of a B-tree. The time to add a filter must be linear in its
 * size, and the time to resolve must be linear in the number of entities examined.
 *
 * @see FilterMapping
 */
enum PaperExperiment {
    RATE("filter time", "publications/s"),
    SUBSCRIPTIONS("filter time", "subscriptions"),
    SIZE("filter time", "entities of a filter"),
    ADD_SIZE("time to add a filter", "entities of a filter"),
    ADD_COUNT("time to add a filter", "filters"),
    STAGES("time to resolve", "stages"),
    SCOPE("time to resolve", "thousandths of the world");

    private final String what;
    private final String of;

    PaperExperiment(String what, String of) {
        this.what = what;
        this.of = of;
    }

    /** Returns the experiment's name on the command line, such as {@code add-size}. */
    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Returns the experiment with this command-line name.
     *
     * @throws IllegalArgumentException if there is none; the message lists the valid names
     */
    static PaperExperiment of(String id) {
        return Arrays.stream(values())
                .filter(experiment -> experiment.id().equals(id))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("experiment '" + id + "', expected one of "
                        + Arrays.stream(values()).map(PaperExperiment::id).collect(Collectors.joining(", "))));
    }

    String what() {
        return what;
    }

    String of() {
        return of;
    }

    /**
     * Returns the values of x at which this experiment is measured. If x is an amount of stored data, values above
     * {@code most} are left out, but at least three values remain.
     */
    List<Integer> xs(int most) {
        return switch (this) {
            case RATE -> List.of(10_000, 20_000, 50_000, 100_000, 200_000);
            case SUBSCRIPTIONS -> upTo(most, List.of(100, 1_000, 10_000, 100_000, 1_000_000));
            case SIZE, ADD_SIZE -> upTo(most, List.of(1, 10, 100, 1_000, 10_000));
            case ADD_COUNT -> upTo(most, List.of(100, 1_000, 10_000, 100_000));
            case STAGES -> List.of(1, 2, 3, 4, 5, 6);
            case SCOPE -> List.of(1, 3, 10, 30, 100, 300);
        };
    }

    private static List<Integer> upTo(int most, List<Integer> xs) {
        return xs.subList(
                0, Math.max(3, (int) xs.stream().filter(x -> x <= most).count()));
    }

    /** Returns the curve shapes that are acceptable for this experiment, both in memory and in the database. */
    List<CurveShape> expected() {
        return switch (this) {
            case RATE -> List.of(CONSTANT);
            case SUBSCRIPTIONS, SIZE, ADD_COUNT -> List.of(CONSTANT, LOGARITHMIC);
            case ADD_SIZE, STAGES, SCOPE -> List.of(LINEAR);
        };
    }
}
