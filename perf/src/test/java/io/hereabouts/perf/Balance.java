package io.hereabouts.perf;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.harness.Report;
import io.hereabouts.perf.harness.Result;

/** What every result of two rounds has to have. */
public final class Balance {

    private Balance() {}

    /** Prints the result; its books balance, and it has a positive figure for each round. */
    public static void assertBalanced(Result result) {
        System.out.println(Report.text(result));
        assertThat(result.invariants())
                .isNotEmpty()
                .allSatisfy(b -> assertThat(b.actual()).as(b.of()).isEqualTo(b.expected()));
        assertThat(result.figures())
                .isNotEmpty()
                .allSatisfy(f -> assertThat(f.rounds()).as(f.of()).hasSize(2).allSatisfy(value -> assertThat(value)
                        .isPositive()));
    }
}
