package io.hereabouts.cli.admin;

import io.hereabouts.runtime.mqtt.MqttFailures;
import java.util.Locale;

/**
 * The outcome of one check of {@code doctor}.
 *
 * @param name what it was
 * @param detail a figure if it is fine, else what is wrong and what to do
 * @param millis how long it took
 */
record Check(String name, State state, String detail, long millis) {

    /** The verdict. */
    enum State {
        OK,
        /** Nothing is broken now, but something needs attention. */
        WARNING,
        FAILED,
        SKIPPED;

        @Override
        public String toString() {
            return this == FAILED || this == WARNING ? name() : name().toLowerCase(Locale.ROOT);
        }
    }

    /** Performs a check; an exception means that it failed. */
    interface Probe {
        /** Returns the detail to show. */
        String run() throws Exception;
    }

    /** Runs the probe. */
    static Check of(String name, Probe probe) throws InterruptedException {
        long begin = System.nanoTime();
        State state;
        String detail;
        try {
            detail = probe.run();
            state = State.OK;
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            detail = MqttFailures.of(e);
            state = State.FAILED;
        }
        return new Check(name, state, detail, (System.nanoTime() - begin) / 1_000_000);
    }

    /** Something else must be put right first, or there is nothing to look at. */
    static Check skipped(String name, String why) {
        return new Check(name, State.SKIPPED, why, 0);
    }

    /** This check, with a warning in place of a failure. */
    Check atMostWarning() {
        return state == State.FAILED ? new Check(name, State.WARNING, detail, millis) : this;
    }

    boolean isOk() {
        return state == State.OK;
    }

    @Override
    public String toString() {
        return String.format("%-8s %-12s %s", state, name, detail);
    }
}
