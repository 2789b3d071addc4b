package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Passes the events of one test run to several {@link Guarantee}s, and asks the {@link Oracle} for the expected copies
 * of each publication. A test reports every publication and delivery, and calls {@link #verify} at the end.
 * Thread-safe.
 */
public final class Guarantees {

    private static final int SHOWN = 20;

    private final Function<Published, List<Expected>> expectations;
    private final List<Guarantee> guarantees;

    private Guarantees(Function<Published, List<Expected>> expectations, List<Guarantee> guarantees) {
        this.expectations = expectations;
        this.guarantees = List.copyOf(guarantees);
    }

    /** Returns an instance that checks the given guarantees against the oracle's expectations. */
    public static Guarantees watching(Oracle oracle, Guarantee... guarantees) {
        return new Guarantees(oracle::expect, List.of(guarantees));
    }

    /**
     * Records that a publication is about to be sent. Call this before sending, so that no delivery is recorded
     * earlier.
     */
    public void publishing(Published publication) {
        List<Expected> expected = expectations.apply(publication);
        guarantees.forEach(g -> g.publishing(publication, expected));
    }

    /** Records that the publication with this id was acknowledged; see {@link Guarantee#acknowledged}. */
    public void acknowledged(String publication) {
        guarantees.forEach(g -> g.acknowledged(publication));
    }

    /** Records that the publication with this id was refused, and so must not be delivered. */
    public void refused(String publication) {
        guarantees.forEach(g -> g.refused(publication));
    }

    public void delivered(Delivered delivery) {
        guarantees.forEach(g -> g.delivered(delivery));
    }

    /** Records that the system has reported dropping a client's copy of a publication. */
    public void dropped(String publication, String client, String reason) {
        guarantees.forEach(g -> g.dropped(publication, client, reason));
    }

    /**
     * Returns a report with a heading and the first violations of each violated guarantee. It is empty if all
     * guarantees held.
     */
    public List<String> violations() {
        List<String> lines = new ArrayList<>();
        for (Guarantee g : guarantees) {
            List<String> violations = g.violations();
            if (!violations.isEmpty()) {
                lines.add("VIOLATED: " + g.description() + " (" + violations.size() + ")");
                violations.stream().limit(SHOWN).forEach(line -> lines.add("  " + line));
                if (violations.size() > SHOWN) {
                    lines.add("  and " + (violations.size() - SHOWN) + " more");
                }
            }
        }
        return lines;
    }

    /**
     * Asserts that all guarantees held.
     *
     * @throws AssertionError with the report of {@link #violations}, if there are any
     */
    public void verify() {
        List<String> lines = violations();
        if (!lines.isEmpty()) {
            throw new AssertionError(String.join("\n", lines));
        }
    }
}
