package io.hereabouts.perf.chaos;

import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.testkit.postgis.PostgisMissingException;
import io.hereabouts.testkit.process.ChildProcess;
import java.util.concurrent.TimeUnit;

/** Injects the faults of a schedule into a stack, and ends them. No state. */
final class FaultInjector {

    private FaultInjector() {}

    /**
     * Does it and undoes it.
     *
     * @param beforeKill called just before a process is gone with all that it knows
     */
    static void inject(Step step, ChaosStack stack, Scrape beforeKill)
            throws MeasurementException, InterruptedException {
        ChildProcess process = stack.process(step.part());
        switch (step.fault()) {
            case EDGE, ROUTER, RESOLVER, KAFKA -> {
                beforeKill.now();
                process.kill();
                TimeUnit.SECONDS.sleep(step.seconds());
                stack.restart(step.part());
            }
            case STALL -> {
                process.pause();
                try {
                    TimeUnit.SECONDS.sleep(step.seconds());
                } finally {
                    process.resume();
                }
            }
            case OUTAGE -> {
                process.stop();
                TimeUnit.SECONDS.sleep(step.seconds());
                stack.restart(step.part());
            }
            case POSTGIS -> {
                stack.postgis().stop();
                TimeUnit.SECONDS.sleep(step.seconds());
                try {
                    stack.postgis().startAgain();
                } catch (PostgisMissingException e) {
                    throw new MeasurementException("PostGIS", e);
                }
            }
            case CUT -> {
                stack.proxy(step.part().index()).cut();
                TimeUnit.SECONDS.sleep(step.seconds());
                stack.proxy(step.part().index()).restore();
            }
        }
    }

    /** Scrapes the drop counters. */
    @FunctionalInterface
    interface Scrape {
        void now() throws InterruptedException;
    }
}
