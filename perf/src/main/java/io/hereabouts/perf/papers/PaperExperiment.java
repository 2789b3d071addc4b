package io.hereabouts.perf.papers;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The synthetic experiments of the spaPS paper. Each varies one quantity x, measures a time in memory and in a
 * database, and states how that time grows with x according to the paper. For lookups and for adding a filter, that is
 * the paper's complexity. For resolving, it is the paper's finding.
 *
 * @see FilterMapping
 */
enum PaperExperiment {
    RATE("filter time", "publications/s", "constant", "constant"),
    SUBSCRIPTIONS("filter time", "subscriptions", "constant", "logarithmic"),
    SIZE("filter time", "entities of a filter", "constant", "logarithmic"),
    ADD_SIZE("time to add a filter", "entities of a filter", "linear", "logarithmic"),
    ADD_COUNT("time to add a filter", "filters", "constant", "logarithmic"),
    STAGES("time to resolve", "stages", "growing", "growing"),
    SCOPE("time to resolve", "thousandths of the world", "nearly constant", "nearly constant");

    private final String what;
    private final String of;
    private final String paperInMemory;
    private final String paperInDatabase;

    PaperExperiment(String what, String of, String paperInMemory, String paperInDatabase) {
        this.what = what;
        this.of = of;
        this.paperInMemory = paperInMemory;
        this.paperInDatabase = paperInDatabase;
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
        return xs.subList(0, Math.max(3, (int)
                xs.stream().filter(x -> x <= most).count()));
    }

    String paperInMemory() {
        return paperInMemory;
    }

    String paperInDatabase() {
        return paperInDatabase;
    }
}
