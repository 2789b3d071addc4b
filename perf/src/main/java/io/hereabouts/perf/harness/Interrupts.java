package io.hereabouts.perf.harness;

/** JDBC does not notice an interrupt: this looks between statements. No state. */
public final class Interrupts {

    private Interrupts() {}

    public static void check() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted between statements");
        }
    }
}
